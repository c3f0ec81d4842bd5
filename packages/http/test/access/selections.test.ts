import { ServedPeer } from '@ipfs-cluster/testing/http/access/served-peer'
import { expect, it } from '@jest/globals'

const served = new ServedPeer({ disk: {}, tags: { tags: { group: 'default' } } })
const OTHER_PEER = '12D3KooWG3ySxUXCtRdZEN8H7uEmHXydFJMhZJHnf1neJr5Fm5Rg'

it.each(['/pins', '/allocations'])('%s lists the pins of an owner, but not for another user', async (path) => {
  const owner = await served.user()
  const other = await served.user()
  const viewer = await served.user({ role: 'viewer' })
  const name = (await owner.rest('GET /whoami')).lines[0].name
  await owner.add(`private ${path}`, 'name=diary')
  await other.add(`other ${path}`, 'name=other')
  for (const session of [owner, viewer, served.root]) {
    expect((await session.rest(`GET ${path}?owner=${name}`)).lines).toMatchObject([{ name: 'diary' }])
  }
  expect((await other.rest(`GET ${path}?owner=${name}`)).status).toBe(403)
  expect((await viewer.rest(`GET ${path}?owner=${name}&replicas=reduced`)).status).toBe(400)
})

it('lists the pins of a peer, including those for every peer', async () => {
  await served.root.add('one replica', 'name=by-peer&replication=1')
  await served.root.add('all peers', 'name=by-peer&replication=-1')
  const count = async (peer: string) => (await served.root.rest(`GET /pins?name=by-peer&peer=${peer}`)).lines.length
  expect([await count(served.cluster.peerId), await count(OTHER_PEER)]).toEqual([2, 1])
})

it.each([
  '/pins?peer=nonsense',
  '/health/trends?range=year',
  '/health/trends?peer=nonsense',
  `/logs?follow=true&peer=${OTHER_PEER}`
])('rejects GET %s', async (path) => {
  expect((await served.root.rest(`GET ${path}`)).status).toBe(400)
})
