import { afterAll, describe, expect, it } from '@jest/globals'
import { TestCluster } from '../harness/cluster.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { until } from '../harness/until.ts'
import { invite, localCtl } from './production.shared.ts'

const options = { ipfsPort: undefined, hasDefaultAccess: true }

const statusOf = async ({ rest }: Peer): Promise<number> => (await fetch(`${rest}/id`)).status

describe('a new peer with an embedded node', () => {
  const cluster = new TestCluster()
  afterAll(() => cluster[Symbol.asyncDispose]())

  it('requires credentials, as do the peers that it invites, and changes no other peer', async () => {
    const existing = await cluster.add()
    const joined = await cluster.make(OUR_BINS, options)
    await joined.start('ready', ['--bootstrap', existing.swarmAddress])
    const peers = [existing, joined]
    for (const inviter of [joined, existing]) {
      const host = inviter === existing ? ['--host', existing.rest] : []
      const init = ['--join', await invite(inviter, ...host)]
      const peer = await cluster.make(OUR_BINS, { ...options, init })
      await peer.start()
      peers.push(peer)
    }
    await until(async () => (await localCtl(joined, 'overview')).includes('4 of 4 peers up'))

    expect(await Promise.all(peers.map(statusOf))).toEqual([200, 401, 401, 401])
    for (const { ipfsRpc } of peers.slice(1))
      expect((await fetch(`${ipfsRpc}/id`, { method: 'POST' })).status).toBe(403)
    // A session of an anonymous caller would outlast the open API.
    expect((await fetch(`${existing.rest}/token/ticket`, { method: 'POST' })).status).toBe(401)
    expect((await existing.ctl('health', 'checks')).stdout).not.toMatch(/\b(api|settings|trust)\b/)
  })
})
