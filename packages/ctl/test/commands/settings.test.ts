import { cannedPeer } from '@ipfs-cluster/testing/ctl/canned-peer'
import { expect, it } from '@jest/globals'
import { run } from '../run.ts'

const SETTINGS = [
  { key: 'cluster.peername', value: '"node1"', origin: 'service.json:3', doc: 'Name' },
  { key: 'cluster.secret', origin: 'environment CLUSTER_SECRET', doc: 'Secret' }
]

it('shows the settings of the peer without secrets', async () => {
  await using peer = await cannedPeer((request) => ({
    document: request === 'GET /config' ? SETTINGS : { version: '1.1.6+ts.0.1.0' }
  }))
  const { status, stdout } = await run(['--host', peer.host, 'settings'])
  expect(status).toBe(0)
  expect(stdout).toBe(
    `SETTING           ORIGIN                      VALUE
cluster.peername  service.json:3              "node1"
cluster.secret    environment CLUSTER_SECRET  (hidden)
`
  )
})
