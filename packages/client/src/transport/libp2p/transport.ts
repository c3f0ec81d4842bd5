import type { DNS } from '@multiformats/dns'
import { ClusterError } from '@ipfs-cluster/api'
import { requestFailedBy } from '../failure.ts'
import type { Transport, TransportRequest, TransportResponse } from '../interface.ts'
import { exchange } from '../socket/exchange.ts'
import { PeerDialer } from './peer-dialer.ts'
import { StreamConnection } from './stream-connection.ts'
import { parsePeerTarget } from './target.ts'
import type { PeerTarget } from './target.ts'

/** Options of {@link libp2pTransport}. */
export interface Libp2pTransportInit {
  /** Address with the peer ID: `/ip4/10.1.2.3/tcp/9096/p2p/12D3KooW...`, `/dnsaddr/example.org`. */
  readonly address: string
  /** Secret of the private network, 32 bytes; absent if the peer is not in one. */
  readonly secret?: Uint8Array
  /** Resolver of `/dnsaddr` names. @default the name servers of the system */
  readonly dns?: DNS
}

const SECRET_BYTES = 32

/** Opens one stream per request, over one connection. See {@link libp2pTransport}. */
export class Libp2pTransport implements Transport {
  readonly origin: string
  readonly connectsFirst = true
  readonly #init: Libp2pTransportInit
  readonly #target: PeerTarget
  #dialer: Promise<PeerDialer> | undefined

  /** @throws ClusterError `ERR_BAD_MULTIADDR` for an invalid address, `ERR_CONFIG` for a malformed secret */
  constructor(init: Libp2pTransportInit) {
    this.#init = init
    this.#target = parsePeerTarget(init.address)
    this.origin = `libp2p://${this.#target.name}`
    if (init.secret !== undefined && init.secret.length !== SECRET_BYTES) {
      throw new ClusterError('ERR_CONFIG', `length of ProtectorKey should be ${SECRET_BYTES}`)
    }
  }

  async request(request: TransportRequest): Promise<TransportResponse> {
    try {
      const dialer = await this.#start()
      const { stream, peer } = await dialer.open(request.signal)
      return await exchange(new StreamConnection(stream), request, peer)
    } catch (error) {
      throw requestFailedBy(error, this.origin, request)
    }
  }

  async close(): Promise<void> {
    const dialer = this.#dialer
    this.#dialer = undefined
    await (await dialer)?.stop()
  }

  #start(): Promise<PeerDialer> {
    const { secret, dns } = this.#init
    return (this.#dialer ??= PeerDialer.start({ target: this.#target, secret, dns }))
  }
}
