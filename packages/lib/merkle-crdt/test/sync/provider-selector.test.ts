import { describe, expect, it } from '@jest/globals'
import { MAX_SINGLE_BLOCKS, PROVIDER_COOLDOWN } from '../../src/defaults.ts'
import { ProviderSelector } from '../../src/sync/provider-selector.ts'

/** Number of single blocks until a provider that had nothing is asked again. */
function blocksUntilAsked(providers: ProviderSelector): number {
  providers.onRange('a', 0, 0)
  expect(providers.choose(['a'], 'a', 0)).toBeUndefined()
  for (let count = 1; ; count++) {
    providers.onBlock('a')
    if (providers.choose(['a'], 'a', 0) === 'a') return count
  }
}

describe('ProviderSelector', () => {
  it('chooses the preferred peer if available, otherwise another one', () => {
    const providers = new ProviderSelector()
    expect(providers.choose(['a', 'b'], 'b', 0)).toBe('b')
    expect(providers.choose(['a', 'b'], 'c', 0)).toBe('a')
    providers.onFailure('b', 0)
    expect(providers.choose(['a', 'b'], 'b', 0)).toBe('a')
    expect(providers.choose([], 'b', 0)).toBeUndefined()
  })

  it('avoids a failed peer for a while, even if it provides single blocks', () => {
    const providers = new ProviderSelector()
    providers.onFailure('a', 0)
    for (let i = 0; i < 1000; i++) providers.onBlock('a')
    expect(providers.choose(['a'], 'a', PROVIDER_COOLDOWN)).toBeUndefined()
    expect(providers.choose(['a'], 'a', PROVIDER_COOLDOWN + 1)).toBe('a')
  })

  it('asks a peer without new blocks again after a growing number of single blocks', () => {
    const providers = new ProviderSelector()
    expect(Array.from({ length: 8 }, () => blocksUntilAsked(providers))).toEqual([
      1,
      2,
      4,
      8,
      16,
      32,
      64,
      MAX_SINGLE_BLOCKS
    ])
    providers.onRange('a', MAX_SINGLE_BLOCKS, 0)
    expect(blocksUntilAsked(providers)).toBe(MAX_SINGLE_BLOCKS)
    providers.onRange('a', MAX_SINGLE_BLOCKS + 1, 0)
    expect(blocksUntilAsked(providers)).toBe(1)
  })
})
