/**
 * Usage: main.mjs GATEWAY URL RANGE. Reads a range and then the whole file with `@helia/verified-fetch`, and
 * prints the status and SHA-256 hash of each. Run it in a namespace, because Helia may dial public bootstrap peers.
 */
import { hash } from 'node:crypto'
import { createVerifiedFetch } from '@helia/verified-fetch'

const [gateway = '', url = '', range = ''] = process.argv.slice(2)
const verifiedFetch = await createVerifiedFetch({
  gateways: [gateway],
  routers: [],
  allowLocal: true,
  allowInsecure: true,
  // Without a DHT, which Helia would wait for before it tries the gateway.
  libp2pConfig: { addresses: { listen: [] }, peerDiscovery: [], transports: [], services: {} }
})
for (const options of [{ headers: { range } }, {}]) {
  const response = await verifiedFetch(url, { ...options, signal: AbortSignal.timeout(60_000) })
  process.stdout.write(`${response.status} ${hash('sha256', Buffer.from(await response.arrayBuffer()))}\n`)
}
process.exit()
