import { expect, it } from '@jest/globals'
import { untilCaughtUp } from '../src/catch-up.ts'
import { Follower } from '../src/core/follower.ts'

const LAST = { index: 9, term: 2 }

function awaitPeer(follower: Follower): Promise<void> {
  const core = { last: LAST, progressOf: () => follower }
  return untilCaughtUp('peer', { core, isStopped: () => false, maxRoundTime: 1000, timeout: 20 })
}

it('adds a peer only after it has accepted a commit index, which a snapshot does not carry', async () => {
  const follower = new Follower(LAST.index + 1, 0)
  follower.matches(LAST.index)
  await expect(awaitPeer(follower)).rejects.toThrow('peer was not added')

  follower.onAccepted({ type: 'append', term: LAST.term, previous: LAST, entries: [], commit: LAST.index })
  await expect(awaitPeer(follower)).resolves.toBeUndefined()
})
