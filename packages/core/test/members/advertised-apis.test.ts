import { testPeerTable } from '@ipfs-cluster/testing/core/members'
import { afterEach, beforeEach, expect, it, jest } from '@jest/globals'
import { AdvertisedApis } from '../../src/members/advertised-apis.ts'
import { ADVERTISED_APIS_TTL } from '../../src/members/defaults.ts'
import { pingFrom } from '../peer/ping.ts'

let live: string[]
let untrusted: string[]
let queried: string[]
let isFailing: boolean
let apis: AdvertisedApis

const listed = async (): Promise<string[]> => (await apis.list()).map(({ id }) => id)

beforeEach(() => {
  jest.useFakeTimers()
  live = ['b', 'follower', 'removed', 'drain', 'maintenance', 'with/path']
  untrusted = ['follower']
  queried = []
  isFailing = false
  const members = ['a', 'down', ...live.filter((peer) => peer !== 'removed')]
  const peerTable = testPeerTable(() => live.map((peer) => pingFrom(peer)), {
    peerId: 'a',
    isTrusted: (peer) => !untrusted.includes(peer),
    schedulingStates: {
      kindOf: (peer) => (peer === 'drain' || peer === 'maintenance' ? peer : 'none'),
      hasLeft: () => false
    }
  })
  apis = new AdvertisedApis({
    consensus: { peers: async () => members, isTrusted: (peer) => !untrusted.includes(peer) },
    peerTable: { members: () => peerTable.members(), tags: () => new Map([['b', { region: 'eu' }]]) },
    member: (peer) => ({
      report: async () => {
        queried.push(peer)
        if (isFailing) throw new Error('no response')
        return { apiUrl: `https://${peer}` }
      }
    })
  })
})
afterEach(() => void jest.useRealTimers())

it('lists only trusted members that are in service and have a valid URL', async () => {
  expect(await apis.list()).toEqual([
    { id: 'a', url: 'https://a', tags: {} },
    { id: 'b', url: 'https://b', tags: { region: 'eu' } }
  ])
})

it('caches the URLs, but not the trust', async () => {
  await Promise.all([listed(), listed()])
  untrusted.push('b')
  expect(await listed()).toEqual(['a'])
  expect(queried).toEqual(['a', 'b', 'with/path'])
})

it('keeps a peer that does not respond until its ping expires', async () => {
  await listed()
  isFailing = true
  jest.advanceTimersByTime(ADVERTISED_APIS_TTL)
  expect(await listed()).toEqual(['a', 'b'])
  live = []
  expect(await listed()).toEqual(['a'])
})
