import { hash } from 'node:crypto'
import { ClusterFacts, peerIdFromBytes } from '@ipfs-cluster/api'
import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { mergeCopies, startEpoch } from '../../../src/members/trust/epochs.ts'
import { isFull, mergeFacts, withoutInvalid } from '../../../src/members/trust/merge-facts.ts'

const peer = fc.constantFrom('a', 'b', 'c')
const facts = fc
  .record({
    trusted: fc.array(peer),
    revoked: fc.array(peer, { maxLength: 1 }),
    requiresInvitation: fc.boolean(),
    requiresCredentials: fc.boolean(),
    isPrivate: fc.boolean(),
    tags: fc.dictionary(peer, fc.record({ version: fc.nat(2), tags: fc.dictionary(peer, peer) })),
    scheduling: fc.dictionary(
      peer,
      fc.record({
        version: fc.nat(2),
        kind: fc.constantFrom('none' as const, 'drain' as const),
        at: fc.constant(Date.now()),
        until: fc.constant(0),
        toMinimum: fc.boolean()
      })
    )
  })
  .map((each) => mergeFacts(ClusterFacts.zero(), each))

function sorted(all: ClusterFacts): ClusterFacts {
  return { ...all, trusted: all.trusted.toSorted(), revoked: all.revoked.toSorted() }
}

function idOf(name: string): string {
  return peerIdFromBytes(Buffer.concat([Buffer.from('002408011220', 'hex'), hash('sha256', name, 'buffer')]))
}

const factsOf = (some: Partial<ClusterFacts>): ClusterFacts => ({ ...ClusterFacts.zero(), ...some })
const CORDON = { version: 1, kind: 'cordon', at: 1, until: 0, toMinimum: false } as const
const TAGS = { version: 1, tags: { region: 'eu' } }

/** More invented entries of each kind than its budget and its reserve hold. */
function padding(round: number): ClusterFacts {
  const ids = (kind: string, length: number): string[] =>
    Array.from({ length }, (_, n) => `${kind}-${round}-${n}`.padEnd(52))
  return factsOf({
    trusted: ids('trusted', 5000),
    followers: ids('follower', 3000),
    // Those of the last round were trusted, and so can use the reserve.
    revoked: [...ids('revoked', 20_000), ...(round > 0 ? padding(round - 1).trusted : [])],
    tags: Object.fromEntries(ids('tagged', 7000).map((id) => [id, TAGS])),
    scheduling: Object.fromEntries(ids('cordoned', 5000).map((id) => [id, CORDON]))
  })
}

describe('facts that a compromised peer has padded', () => {
  const options = { isMet: (id: string) => ['honest', 'attacker', 'new'].includes(id) }
  const before = factsOf({
    trusted: ['honest', 'attacker', 'dormant'],
    revoked: ['former'],
    scheduling: { honest: CORDON }
  })
  const pad = (all: ClusterFacts, ...rounds: number[]): ClusterFacts =>
    rounds.reduce((each, round) => mergeFacts(each, padding(round), options), all)
  const padded = pad(before, 0, 1, 2, 3, 4, 5)

  it('are bounded, and keep the earlier entries', () => {
    expect(ClusterFacts.toText(padded).length).toBeLessThan(2_500_000)
    expect(
      (['trusted', 'followers', 'revoked', 'tags', 'scheduling'] as const).map((kind) => isFull(padded, kind))
    ).not.toContain(false)
    expect(padded.trusted.slice(0, 3)).toEqual(before.trusted)
    expect([padded.revoked[0], padded.scheduling['honest']]).toEqual(['former', CORDON])
  })

  it('accept revocations and an invitation, also from another peer, and keep them', () => {
    const added = {
      revoked: ['attacker', 'dormant'],
      trusted: ['new'],
      tags: { new: TAGS },
      scheduling: { new: CORDON }
    }
    const local = mergeFacts(padded, added, options)
    const remote = mergeFacts(pad(before, 6, 7), local, options)
    for (const each of [local, remote, pad(local, 8), mergeFacts(local, padded, options)]) {
      expect(each.revoked.filter((id) => id.length < 50)).toEqual(['former', 'attacker', 'dormant'])
      expect(each.trusted.filter((id) => id.length < 50)).toEqual(['honest', 'new'])
      expect([each.tags['new'], each.scheduling['new']]).toEqual([TAGS, CORDON])
    }
  })

  it('are discarded by a new epoch, which keeps the requirements and the tags of the peers that stay', () => {
    const old = {
      ...padded,
      requiresCredentials: true,
      tags: { ...padded.tags, honest: { ...TAGS, version: 2 ** 52 } }
    }
    const settings = { epoch: 1, trusted: ['honest'], revoked: ['attacker'] }
    const renewed = startEpoch(old, settings)
    expect(renewed).toEqual(factsOf({ ...settings, requiresCredentials: true, tags: { honest: TAGS } }))
    // The datastore still has a copy of the old facts, and a backup can bring back the file.
    for (const copies of [
      [renewed, padded],
      [padded, renewed]
    ])
      expect(mergeCopies(...copies)).toEqual(renewed)
  })
})

it('drops only the invalid entries of another peer', () => {
  const a = idOf('a')
  const b = idOf('b')
  const c = idOf('c')
  const valid = factsOf({ revoked: [a], tags: { [a]: TAGS }, scheduling: { [a]: CORDON } })
  const tags = {
    ...valid.tags,
    [b]: { ...TAGS, version: Number.MAX_SAFE_INTEGER },
    [c]: { version: 1, tags: { 'a b': '' } }
  }
  const scheduling = { ...valid.scheduling, [b]: { ...CORDON, until: 9e15 }, constructor: CORDON }
  expect(withoutInvalid({ ...valid, trusted: [''], tags, scheduling })).toEqual(valid)
})

describe('mergeFacts', () => {
  it('converges in any order, and with repetitions', async () => {
    await fc.assert(
      fc.property(facts, facts, facts, (a, b, c) => {
        expect(sorted(mergeFacts(mergeFacts(a, b), c))).toEqual(sorted(mergeFacts(c, mergeFacts(mergeFacts(b, a), b))))
      })
    )
  })

  it('never undoes a revocation or a requirement', async () => {
    await fc.assert(
      fc.property(facts, facts, (a, b) => {
        const merged = mergeFacts(a, b)
        for (const revoked of a.revoked) {
          expect(merged.revoked).toContain(revoked)
          expect(merged.trusted).not.toContain(revoked)
        }
        for (const name of ['requiresInvitation', 'requiresCredentials', 'isPrivate'] as const)
          expect(merged[name]).toBe(a[name] || b[name])
      })
    )
  })
})
