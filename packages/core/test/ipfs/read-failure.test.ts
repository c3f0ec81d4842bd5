import { ClusterError } from '@ipfs-cluster/api'
import { expect, it } from '@jest/globals'
import { KuboError, readFailureOf } from '../../src/ipfs/index.ts'

it.each([
  ['block was not found locally (offline): ipld: could not find bafk', 'missing'],
  ['the block bafk is corrupt or was not found in the bucket', 'missing'],
  ['block in storage has different hash than requested', 'corrupt'],
  ['read /blocks/AB/CIQ.data: input/output error', 'unreadable'],
  ['open /blocks/AB/CIQ.data: too many open files', 'unreadable'],
  ['open /blocks/AB/CIQ.data: permission denied', 'unreadable'],
  ['cannot read block bafk: 00000001.car: not found', 'unreadable'],
  ['pebble: an error of a later release', 'unreadable'],
  ['bafk is blocked and cannot be provided', 'denied'],
  ['cannot read 00000001.car in s3://blocks: not found', 'outage'],
  ['context canceled', 'outage'],
  ['command not found', 'unknown']
])('classifies "%s" as %s, also if another peer relays it', (message, failure) => {
  const error = new KuboError('block/get?arg=bafk&offline=true', 500, message)
  const relayed = new ClusterError('ERR_RPC_REMOTE', error.message)
  expect([readFailureOf(error), readFailureOf(relayed)]).toEqual([failure, failure])
})

it.each([
  [new ClusterError('ERR_IPFS_UNAVAILABLE', 'connection refused'), 'outage'],
  [new ClusterError('ERR_IPFS_AUTH', 'not found'), 'denied'],
  [new ClusterError('ERR_RPC_REMOTE', 'method not found'), 'unknown'],
  [new Error('could not find the module'), 'unknown']
])('takes %s for no evidence about the block', (error, failure) => {
  expect(readFailureOf(error)).toBe(failure)
})
