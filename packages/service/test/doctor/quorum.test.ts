import { expect, it } from '@jest/globals'
import type { Id } from '@ipfs-cluster/api'
import type { PeerConfig } from '@ipfs-cluster/config'
import { quorumFindings } from '../../src/doctor/quorum.ts'

const A = 'A'
const B = 'B'
const C = 'C'
const D = 'D'

const idOf = (id: string, clusterPeers: string[] = [A, B, C]): Id => ({
  id,
  clusterPeers,
  addresses: null,
  clusterPeersAddresses: null,
  commit: '',
  error: '',
  peername: '',
  version: '1.1.6',
  rpcProtocolVersion: '',
  ipfs: { id: '', addresses: null, error: '' }
})

const loaded = (initPeerset: string[] = [A, B, C]): Pick<PeerConfig, 'config' | 'identity'> =>
  ({ config: { consensus: { raft: { initPeerset } } }, identity: { id: A } }) as never

it.each([
  ['all members run', idOf(A), [idOf(B), idOf(C)], 'ok 3 of 3 members are up, and quorum is 2 (failure tolerance: 1)'],
  ['one is missing', idOf(A), [idOf(B)], 'warn 2 of 3 members are up, and quorum is 2; down: C'],
  ['most are missing', idOf(A), [], 'fail 1 of 3 members are up, and quorum is 2; down: B, C'],
  [
    'this peer does not run',
    undefined,
    [idOf(B), idOf(C)],
    'warn 2 of 3 members are up, and quorum is 2; down: this peer'
  ],
  ['nobody runs', undefined, [], 'fail 0 of 3 members are up, and quorum is 2; down: this peer, B, C'],
  [
    'this peer was removed',
    undefined,
    [idOf(D), idOf(B, [B, C, D]), idOf(C, [B, C, D])],
    'warn this peer was removed from the cluster'
  ]
])('when %s', (_, self, ids, expected) => {
  const [finding] = quorumFindings({ loaded: loaded(), self, ids })
  expect(`${finding?.level} ${finding?.message}`).toBe(expected)
})

it('reports nothing for CRDT clusters', () => {
  const crdt = { config: { consensus: { crdt: {} } }, identity: { id: A } } as never
  expect(quorumFindings({ loaded: crdt, self: undefined, ids: [] })).toEqual([])
})
