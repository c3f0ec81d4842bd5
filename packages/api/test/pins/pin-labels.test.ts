import { describe, expect, it } from '@jest/globals'
import { defaultPinOptions, emptyLabels, normalizeLabels, pickLabels, Time } from '../../src/index.ts'
import type { PinLabels } from '../../src/index.ts'

const LABELS: PinLabels = {
  name: 'photos',
  metadata: { app: 'films' },
  origins: ['/ip4/192.0.2.1/tcp/4001'],
  expireAt: new Time(2_000_000_000)
}

describe.each([
  { name: 'pickLabels', pick: pickLabels },
  { name: 'normalizeLabels', pick: normalizeLabels }
])('$name', ({ pick }) => {
  it('returns all labels, and no other option', () => {
    const options = { ...defaultPinOptions(), ...LABELS, replicationFactorMin: 2 }
    expect(pick(options)).toEqual(LABELS)
  })
})

describe('unset labels', () => {
  it('stay null in pickLabels', () => {
    expect(pickLabels(defaultPinOptions())).toEqual({ name: '', metadata: null, origins: null, expireAt: Time.ZERO })
  })

  it('become empty collections in normalizeLabels', () => {
    expect(normalizeLabels(defaultPinOptions())).toEqual({ name: '', metadata: {}, origins: [], expireAt: Time.ZERO })
  })

  it('equal emptyLabels once they are normalized', () => {
    expect(normalizeLabels(defaultPinOptions())).toEqual(emptyLabels())
  })
})
