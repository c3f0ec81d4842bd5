// network-floor.ts IPFS_PORT [PORT ...]: a peer without pinset, consensus and codecs, connected to the programs at the other
// ports. It publishes and forwards metrics of constant bytes. GET /pins/{cid} asks its IPFS node, and those of the other ports
// by one libp2p stream each.
import { createServer } from 'node:http'
import { parseCid } from '@ipfs-cluster/api'
import { loadDaemon } from '@ipfs-cluster/daemon'
import { nullLogger, startAll } from '@ipfs-cluster/utils'
import { frame, readFrames } from '@ipfs-cluster/utils/streams'
import type { ByteStream } from '@ipfs-cluster/utils/streams'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { listen } from '../lib/floor-parts.ts'

// For its flags of V8, which must be set before libp2p is loaded.
await loadDaemon()
const { network } = await import('@ipfs-cluster/core/network')
const { ipfsHttp } = await import('@ipfs-cluster/core/ipfs')

const PROTOCOL = '/floor/1.0.0'
const MAX_MESSAGE = 1024

/** Texts as long as a metric, and as an entry of `peer_map`. */
const METRIC = Buffer.alloc(150, 'x')
const ENTRY = 'x'.repeat(290)

/** Metrics of a peer, and milliseconds: between them, of the spread for each member, and of a forward. The defaults of a peer. */
const METRICS = 4
const INTERVAL = 15_000
const SPREAD = 50
const FORWARD_DELAY = 1000

const [ipfsPort = '', ...others] = process.argv.slice(2)
const ipfs = ipfsHttp({ nodeMultiaddress: `/ip4/127.0.0.1/tcp/${ipfsPort}` })({})
const net = network({ secret: new Uint8Array(32).fill(1), listenMultiaddress: ['/ip4/127.0.0.1/tcp/0'] })({
  privateKey: await generateKeyPair('Ed25519'),
  logger: nullLogger
})
await startAll([net])

async function localStatus(cid: string): Promise<string> {
  return `${await ipfs.pinStatus({ cid: parseCid(cid), maxDepth: -1 })}${ENTRY}`
}

async function serve(stream: ByteStream): Promise<void> {
  for await (const cid of readFrames(stream, MAX_MESSAGE)) {
    await stream.write(frame(Buffer.from(await localStatus(Buffer.from(cid).toString()))))
  }
}

/** @returns a function that requests one status at a time */
async function connect(port: string): Promise<(cid: string) => Promise<string>> {
  const address = await (await fetch(`http://127.0.0.1:${port}/address`)).text()
  const stream = await net.open(await net.connect(address), PROTOCOL)
  const responses = readFrames(stream, MAX_MESSAGE)
  return async (cid) => {
    await stream.write(frame(Buffer.from(cid)))
    return Buffer.from((await responses.next()).value ?? []).toString()
  }
}

await net.handle(PROTOCOL, (stream) => void serve(stream).catch(() => {}))
const sources = [localStatus, ...(await Promise.all(others.map(connect)))]

const topic = net.pubsub.topic('metrics', { forwardDelay: FORWARD_DELAY })
topic.subscribe(() => {})
const publish = (): void => {
  for (let i = 0; i < METRICS; i++) void topic.publish(METRIC)
  setTimeout(publish, INTERVAL)
}
setTimeout(publish, INTERVAL - ((Date.now() - others.length * SPREAD) % INTERVAL))

async function respond(url: string): Promise<string> {
  if (url === '/address') return `${net.addresses()[0]?.replace(/\/p2p\/.*/, '')}/p2p/${net.peerId}`
  const cid = url.slice('/pins/'.length)
  return (await Promise.all(sources.map((statusOf) => statusOf(cid)))).join()
}

listen(createServer(({ url = '' }, response) => void respond(url).then((body) => response.end(body))))
