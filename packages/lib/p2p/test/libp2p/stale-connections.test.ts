import { TcpLink } from '@ipfs-cluster/testing/p2p/tcp-link'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, expect, it } from '@jest/globals'
import type { Connection, Libp2p } from '@libp2p/interface'
import { noise } from '@libp2p/noise'
import { tcp } from '@libp2p/tcp'
import { multiaddr } from '@multiformats/multiaddr'
import { createLibp2p } from 'libp2p'
import { staleConnections } from '../../src/libp2p/index.ts'
import { createYamux } from '../../src/muxer/yamux.ts'

const TIMEOUT = 250
/** Bytes that fit into the initial window of a yamux stream. */
const DOWNLOAD = 250_000
const hosts: Libp2p[] = []

afterEach(async () => {
  await Promise.all(hosts.splice(0).map(async (each) => each.stop()))
})

async function host(services = {}): Promise<Libp2p> {
  const created = await createLibp2p({
    addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
    transports: [tcp()],
    connectionEncrypters: [noise()],
    streamMuxers: [createYamux()],
    connectionMonitor: { enabled: false },
    services
  })
  hosts.push(created)
  return created
}

/** A host with the service, connected through a link to a host without any service. */
async function connected(): Promise<{ local: Libp2p; remote: Libp2p; link: TcpLink; older: Connection }> {
  const local = await host({ stale: staleConnections({ timeout: TIMEOUT }) })
  const remote = await host()
  const link = await TcpLink.to(String(remote.getMultiaddrs()[0]))
  return { local, remote, link, older: await local.dial(multiaddr(link.address)) }
}

it('aborts a silent connection when the peer connects again, and keeps one that responds', async () => {
  const { local, remote, link, older } = await connected()
  using _ = link
  const alive = await local.dial(remote.getMultiaddrs(), { force: true })
  link.cut()
  const newest = await local.dial(remote.getMultiaddrs(), { force: true })
  await until('the silent connection is aborted', () => older.status === 'aborted')
  expect(local.getConnections().map(({ id }) => id)).toEqual([alive.id, newest.id])
})

it('keeps a connection whose response queues behind a download', async () => {
  const { local, remote, link, older } = await connected()
  using _ = link
  await remote.handle('/download', (stream) => void stream.send(new Uint8Array(DOWNLOAD)))
  link.pause = TIMEOUT / 5
  let received = 0
  const download = await older.newStream('/download')
  download.addEventListener('message', ({ data }) => (received += data.byteLength))
  await local.dial(remote.getMultiaddrs(), { force: true })
  await until('the download has ended', () => received === DOWNLOAD || older.status !== 'open')
  expect(older.status).toBe('open')
})
