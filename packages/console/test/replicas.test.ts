import { describe, expect, it } from '@jest/globals'
import { parseCid, Time } from '@ipfs-cluster/api'
import type { GlobalPinInfo, PinInfoShort, TrackerStatus } from '@ipfs-cluster/api'
import { codedStateOf, replicasOf, errorOf, lacksReplicas, silentPeersOf } from '../src/logic/replicas.ts'
import { groupFailures } from '../src/logic/failures.ts'

const CID = parseCid('bafkreiakgkiepncpc7upcd5yyxeheubn4iahbqcsiyqlh56ioccufs7ogq')

function info(allocations: string[], statuses: Record<string, TrackerStatus>, error = ''): GlobalPinInfo {
  const entry = (peername: string, status: TrackerStatus): PinInfoShort => ({
    peername,
    status,
    error: status.endsWith('_error') ? error : '',
    ipfsPeerId: '',
    ipfsPeerAddresses: [],
    timestamp: Time.ZERO,
    attemptCount: 0,
    priorityPin: false
  })
  const peerMap = Object.fromEntries(Object.entries(statuses).map(([peer, status]) => [peer, entry(peer, status)]))
  return { cid: CID, name: '', allocations, origins: null, created: Time.ZERO, metadata: null, peerMap }
}

describe('replicas of a pin', () => {
  it.each<[string, GlobalPinInfo, string[]]>([
    ['are on its peers', info(['a', 'b'], { a: 'pinned', b: 'pinning', c: 'remote' }), ['there', 'busy']],
    ['are everywhere', info([], { a: 'pinned', b: 'pin_error' }), ['there', 'failed']],
    ['of a peer that is down are missing', info(['a', 'b'], { a: 'pinned', b: 'cluster_error' }), ['there', 'missing']],
    ['of a peer that lists leave out are missing', info(['a', 'b'], { a: 'pinned' }), ['there', 'missing']],
    ['are not expected of others that are down', info(['a'], { a: 'pinned', b: 'cluster_error' }), ['there']]
  ])('%s', (_case, pin, states) => expect(replicasOf(pin).map(({ state }) => state)).toEqual(states))

  it('are lacking if one is lost, not if it is on its way', () => {
    expect(lacksReplicas(info(['a', 'b'], { a: 'pinned', b: 'pinning' }))).toBe(false)
    expect(lacksReplicas(info(['a', 'b'], { a: 'pinned' }))).toBe(true)
  })

  it('are missing for a reason: an error, or a peer that does not respond', () => {
    const failed = info(['a', 'b'], { a: 'pinned', b: 'pin_error' }, 'no providers')
    expect([errorOf(failed), silentPeersOf(failed)]).toEqual(['no providers', []])
    const silent = info(['a', 'b', 'c'], { a: 'pinned', b: 'cluster_error' }, 'cannot dial')
    expect([errorOf(silent), silentPeersOf(silent)]).toEqual(['', ['b', 'c']])
  })
})

describe('the state of an erasure-coded pin', () => {
  it.each<[TrackerStatus, string, string | undefined]>([
    ['pinned', '', undefined],
    ['pinned', 'degraded: 1 shard is lost', 'degraded'],
    ['pin_error', 'unreadable: 3 shards are lost', 'unreadable'],
    ['pin_error', 'block is unreadable: bad hash', undefined]
  ])('with the status %s and the error "%s" is %s', (status, error, state) => {
    const pin = info([], { a: status })
    expect(codedStateOf({ ...pin, peerMap: { a: { ...pin.peerMap['a']!, error } } })).toBe(state)
  })

  it('is undefined without peers', () => expect(codedStateOf(info([], {}))).toBeUndefined())
})

describe('failures', () => {
  it('are grouped by reason, whatever the pin', () => {
    const failed = (error: string): GlobalPinInfo => info(['a'], { a: 'pin_error' }, error)
    const groups = groupFailures([
      failed('disk full'),
      failed(`no providers of ${CID.toString()}`),
      failed('no providers of QmVGesKuD2wD5rZoYqnsT8d2UYefxgZ47ubWtT8gwgs1Gm')
    ])
    expect(groups.map(({ reason, pins }) => [reason, pins.length])).toEqual([
      ['no providers of …', 2],
      ['disk full', 1]
    ])
  })
})
