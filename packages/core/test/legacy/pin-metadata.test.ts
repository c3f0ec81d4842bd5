import { clientMetadata, controlOf } from '@ipfs-cluster/api'
import type { ControlState, Pin } from '@ipfs-cluster/api'
import { OTHER_PEER, PEER, testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { expect, it } from '@jest/globals'
import { mayHaveEarlierControl, withEarlierControl } from '../../src/legacy/pin-metadata.ts'

const CID = testCid(1)

function pinWith(type: Pin['type'], metadata: Record<string, string>): Pin {
  return testPin(CID, { type, metadata, name: '', allocations: [PEER, OTHER_PEER], replicationFactorMax: 1 })
}

it.each<[Pin['type'], Record<string, string>, ControlState]>([
  ['pin', { requested: 'true', 'leaving-peers': PEER }, { isRequested: true, leaving: [PEER] }],
  ['pin', { 'untrusted-allocations': `${PEER} ${OTHER_PEER}` }, { chosen: [PEER, OTHER_PEER] }],
  ['shard-pin', { 'erasure-tolerance': '2', pending: PEER }, { tolerance: 2, adding: PEER }],
  ['clusterdag-pin', { removing: `${PEER} id` }, { removing: `${PEER} id` }],
  ['clusterdag-pin', { 'own-shards': String(CID), items: '3' }, { roots: 3 }],
  ['clusterdag-pin', { 'own-parts': String(CID) }, { roots: 1 }],
  ['clusterdag-pin', { replaced: String(testCid(2)) }, { converted: [testCid(2)] }]
])('converts a %s with %j once', (type, metadata, state) => {
  expect(mayHaveEarlierControl(JSON.stringify(metadata))).toBe(true)
  const converted = withEarlierControl(pinWith(type, { ...metadata, policy: 'hot' }), true)
  expect([controlOf(converted), clientMetadata(converted.metadata)]).toEqual([state, { policy: 'hot' }])
  expect(withEarlierControl(converted, true)).toBe(converted)
})

it('leaves the metadata of clients alone', () => {
  for (const pin of [
    pinWith('pin', { requested: 'true', by: 'alice' }),
    { ...pinWith('pin', { 'leaving-peers': PEER, 'untrusted-allocations': PEER }), replicationFactorMax: 2 },
    { ...pinWith('pin', { requested: 'true' }), name: 'named' },
    pinWith('pin', { pending: PEER, items: '3', replaced: String(CID), 'erasure-tolerance': '1', constructor: 'x' }),
    pinWith('clusterdag-pin', { pending: 'review', items: '3', 'own-shards': 'yes', 'leaving-peers': 'all' })
  ])
    expect(withEarlierControl(pin, true)).toBe(pin)
  const unrequested = pinWith('pin', { requested: 'true' })
  expect(withEarlierControl(unrequested, false)).toBe(unrequested)
})
