/**
 * Runs the peer of a peer directory on a Helia node. Arguments: a port on which the tests inspect the node, bypassing the
 * peer, then the addresses of peers to join.
 */
import { createServer } from 'node:http'
import type { IncomingMessage } from 'node:http'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { loadPeerConfig, peerDirectory } from '@ipfs-cluster/config'
import { createPeer, peerInitFromConfig } from '@ipfs-cluster/core'
import { ClusterBlockstore, heliaConnector } from '@ipfs-cluster/helia'
import { restApi } from '@ipfs-cluster/http'
import { nullLogger } from '@ipfs-cluster/runtime'
import { FsBlockstore } from 'blockstore-fs'
import { LevelDatastore } from 'datastore-level'
import { createHelia } from 'helia'
import { exporter } from 'ipfs-unixfs-exporter'
import { importBytes } from 'ipfs-unixfs-importer'

const [port, ...bootstrap] = process.argv.slice(2)
const directory = process.env.IPFS_CLUSTER_PATH ?? ''
const { config, identity } = await loadPeerConfig(peerDirectory(directory), process.env)

const datastore = new LevelDatastore(join(directory, 'helia-data'))
const disk = new FsBlockstore(join(directory, 'helia-blocks'))
await Promise.all([datastore.open(), disk.open()])
const blockstore = new ClusterBlockstore(disk, datastore)
// The default services of Helia, so this program must run in a network namespace.
const libp2p = { addresses: { listen: [`/ip4/127.0.0.1/tcp/${Number(port) + 1}`] } }
const helia = await createHelia({ blockstore, datastore, libp2p }).start()

const peer = createPeer({
  ...peerInitFromConfig(config, { identity, directory, location: join(directory, 'leveldb'), bootstrap }),
  overrides: { ipfs: heliaConnector(helia, { blockstore }) }
})
const httpListenMultiaddress = config.api.restapi?.httpListenMultiaddress ?? []
await peer.start()
await restApi({ httpListenMultiaddress })({ cluster: peer.cluster, logger: nullLogger }).start()
await peer.cluster.ready()

async function respond(request: IncomingMessage): Promise<Buffer | string> {
  const [, command, cid = ''] = request.url?.split('/') ?? []
  if (command === 'add') return (await importBytes(await buffer(request), helia.blockstore)).cid.toString()
  if (command === 'gc') return helia.gc().then(() => '')
  const entry = await exporter(cid, disk)
  if (entry.type !== 'file') throw new Error(`${cid} is not a file`)
  return buffer(entry.content())
}

createServer((request, response) => {
  respond(request).then(
    (body) => response.end(body),
    (err: unknown) => response.writeHead(500).end(String(err))
  )
}).listen(Number(port), '127.0.0.1', () => console.log('ready'))
