/** What operators learn about users from the health checks and the access log. */
import { createPeer, memoryDatastore } from '@ipfs-cluster/core'
import { startAll, stopAll } from '@ipfs-cluster/runtime'
import { RecordingLog } from '@ipfs-cluster/testing/daemon/recording-log'
import { LONG_DEADLINES } from '@ipfs-cluster/testing/http/deadlines'
import { PEER } from '@ipfs-cluster/testing/http/fake-cluster'
import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { restApi } from '../../src/index.ts'

let peer: ReturnType<typeof createPeer>
let api: ReturnType<ReturnType<typeof restApi>>
let logger: RecordingLog

beforeEach(async () => {
  peer = createPeer({
    peerId: PEER,
    cluster: {
      peername: 'peer0',
      openApis: [
        { name: 'restapi', isExposed: false },
        { name: 'ipfsproxy', isExposed: true }
      ]
    },
    crdt: { trustedPeers: ['*'] },
    ipfsHttp: { nodeMultiaddress: '/unix/absent' },
    overrides: { datastore: () => memoryDatastore() }
  })
  logger = new RecordingLog()
  api = restApi({ ...LONG_DEADLINES, httpListenMultiaddress: ['/ip4/127.0.0.1/tcp/0'] })({
    cluster: peer.cluster,
    logger
  })
  await startAll([peer, api])
})
afterEach(() => stopAll([peer, api]))

it('warns about loopback APIs and wildcard trust only when there are users', async () => {
  const warnings = async (): Promise<string[]> =>
    (await peer.cluster.members.healthChecks()).filter(({ state }) => state === 'warning').map(({ text }) => text)
  expect(await warnings()).toEqual([expect.stringMatching(/: ipfsproxy on peer0$/)])
  await peer.cluster.access.addUser('alice', {})
  expect(await warnings()).toEqual([
    expect.stringMatching(/: restapi, ipfsproxy on peer0$/),
    expect.stringContaining('trusted_peers')
  ])
})

it('logs the user of a token, and no secret from the path or the Basic name', async () => {
  await peer.cluster.access.addUser('alice', {})
  const { id, token } = await peer.cluster.access.createToken({ user: 'alice' })
  for (const login of [`root:${token}`, `${token}:`]) {
    const url = `http://127.0.0.1:${api.addresses[0]!.split('/')[4]}/users/${token}`
    await (await fetch(url, { headers: { authorization: `Basic ${btoa(login)}` } })).text()
  }
  expect(await logger.logged(/"GET /)).toContain(' - alice [')
  expect(await logger.logged(/"GET /, 2)).toContain(` - ict_${id}_REDACTED [`)
  expect(logger.messages.join()).not.toContain(token)
})
