import { ClusterFacts } from '@ipfs-cluster/api'
import { describe, expect, it } from '@jest/globals'
import fc from 'fast-check'
import { mergeFacts } from '../../../src/members/trust/merge-facts.ts'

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

describe('mergeFacts', () => {
  it('converges in any order, and with repetitions', () => {
    fc.assert(
      fc.property(facts, facts, facts, (a, b, c) => {
        expect(mergeFacts(mergeFacts(a, b), c)).toEqual(mergeFacts(c, mergeFacts(mergeFacts(b, a), b)))
      })
    )
  })

  it('never undoes a revocation or a requirement', () => {
    fc.assert(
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
