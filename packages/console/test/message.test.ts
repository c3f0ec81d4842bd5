import { ClusterError } from '@ipfs-cluster/api'
import { expect, it } from '@jest/globals'
import { withControls } from '../src/logic/controls.ts'
import { messageOf, withFactorHint } from '../src/logic/message.ts'
import { bulkChangesOf } from '../src/logic/pin-form.ts'

const SHORTAGE = new ClusterError(
  'ERR_NOT_ENOUGH_PEERS',
  'not enough peers to allocate CID. Needed at least: 7. Wanted at most: 7. Available candidates: 1. See logs for more info.'
)

function messageFor(error: Error, min: number, max: number): Promise<string> {
  const factors = { replicationFactorMin: min, replicationFactorMax: max }
  return withFactorHint<string>(Promise.reject(error), factors).catch(messageOf)
}

it('explains refused factors with the fields and their values', async () => {
  expect(await messageFor(SHORTAGE, 9, 9)).toMatch(/^“Minimum replicas” is 9, but only 3 peers/)
  const wrong = new ClusterError('ERR_BAD_REPLICATION_FACTOR', 'cluster.replication_factor_min is larger than max')
  expect(await messageFor(wrong, 3, 2)).toContain('“Minimum replicas” is 3, but “Maximum replicas” is 2')
})

it('gives no count of peers if the error is about other factors', async () => {
  expect(await messageFor(SHORTAGE, 2, 2)).toContain('too few peers')
})

it('keeps the next step of an error that has none in its message, without flags', () => {
  expect(messageOf(SHORTAGE)).toMatch(/^Too few peers can store the content\. Choose fewer replicas[^-]*$/)
  const removal = new ClusterError('ERR_PEER_REMOVAL', 'crdt consensus component cannot remove peers')
  expect(messageOf(removal)).toMatch(/^The peer is still up\. .*Drain the peer/)
  const follower = new ClusterError('ERR_FOLLOWER_MODE', 'Write operations are disabled')
  expect(messageOf(follower)).toContain(follower.next)
})

it('refuses the factor 0, which can mean every peer', () => {
  expect(() => bulkChangesOf((field) => (field === 'max' ? '0' : ''))).toThrow('“Maximum replicas” is 0')
})

it.each([
  'quota exceeded. To free space in the alias, its owner can repeat the command with a lower --keep, --keep-daily, or run "ipfs-cluster-ctl alias rm ann:www@3-ab12"',
  'the name and metadata exceed 64 kB. Shorten --name or --metadata',
  'the reason has more than 1000 characters. Shorten --reason',
  'Drain it first. If the peer is compromised, use --revoke',
  'no peer is free. If no other peer can store the pin, add a peer or repeat the drain with --to-minimum',
  'a drain would stall. Add a peer, or allow their minimum of replicas with --to-minimum',
  'Also change --replication, or move the pin with --policy'
])('names a control instead of a flag or command in: %s', (advice) => {
  expect(withControls(advice)).not.toMatch(/--|ipfs-cluster-ctl/)
})
