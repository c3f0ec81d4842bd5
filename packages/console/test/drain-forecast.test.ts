import { expect, it } from '@jest/globals'
import type { DrainProgressInfo, Overview, PeerOverview } from '@ipfs-cluster/api'
import { forecastDrain } from '../src/logic/drain-forecast.ts'

function peer(id: string, changes: Partial<PeerOverview> = {}): Partial<PeerOverview> {
  return { id, state: 'up', trust: 'trusted', schedulingState: '', repoSize: 30n, storageMax: 100n, ...changes }
}

function forecast(
  peers: Partial<PeerOverview>[],
  byReplicas: Record<string, number>
): ReturnType<typeof forecastDrain> {
  const overview = { peers, pins: { byReplicas } } as unknown as Overview
  return forecastDrain(overview, { peer: 'a', left: 5 } as DrainProgressInfo)
}

it('forecasts where the pins of a drained peer can go', () => {
  const peers = [
    peer('a'),
    peer('b'),
    peer('c'),
    peer('f', { trust: 'follower' }),
    peer('d', { schedulingState: 'cordon' }),
    peer('e', { state: 'down' })
  ]
  expect(forecast(peers, { 2: 9 })).toEqual({ pins: 5, receivers: 2, free: 140, used: 30, stuck: 0 })
})

it('forecasts which pins have a replica on each of the other peers already', () => {
  expect(forecast([peer('a'), peer('b')], { 1: 2, 2: 3 })).toMatchObject({ receivers: 1, stuck: 3 })
})
