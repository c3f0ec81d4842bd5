import type { DelegatedRoutingV1HttpApiClient } from '@helia/delegated-routing-v1-http-api-client'
import type { Libp2p, PeerInfo } from '@libp2p/interface'
import { peerIdFromCID } from '@libp2p/peer-id'
import { isPrivate } from '@libp2p/utils'
import type { CID } from 'multiformats/cid'
import { MAX_SEARCHES } from './defaults.ts'

/** Finds the providers of a block. */
export interface Router {
  /** For messages. */
  readonly name: string
  findProviders(cid: CID, options: { signal: AbortSignal }): AsyncIterable<PeerInfo>
}

/** The DHT of a host. */
export function dhtRouter({ contentRouting }: Libp2p): Router {
  return { name: 'the DHT', findProviders: (cid, options) => contentRouting.findProviders(cid, options) }
}

/** A [delegated router](https://specs.ipfs.tech/routing/http-routing-v1/). Its client is loaded for the first search. */
export function delegatedRouter(url: string, { logger }: Pick<Libp2p, 'logger'>): Router {
  let loading: Promise<DelegatedRoutingV1HttpApiClient> | undefined
  const load = async (): Promise<DelegatedRoutingV1HttpApiClient> => {
    const { delegatedRoutingV1HttpApiClient } = await import('@helia/delegated-routing-v1-http-api-client')
    const init = { url: url.endsWith('/') ? url : `${url}/`, concurrentRequests: MAX_SEARCHES }
    return delegatedRoutingV1HttpApiClient(init)({ logger })
  }
  return {
    name: url,
    async *findProviders(cid, options) {
      const client = await (loading ??= load())
      for await (const { ID, Addrs } of client.getProviders(cid, options)) {
        // A record must not make this node dial hosts of its own network.
        yield { id: peerIdFromCID(ID), multiaddrs: Addrs.filter((address) => !isPrivate(address)) }
      }
    }
  }
}
