import { PinRequest } from '@ipfs-cluster/api'
import { PEER, testCid } from '@ipfs-cluster/testing/core/tracker/fakes'
import { expect, it } from '@jest/globals'
import { History } from '../../src/operations/aliases/history.ts'
import { isVersion } from '../../src/operations/aliases/version.ts'

const TIME = '2027-01-01T00:00:00Z'

/** @param ids - of the versions 1, 2 and so on. An ID starts with the time on the clock of its peer */
function history(keep: number, ids: string[], stored = {}): History {
  const requests = ids.map((id, i) => {
    const alias = { name: 'site', number: i + 1, peer: PEER, keep, ready_at: TIME }
    return PinRequest.fromJSON({ id, owner: 'alice', cid: String(testCid(i)), created: TIME, alias })
  })
  return new History(requests.filter(isVersion), stored)
}

it('takes the retention from the versions, until the alias has a rule', () => {
  expect(history(30, ['a', 'b']).rules.keep).toBe(30)
  expect(history(30, ['a', 'b'], { keep: 7 }).rules.keep).toBe(7)
})

it('keeps the current version if the clock of its peer was behind', () => {
  expect(history(5, ['b', 'c', 'a']).current?.alias.number).toBe(3)
})
