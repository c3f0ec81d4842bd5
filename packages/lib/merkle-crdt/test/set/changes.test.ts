import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { encodeDelta } from '../../src/blocks/delta.ts'
import type { Delta } from '../../src/blocks/delta.ts'
import { deltasFor } from '../../src/set/changes.ts'
import type { Change, Put, Removal } from '../../src/set/changes.ts'

const MEBIBYTE = 1024 * 1024

async function deltasOf(
  changes: readonly Change[],
  stored: Record<string, string[]> = {}
): Promise<Omit<Delta, 'priority'>[]> {
  const view = {
    histories: async (keys: readonly string[]) =>
      keys.map((key) => ({ elements: new Set(stored[key]), tombstones: new Set(['GONE']) })),
    value: async (key: string) => (key in stored ? Buffer.from('stored') : undefined)
  }
  return Array.fromAsync(deltasFor(changes, view))
}

const put = (key: string, value: string): Put => ({ type: 'put', key, value: Buffer.from(value) })
const remove = (key: string): Removal => ({ type: 'delete', key })

describe('deltasFor', () => {
  it('makes one delta of a group of changes', async () => {
    const changes = [put('A', '1'), put('B', '2'), remove('C')]
    expect(await deltasOf(changes, { C: ['X', 'GONE', 'Y'] })).toEqual([
      {
        elements: [
          { key: 'A', value: Buffer.from('1') },
          { key: 'B', value: Buffer.from('2') }
        ],
        tombstones: [
          { key: 'C', id: 'X' },
          { key: 'C', id: 'Y' }
        ]
      }
    ])
  })

  it('makes no delta of changes without effect', async () => {
    expect(await deltasOf([])).toEqual([])
    expect(await deltasOf([remove('A'), put('B', '1'), remove('B')], { A: ['GONE'] })).toEqual([])
  })

  it('applies the last change of each key', async () => {
    const change = fc.oneof(
      fc
        .record({ key: fc.constantFrom('A', 'B'), value: fc.constantFrom('1', '2') })
        .map(({ key, value }) => put(key, value)),
      fc.constantFrom('A', 'B').map(remove)
    )
    await fc.assert(
      fc.property(fc.array(change, { maxLength: 8 }), async (changes) => {
        const [delta = { elements: [], tombstones: [] }] = await deltasOf(changes, { A: ['X'], B: ['X'] })
        for (const key of ['A', 'B']) {
          const ofKey = changes.filter((one) => one.key === key)
          const last = ofKey.at(-1)
          const elements = delta.elements.filter((element) => element.key === key)
          expect(elements.map(({ value }) => value)).toEqual(last?.type === 'put' ? [last.value] : [])
          expect(delta.tombstones.some((tombstone) => tombstone.key === key)).toBe(
            ofKey.some(({ type }) => type === 'delete')
          )
        }
      })
    )
  })

  it('resolves a conditional change by the value that the key has at that point', async () => {
    const seen: string[] = []
    const append = (text: string): Change => ({
      type: 'conditional',
      key: 'A',
      size: 10,
      resolve: (current, isCommitted) => {
        const value = current === undefined ? 'nothing' : Buffer.from(current).toString()
        seen.push(`${value}, ${isCommitted ? 'committed' : 'new'}`)
        return text === '' ? undefined : put('A', value + text)
      }
    })
    const [delta] = await deltasOf([append(' 1'), append(''), append(' 2'), remove('A'), append(' 3')], { A: ['X'] })
    expect(seen).toEqual(['stored, committed', 'stored 1, new', 'stored 1, new', 'nothing, new'])
    expect(delta).toEqual({
      elements: [{ key: 'A', value: Buffer.from('nothing 3') }],
      tombstones: [{ key: 'A', id: 'X' }]
    })
    expect(await deltasOf([append('')])).toEqual([])
  })

  it('splits at one MiB, except for a single larger change', async () => {
    const changes = Array.from({ length: 5000 }, (_, i) => put(`KEY${i}`, 'x'.repeat(600)))
    changes.push(put('HUGE', 'y'.repeat(2 * MEBIBYTE)), put('LAST', 'z'))
    const deltas = await deltasOf(changes)
    const sizes = deltas.map((delta) => encodeDelta({ ...delta, priority: 2 ** 40 }).length)
    expect(deltas.flatMap(({ elements }) => elements.map(({ key }) => key))).toEqual(changes.map(({ key }) => key))
    expect(sizes.filter((size) => size > MEBIBYTE)).toHaveLength(1)
    expect(deltas.at(-2)?.elements.map(({ key }) => key)).toEqual(['HUGE'])
    expect(deltas).toHaveLength(5)
  })
})
