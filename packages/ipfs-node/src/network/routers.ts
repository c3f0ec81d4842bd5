import type { Libp2p, PeerInfo } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import { isPrivate } from '@libp2p/utils'
import { multiaddr } from '@multiformats/multiaddr'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { CID } from 'multiformats/cid'
import { MAX_ROUTER_RESPONSE } from './defaults.ts'

const NOT_FOUND = 'HTTP status 404: either it has no record, or its URL in ipfs_node.routers is wrong'

/** The transfer protocols that this node speaks. */
const PROTOCOLS = new Set(['transport-bitswap', 'transport-ipfs-gateway-http'])

/** Finds the providers of a block. */
export interface Router {
  /** Name of the router in messages. */
  readonly name: string
  findProviders(cid: CID, options: { signal: AbortSignal }): AsyncIterable<PeerInfo>
}

/** The DHT of a host. */
export function dhtRouter({ contentRouting }: Libp2p): Router {
  return { name: 'the DHT', findProviders: (cid, options) => contentRouting.findProviders(cid, options) }
}

/**
 * A [delegated router](https://specs.ipfs.tech/routing/http-routing-v1/). Helia's client is not used, because it
 * reads responses of any size.
 *
 * @param url - URL of the router, without `/routing/v1`
 * @param log - receives one message if the first response suggests a wrong URL
 */
export function delegatedRouter(url: string, log: (message: string) => void = () => {}): Router {
  let hasSucceeded = false
  let hasLogged = false
  return {
    name: url,
    async *findProviders(cid, { signal }) {
      const headers = { accept: 'application/x-ndjson, application/json;q=0.8' }
      const response = await fetch(`${url.replace(/\/$/, '')}/routing/v1/providers/${cid.toV1().toString()}`, {
        headers,
        signal
      })
      if (!response.ok) await response.body?.cancel()
      if (response.status === 404) {
        // Older routers return 404 if they find no record, but so does any server for a wrong URL.
        if (hasSucceeded) return
        if (!hasLogged) log(`the router ${url} has returned only ${NOT_FOUND}`)
        hasLogged = true
        throw new Error(NOT_FOUND)
      }
      if (!response.ok) throw new Error(`HTTP status ${response.status}`)
      hasSucceeded = true
      for await (const record of readRecords(response)) yield* parseRecord(record)
    }
  }
}

async function* readRecords({ headers, body }: Response): AsyncGenerator {
  const isStream = headers.get('content-type')?.includes('application/x-ndjson') === true
  let text = ''
  let length = 0
  for await (const chunk of body?.pipeThrough(new TextDecoderStream()) ?? []) {
    length += chunk.length
    if (length > MAX_ROUTER_RESPONSE) throw new Error('the response is too large')
    const lines = isStream ? chunk.split('\n') : [chunk]
    lines[0] = text + lines[0]
    text = lines.pop() ?? ''
    yield* lines.flatMap(parseJson)
  }
  const last = parseJson(text)
  yield* isStream ? last : last.flatMap((value) => (value as { Providers?: unknown } | null)?.Providers ?? [])
}

/** @returns no value for a blank text */
function parseJson(text: string): unknown[] {
  try {
    return text.trim() === '' ? [] : [JSON.parse(text)]
  } catch (err) {
    throw new Error('the response is not JSON', { cause: err })
  }
}

/** A provider record. The legacy schemas have `Protocol` instead of `Protocols`. */
interface ProviderRecord {
  ID: string
  Addrs?: string[] | null
  Protocols?: string[] | null
  Protocol?: string
}

/** @returns no provider for a malformed record, or one that offers only other protocols, such as Graphsync */
function parseRecord(record: unknown): PeerInfo[] {
  try {
    const { ID, Addrs, Protocols, Protocol } = record as ProviderRecord
    const transports = (Protocols ?? [Protocol ?? '']).map((name) => name.toLowerCase())
    const isOther = (name: string): boolean => name.startsWith('transport-') && !PROTOCOLS.has(name)
    if (transports.length > 0 && transports.every(isOther)) return []
    return [{ id: peerIdFromString(ID), multiaddrs: (Addrs ?? []).flatMap(parseAddress) }]
  } catch {
    return []
  }
}

/** @returns nothing for an address with an unknown protocol, which must not hide the other addresses of its provider */
function parseAddress(text: string): Multiaddr[] {
  try {
    // A record must not make this node dial hosts of its own network.
    return [multiaddr(text)].filter((address) => !isPrivate(address))
  } catch {
    return []
  }
}
