import { ClusterError } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { RateLimiter, toError } from '@ipfs-cluster/runtime'
import { frame, libp2pByteStream, readFrames } from '@ipfs-cluster/p2p'
import type { ByteStream } from '@ipfs-cluster/p2p'
import type { Connection, PeerId as Libp2pPeerId, Stream } from '@libp2p/interface'
import { isPrivate } from '@libp2p/utils'
import { multiaddr } from '@multiformats/multiaddr'
import type { Multiaddr } from '@multiformats/multiaddr'
import { Message } from '../../../proto/autonat.js'
import { publicIp } from './addresses.ts'
import {
  AUTONAT_PROTOCOL,
  AUTONAT_TIMEOUT,
  DIAL_BACKS,
  DIAL_BACKS_PER_PEER,
  MAX_AUTONAT_MESSAGE,
  MAX_DIAL_BACK_ADDRESSES
} from './defaults.ts'

/** Result of a dial-back; `unknown` if the other peer refused it. */
export type Reachability = 'reachable' | 'unreachable' | 'unknown'

/** Values of `DialResponse.status`. */
const STATUS = { reachable: 0, unreachable: 100, unknown: 101 } as const

/** Values of `Message.type`. */
const MessageType = { DIAL: 0, DIAL_RESPONSE: 1 } as const

/**
 * Asks a peer to dial this one.
 *
 * @throws Error if the stream breaks, the response is malformed, or the signal aborts
 */
export async function requestDialBack(
  connection: Connection,
  self: { id: Libp2pPeerId; addresses: readonly Multiaddr[] },
  signal: AbortSignal
): Promise<Reachability> {
  const peer = { id: self.id.toMultihash().bytes, addrs: self.addresses.map(({ bytes }) => bytes) }
  return exchange(await connection.newStream(AUTONAT_PROTOCOL, { signal }), signal, async (stream) => {
    await stream.write(frame(Message.encode({ type: MessageType.DIAL, dial: { peer } })))
    const { dialResponse } = await readMessage(stream)
    if (dialResponse === undefined) return 'unknown'
    const { status = STATUS.reachable } = dialResponse
    if (status === STATUS.reachable) return 'reachable'
    return status === STATUS.unreachable ? 'unreachable' : 'unknown'
  })
}

/** Options of an {@link AutoNatServer}. */
export interface AutoNatServerInit {
  /** Dials the addresses on a connection of its own. Resolves to the one that works, or undefined. */
  dial(addresses: readonly Multiaddr[], signal: AbortSignal): Promise<Multiaddr | undefined>
  /** Monotonic clock in milliseconds. */
  now(): number
}

/**
 * Tests for other peers whether they can be dialled. A Go peer offers its relay only after a positive result
 * (docs/dev/decisions/0049-nat-traversal.md).
 */
export class AutoNatServer {
  readonly #init: AutoNatServerInit
  readonly #perPeer: RateLimiter<PeerId>
  readonly #total: RateLimiter<'all'>

  constructor(init: AutoNatServerInit) {
    this.#init = init
    this.#perPeer = new RateLimiter(DIAL_BACKS_PER_PEER, () => init.now())
    this.#total = new RateLimiter(DIAL_BACKS, () => init.now())
  }

  /** @throws Error if the request is malformed or too slow; the stream is aborted then */
  async serve(stream: Stream, connection: Connection, signal = AbortSignal.timeout(AUTONAT_TIMEOUT)): Promise<void> {
    await exchange(stream, signal, async (bytes) => {
      const { dial } = await readMessage(bytes)
      const result = await this.#test(connection, dial?.peer?.addrs ?? [], signal)
      const dialResponse =
        typeof result === 'string' ? { status: STATUS[result] } : { status: STATUS.reachable, addr: result.bytes }
      await bytes.write(frame(Message.encode({ type: MessageType.DIAL_RESPONSE, dialResponse })))
    })
  }

  /** @returns the address at which the peer is reachable, or why there is none */
  async #test(
    { remoteAddr, remotePeer, direction, direct }: Connection,
    addresses: readonly Uint8Array[],
    signal: AbortSignal
  ): Promise<Multiaddr | 'unreachable' | 'unknown'> {
    if (!direct || isPrivate(remoteAddr)) return 'unknown'
    // This peer has already dialled the requester, possibly by a DNS name.
    if (direction === 'outbound') return remoteAddr.decapsulate(`/p2p/${remotePeer.toString()}`)
    const ip = publicIp(remoteAddr)
    const peer = remotePeer.toString()
    // Only the IP address that the request came from is dialled, so that a peer cannot direct dials at a third party.
    const host = `/ip${ip?.includes(':') === true ? 6 : 4}/${ip}`
    const ports = [...new Set(addresses.flatMap(portOf))].slice(0, MAX_DIAL_BACK_ADDRESSES)
    if (ip === undefined || ports.length === 0) return 'unknown'
    if (!this.#perPeer.tryConsume(peer, 1) || !this.#total.tryConsume('all', 1)) return 'unknown'
    const targets = ports.map((port) => multiaddr(`${host}${port}/p2p/${peer}`))
    return (await this.#init.dial(targets, signal))?.decapsulate(`/p2p/${peer}`) ?? 'unreachable'
  }
}

/** The part of a TCP or WebSocket address after its host; empty for other addresses. */
function portOf(address: Uint8Array): string[] {
  try {
    return /^\/[^/]+\/[^/]+(\/tcp\/\d+(?:\/ws)?)(?:\/p2p\/[^/]+)?$/.exec(multiaddr(address).toString())?.slice(1) ?? []
  } catch {
    return []
  }
}

/** Runs a request and its response, and closes the stream. */
async function exchange<T>(stream: Stream, signal: AbortSignal, run: (bytes: ByteStream) => Promise<T>): Promise<T> {
  const bytes = libp2pByteStream(stream)
  const onAbort = (): void => bytes.abort(toError(signal.reason))
  signal.addEventListener('abort', onAbort)
  try {
    signal.throwIfAborted()
    return await run(bytes)
  } catch (err) {
    bytes.abort(toError(err))
    throw err
  } finally {
    signal.removeEventListener('abort', onAbort)
    await bytes.close()
  }
}

async function readMessage(stream: ByteStream): Promise<Message> {
  for await (const message of readFrames(stream, MAX_AUTONAT_MESSAGE)) return Message.decode(message)
  throw new ClusterError('ERR_STREAM', 'the stream ended before the AutoNAT message')
}
