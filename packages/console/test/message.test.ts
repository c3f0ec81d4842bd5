import { ClusterError } from '@ipfs-cluster/api'
import { expect, it } from '@jest/globals'
import { FACTOR_LABELS } from '../src/logic/labels.ts'
import { messageOf, withFactorHint } from '../src/logic/message.ts'
import { bulkChangesOf } from '../src/logic/pin-form.ts'

const SHORTAGE = new ClusterError(
  'ERR_NOT_ENOUGH_PEERS',
  'not enough peers to allocate CID. Needed at least: 7. Wanted at most: 7. Available candidates: 1. See logs for more info.'
)

function messageFor(error: Error, min: number, max: number): Promise<string> {
  const factors = { replicationFactorMin: min, replicationFactorMax: max }
  return withFactorHint<string>(Promise.reject(error), factors, FACTOR_LABELS).catch(messageOf)
}

it('explains refused factors with the fields and their values', async () => {
  expect(await messageFor(SHORTAGE, 9, 9)).toContain(`${SHORTAGE.message} “Minimum replicas” is 9, but only 3 peers`)
  const wrong = new ClusterError('ERR_BAD_REPLICATION_FACTOR', 'cluster.replication_factor_min is larger than max')
  expect(await messageFor(wrong, 3, 2)).toContain('“Minimum replicas” is 3, but “Maximum replicas” is 2')
})

it('gives no count of peers if the error is about other factors', async () => {
  expect(await messageFor(SHORTAGE, 2, 2)).toContain('too few peers')
})

it('keeps the next step of an error that has none in its message, without flags', () => {
  expect(messageOf(SHORTAGE)).toMatch(/more info\. Choose fewer replicas[^-]*$/)
  const removal = new ClusterError('ERR_PEER_REMOVAL', 'crdt consensus component cannot remove peers')
  expect(messageOf(removal)).toMatch(/cannot remove peers\. .*Drain the peer/)
  const follower = new ClusterError('ERR_FOLLOWER_MODE', 'Write operations are disabled')
  expect(messageOf(follower)).toContain(follower.next)
})

it('refuses the factor 0, which can mean every peer', () => {
  expect(() => bulkChangesOf((field) => (field === 'max' ? '0' : ''))).toThrow('“Maximum replicas” is 0')
})
