import { expect, it } from '@jest/globals'
import { PeerOverview, storageOf } from '../src/index.ts'

function storage(...others: Partial<PeerOverview>[]) {
  const member = { ...PeerOverview.zero(), state: 'up', trust: 'trusted', repoSize: 1n, storageMax: 4n } as const
  return storageOf({ peer: '0', peers: [{}, ...others].map((peer, n) => ({ ...member, id: `${n}`, ...peer })) })
}

it('sums the storage without volunteers, untrusted peers and drained peers that have stopped', () => {
  const drained = { state: 'down', schedulingState: 'drain', repoSize: undefined }
  expect(storage({}, { share: 0.1 }, { trust: 'follower' }, { trust: 'untrusted' }, drained)).toEqual({
    used: 2n,
    limit: 8n,
    unreported: 0
  })
})

it('counts the peers with unknown storage, and has no limit if one peer has none', () => {
  expect(storage({ state: 'down', repoSize: undefined })).toEqual({ used: 1n, limit: 4n, unreported: 1 })
  expect(storage({ storageMax: 2n ** 63n }).limit).toBeUndefined()
})
