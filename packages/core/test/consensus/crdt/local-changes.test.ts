import { controlOf, Time, withControl } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import type { Delta } from '@ipfs-cluster/merkle-crdt'
import { OTHER_PEER, PEER, testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { deltasFor } from '../../../../lib/merkle-crdt/src/set/changes.ts'
import { mergeValues } from '../../../src/consensus/crdt/merge-values.ts'
import { decodePin, encodePin, pinKey } from '../../../src/state/codec/index.ts'
import { setChange } from '../../../src/consensus/crdt/local-changes.ts'
import type { LocalChange } from '../../../src/consensus/crdt/local-changes.ts'
import { covers, isRevision, revisionOf, withRevision } from '../../../src/consensus/crdt/revision.ts'
import type { Revision } from '../../../src/consensus/crdt/revision.ts'

async function deltasOf(
  changes: readonly LocalChange[],
  stored: Record<string, string[]> = {},
  value?: Uint8Array
): Promise<Omit<Delta, 'priority'>[]> {
  const view = {
    histories: async (keys: readonly string[]) =>
      keys.map((key) => ({ elements: new Set(stored[key]), tombstones: new Set(['GONE']) })),
    value: async () => value
  }
  return Array.fromAsync(deltasFor(changes.map(setChange), view))
}

/** `value` as a revision of `original`. */
function revised(original: Uint8Array, value: Uint8Array, fields: Partial<Revision>): Uint8Array {
  return withRevision(value, { ...revisionOf(original), survivesUnpin: false, ...fields })
}

function reallocationOf(original: Uint8Array, value: Uint8Array, moves = 1): Uint8Array {
  return revised(original, value, { moves })
}

const remove = (key: string): LocalChange => ({ type: 'remove', key })

describe('a change of the pinset', () => {
  it('swaps a pin only if it is unchanged, also within the group', async () => {
    const [old, other, changed] = ['old', 'other', 'changed'].map((name) => encodePin(testPin(testCid(1), { name })))
    const key = pinKey(testCid(1))
    const outcome = async (changes: LocalChange[], before?: Uint8Array, stored?: Uint8Array): Promise<string> => {
      let hasChanged = false
      const swap: LocalChange = { type: 'swap', key, value: changed!, before, onChanged: () => (hasChanged = true) }
      const [delta] = await deltasOf([...changes, swap], { [key]: ['X'] }, stored)
      const names = (delta?.elements ?? []).map(({ value }) => decodePin(value).name)
      return `${hasChanged ? 'refused' : 'swapped'} ${names.join()}`
    }
    expect(await outcome([], old, old)).toBe('swapped changed')
    expect(await outcome([], old, reallocationOf(other!, old!))).toBe('swapped changed')
    expect(await outcome([], old, other)).toBe('refused ')
    expect(await outcome([], old)).toBe('refused ')
    expect(await outcome([], undefined, old)).toBe('refused ')
    expect(await outcome([])).toBe('swapped changed')
    expect(await outcome([], undefined, Buffer.from('no pin'))).toBe('swapped changed')
    expect(await outcome([{ type: 'add', key, value: other! }], old, old)).toBe('refused other')
    expect(await outcome([{ type: 'add', key, value: old! }], old, other)).toBe('swapped changed')
    expect(await outcome([{ type: 'remove', key }], old, old)).toBe('refused ')
  })

  it('removes an expired pin only if it is unchanged at the commit', async () => {
    const expiring = (seconds: number): Uint8Array =>
      encodePin(testPin(testCid(1), { expireAt: new Time(seconds), timestamp: new Time(1) }))
    const removal: LocalChange = { type: 'swap', key: KEY, before: expiring(1000), value: undefined, onChanged() {} }
    const stored = { [KEY]: ['X'] }
    const isRemoved = async (changes: LocalChange[], value?: Uint8Array): Promise<boolean> =>
      (await deltasOf(changes, stored, value)).some(({ tombstones }) => tombstones.length > 0)
    expect(await isRemoved([removal], expiring(1000))).toBe(true)
    expect(await isRemoved([removal], expiring(3000))).toBe(false)
    expect(await isRemoved([removal])).toBe(false)
    expect(await isRemoved([removal], Buffer.from('no pin'))).toBe(false)
    const extended: LocalChange = { type: 'add', key: KEY, value: expiring(3000) }
    const [delta] = await deltasOf([extended, removal], stored, expiring(1000))
    expect(delta).toEqual({ elements: [{ key: KEY, value: extended.value }], tombstones: [] })
    const shortened: LocalChange = { type: 'add', key: KEY, value: expiring(1000) }
    expect(await isRemoved([extended, shortened, removal], expiring(3000))).toBe(true)
    expect(await isRemoved([remove(KEY), removal], expiring(3000))).toBe(true)
  })

  it('adds a reallocation only if the pin is unchanged at the commit', async () => {
    const timestamp = new Time(1_700_000_000)
    const named = (name: string): Uint8Array => encodePin(testPin(testCid(1), { name, timestamp }))
    const stored = { [KEY]: ['X'] }
    const change = {
      type: 'swap',
      key: KEY,
      value: named('repaired'),
      before: named('as read'),
      cause: 'placement',
      onChanged() {}
    } as const
    const added = async (changes: LocalChange[], value?: Uint8Array): Promise<unknown> =>
      (await deltasOf(changes, stored, value)).flatMap(({ elements }) => elements.map((element) => element.value))
    const placement = reallocationOf(named('as read'), change.value)
    expect(await added([change], named('as read'))).toEqual([placement])
    expect(await added([change], named('changed'))).toEqual([])
    expect(await added([change])).toEqual([])
    expect(await added([change], Buffer.from('no pin'))).toEqual([])
    const changed: LocalChange = { type: 'add', key: KEY, value: named('changed') }
    expect(await added([changed, change], named('as read'))).toEqual([changed.value])
    expect(await added([remove(KEY), change], named('as read'))).toEqual([])
    // Other programs may write unknown fields and other encodings of the same pin.
    const foreign = Buffer.concat([named('as read'), Buffer.from([0xf8, 0x07, 1])])
    expect(await added([change], foreign)).toEqual([reallocationOf(foreign, change.value)])
    // A reallocation that replaces another one keeps the original pin.
    const again = {
      type: 'swap',
      key: KEY,
      value: named('once more'),
      before: change.value,
      cause: 'placement',
      onChanged() {}
    } as const
    expect(await added([again], placement)).toEqual([reallocationOf(named('as read'), again.value, 2)])
    expect(await added([change, again], named('as read'))).toEqual([reallocationOf(named('as read'), again.value, 2)])
    // Combined with the pin of a user, the result is that pin.
    const read: LocalChange = { type: 'add', key: KEY, value: named('as read') }
    expect(await added([read, change], named('before'))).toEqual([change.value])
  })
})

const KEY = pinKey(testCid(1))
const PLACED = {
  replicationFactorMin: 1,
  replicationFactorMax: 1,
  allocations: [PEER],
  timestamp: new Time(1_700_000_000)
}
const valueOf = (fields: Partial<Pin> = {}): Uint8Array => encodePin(testPin(testCid(1), { ...PLACED, ...fields }))
const ORIGINAL = valueOf()

describe('a change of an existing pin', () => {
  const swap = (before: Uint8Array, value: Uint8Array, survivesUnpin = false): LocalChange => ({
    type: 'swap',
    key: KEY,
    before,
    value,
    cause: survivesUnpin ? 'keep' : 'edit',
    onChanged: () => {}
  })
  const repin = (value: Uint8Array): LocalChange => ({ type: 'add', key: KEY, value, isRepin: true })
  const written = async (changes: LocalChange[], current?: Uint8Array): Promise<Uint8Array | undefined> =>
    (await deltasOf(changes, { [KEY]: ['X'] }, current))[0]?.elements[0]?.value
  const MOVED = revised(ORIGINAL, ORIGINAL, { placements: 1, moves: 2, edits: 3 })

  it.each<[string, Partial<Pin>, Partial<Revision>]>([
    ['name', { name: 'new' }, { edits: 4 }],
    ['metadata', { metadata: { a: 'b' } }, { edits: 4 }],
    ['expiry', { expireAt: new Time(1_900_000_000) }, {}],
    ['form', { type: 'meta-pin', reference: testCid(2) }, { placements: 2, moves: 0 }],
    ['replication factor', { replicationFactorMax: 2 }, { placements: 2, moves: 0 }],
    ['name and allocations', { name: 'new', allocations: [OTHER_PEER] }, { placements: 2, moves: 0, edits: 4 }],
    ['timestamp', { timestamp: new Time(1_700_000_001) }, {}]
  ])('counts a new %s', async (_, fields, counted) => {
    const value = (await written([swap(ORIGINAL, valueOf(fields))], MOVED))!
    expect(revisionOf(value)).toEqual({ ...revisionOf(MOVED), ...counted })
    expect(decodePin(value)).toEqual(decodePin(valueOf(fields)))
  })

  it('is a revision and a request if it pins again with the same placement, and otherwise an original', async () => {
    const renamed = valueOf({ name: 'new' })
    const elsewhere = valueOf({ allocations: [OTHER_PEER] })
    expect(revisionOf((await written([repin(renamed)], MOVED))!)).toEqual({
      ...revisionOf(MOVED),
      edits: 4,
      survivesUnpin: true
    })
    expect(await written([repin(elsewhere)], MOVED)).toEqual(elsewhere)
    expect(await written([repin(renamed)])).toEqual(renamed)
  })

  it('takes over a request of the same commit, but not that of an earlier one', async () => {
    const first = valueOf({ name: 'first' })
    const second = valueOf({ name: 'second' })
    const request = (await written([swap(ORIGINAL, first, true)], ORIGINAL))!
    expect(revisionOf(request).survivesUnpin).toBe(true)
    expect(revisionOf((await written([swap(first, second)], request))!).survivesUnpin).toBe(false)
    const both = await written([swap(ORIGINAL, first, true), swap(first, second)], ORIGINAL)
    expect(revisionOf(both!)).toMatchObject({ edits: 2, survivesUnpin: true })
  })
})

describe('a revision', () => {
  const counter = fc.nat(3)
  const counters = fc.record({ placements: counter, moves: counter, edits: counter })

  it('is stored in a field that decoders of pins ignore, with counters that saturate', () => {
    const value = revised(ORIGINAL, ORIGINAL, { placements: 1, moves: 2 ** 32, edits: 3 })
    expect([isRevision(ORIGINAL), isRevision(value)]).toEqual([false, true])
    expect(revisionOf(value)).toEqual({
      ...revisionOf(ORIGINAL),
      placements: 1,
      moves: 2 ** 32 - 1,
      edits: 3,
      survivesUnpin: false
    })
    expect(decodePin(value)).toEqual(decodePin(ORIGINAL))
  })

  it('cannot be forged by the content of another field', () => {
    const record = revised(ORIGINAL, new Uint8Array(0), { moves: 9 })
    // Field 127, whose bytes are the record.
    expect(isRevision(Buffer.concat([ORIGINAL, Buffer.from([0xfa, 0x07, record.length]), record]))).toBe(false)
  })

  it('merges to the newest placement and the newest name, in any order and at any heights', async () => {
    const revisions = fc.array(fc.record({ counts: counters, priority: fc.integer({ min: 2, max: 5 }) }), {
      maxLength: 6
    })
    await fc.assert(
      fc.property(revisions, (all) => {
        const placementOf = ({ placements, moves }: Pick<Revision, 'placements' | 'moves'>): number =>
          1 + 10 * placements + moves
        const values = all.map(({ counts, priority }) => {
          const value = valueOf({ name: 'e'.repeat(counts.edits), replicationFactorMax: placementOf(counts) })
          return { value: revised(ORIGINAL, value, counts), priority }
        })
        values.push({ value: ORIGINAL, priority: 1 })
        const merged = mergeValues(values)!
        expect(decodePin(merged)).toMatchObject({
          name: 'e'.repeat(Math.max(0, ...all.map(({ counts }) => counts.edits))),
          replicationFactorMax: Math.max(1, ...all.map(({ counts }) => placementOf(counts)))
        })
        expect(mergeValues(values.toReversed())).toEqual(merged)
        expect(mergeValues([...values, { value: merged, priority: 6 }])).toEqual(merged)
        for (const { value } of values) expect(covers(merged, value)).toBe(true)
      })
    )
  })

  it('merges to nothing without a request', () => {
    expect(mergeValues([{ value: revised(ORIGINAL, ORIGINAL, { edits: 1 }), priority: 2 }])).toBeUndefined()
  })

  it('is ignored if a later original exists', () => {
    const later = valueOf({ name: 'later' })
    const old = revised(ORIGINAL, valueOf({ name: 'old' }), { placements: 5, edits: 5, survivesUnpin: true })
    const merged = mergeValues([ORIGINAL, later, old].map((value, priority) => ({ value, priority })))!
    expect(decodePin(merged)).toEqual(decodePin(later))
    expect(covers(old, merged)).toBe(false)
  })

  it('takes the successor of a redirected replacement, although a concurrent move is higher', () => {
    const replacedBy = (n: number): Uint8Array =>
      encodePin(withControl(decodePin(ORIGINAL), { replacedBy: { cid: testCid(n), timesPinned: 1, timestamp: 0 } }))
    const redirected = revised(ORIGINAL, replacedBy(3), { isReplaced: true, setsReplacement: true })
    const moved = revised(ORIGINAL, replacedBy(2), { isReplaced: true, moves: 1 })
    const merged = mergeValues([ORIGINAL, redirected, moved].map((value, priority) => ({ value, priority })))!
    expect(controlOf(decodePin(merged)).replacedBy?.cid).toEqual(testCid(3))
    expect([covers(moved, redirected), covers(moved, merged), covers(merged, redirected)]).toEqual([false, false, true])
  })

  it('of an invalid pin is merged without an error', () => {
    const value = Buffer.from([0x08, 0x01, 0x0a, 0x01, 0xff])
    expect(mergeValues([{ value, priority: 1 }])).toEqual(revised(value, value, {}))
  })
})
