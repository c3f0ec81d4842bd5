import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import {
  emptyPin,
  parseCid,
  parseJSON,
  pinChangesFromJSON,
  pinChangesToJSON,
  stringify,
  Time,
  withPinChanges
} from '../../src/index.ts'
import type { JsonObject, PinChanges } from '../../src/index.ts'

const PEER = '12D3KooWK99VoVxNE7XzyBwXEzW7xhK7Gpv85r9F3V3fyKSUKPH5'
const PIN = {
  ...emptyPin(parseCid('bafkqabtimvwgy3yk')),
  name: 'film',
  metadata: { a: '1', b: '2' },
  replicationFactorMin: 2,
  replicationFactorMax: 3,
  allocations: [PEER],
  expireAt: new Time(4_070_908_800)
}

describe('changes of a pin', () => {
  it('keep options that they do not name', () => {
    expect(withPinChanges(PIN, {})).toEqual(PIN)
    expect(withPinChanges(PIN, { name: '' })).toEqual({ ...PIN, name: '' })
    expect(withPinChanges(PIN, { metadata: { b: null, c: '3' } })).toEqual({ ...PIN, metadata: { a: '1', c: '3' } })
    expect(withPinChanges(PIN, { metadata: null })).toEqual({ ...PIN, metadata: {} })
    expect(withPinChanges(PIN, { mode: 'direct' })).toEqual({ ...PIN, mode: 'direct', maxDepth: 0 })
    expect(withPinChanges({ ...PIN, maxDepth: 1 }, { mode: 'recursive' })).toMatchObject({ maxDepth: 1 })
  })

  it('survive a round trip through JSON', async () => {
    const changes = fc.record<PinChanges>(
      {
        name: fc.string(),
        replicationFactorMin: fc.integer({ min: -1, max: 9 }),
        replicationFactorMax: fc.integer({ min: -1, max: 9 }),
        mode: fc.constantFrom('direct', 'recursive'),
        expireAt: fc.constantFrom(Time.ZERO, Time.parse('2099-01-01T00:00:00Z')),
        userAllocations: fc.constantFrom(null, [PEER]),
        metadata: fc.option(fc.dictionary(fc.string(), fc.option(fc.string())))
      },
      { requiredKeys: [] }
    )
    await fc.assert(
      fc.property(changes, (made) => {
        const read = pinChangesFromJSON(parseJSON(stringify(pinChangesToJSON(made))) as JsonObject)
        expect(Object.keys(read).sort()).toEqual(Object.keys(made).sort())
        expect(withPinChanges(PIN, read)).toEqual(withPinChanges(PIN, made))
      })
    )
  })

  it('reset options to their default by null, and refuse fixed members', () => {
    expect(pinChangesFromJSON({ name: null, expire_at: null })).toEqual({ name: '', expireAt: Time.ZERO })
    expect(() => pinChangesFromJSON({ name: 'a', allocations: [PEER] })).toThrow(
      '"allocations" cannot be changed. You can change: replication_factor_min, '
    )
    expect(() => pinChangesFromJSON({ name: 7 })).toThrow('name must be text, not a value of type number')
    expect(() => pinChangesFromJSON({ metadata: { a: 7 } })).toThrow('metadata.a must be text')
  })
})
