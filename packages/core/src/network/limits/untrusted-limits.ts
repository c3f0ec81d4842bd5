import type { PeerId } from '@ipfs-cluster/api'
import { heapGrowth, peerWarnings, Quota, RateLimiter } from '@ipfs-cluster/runtime'
import type { Logger } from '@ipfs-cluster/runtime'
import type { Connection, Libp2p } from '@libp2p/interface'
import {
  BAN,
  UNTRUSTED_BUFFERS,
  UNTRUSTED_CONNECTIONS_PER_PEER,
  UNTRUSTED_STREAMS,
  UNTRUSTED_TIME_SLICE
} from '../defaults.ts'
import { InputScheduler } from './input-scheduler.ts'
import { muxerOf } from '@ipfs-cluster/p2p/muxer'
import type { MuxedStream } from '@ipfs-cluster/p2p/muxer'

/** Options of {@link limitUntrusted}. */
export interface UntrustedLimitsInit {
  /** The number of connections above which some are trimmed. The host accepts at least twice as many. */
  highWater: number
  isTrusted: (peer: PeerId) => boolean
  log: Logger
}

/**
 * Limits the inbound connections, inbound streams, buffered bytes and CPU time of untrusted peers, on all protocols.
 * libp2p has limits per connection only, which any number of identities multiply.
 */
export function limitUntrusted(libp2p: Libp2p, { highWater, ...init }: UntrustedLimitsInit): void {
  const total = Math.ceil(1.5 * highWater)
  const connections = new Quota({ name: 'connections', perPeer: UNTRUSTED_CONNECTIONS_PER_PEER, total, ...init })
  const maxStreams = Math.max(UNTRUSTED_STREAMS.total, 3 * highWater)
  const streams = new Quota({ name: 'streams', ...UNTRUSTED_STREAMS, total: maxStreams, ...init })
  const buffers = new Quota({ name: 'buffered bytes', ...UNTRUSTED_BUFFERS, ...init })
  const scheduler = new InputScheduler(UNTRUSTED_TIME_SLICE)
  const bans = new Bans(init)

  const limitStream = (stream: MuxedStream, connection: Connection, peer: PeerId): void => {
    // The abort is deferred, because it can be triggered within a call of the very stream to abort.
    const abort = (reason: Error): void => queueMicrotask(() => stream.abort(reason))
    const slot = streams.lease(peer, (reason) => stream.abort(reason))
    const bytes = buffers.lease(peer, abort)
    stream.addEventListener('close', ({ local }) => {
      slot[Symbol.dispose]()
      bytes[Symbol.dispose]()
      // The check is deferred, because a failing connection resets its streams before it closes.
      if (local === true && isWasted(stream)) setImmediate(() => bans.onWasted(connection))
    })
    if (stream.direction === 'inbound') slot.resize(1)
    stream.onTraffic = () => void bytes.resize(isOwnCall(stream) ? 0 : stream.buffered)
  }
  const limitConnection = (connection: Connection): void => {
    const peer = connection.remotePeer.toString()
    if (bans.has(peer)) return connection.abort(new Error(BANNED))
    const muxer = muxerOf(connection)
    muxer?.observeStreams((stream) => limitStream(stream, connection, peer))
    muxer?.connection.addEventListener('message', ({ data }) => {
      if (init.isTrusted(peer)) return
      scheduler.onInput(muxer.connection)
      heapGrowth.onInput(data.byteLength)
    })
    if (connection.direction === 'outbound' || connection.status !== 'open') return
    const slot = connections.lease(peer, (reason) => connection.abort(reason))
    connection.addEventListener('close', () => slot[Symbol.dispose]())
    slot.resize(1)
  }
  libp2p.addEventListener('connection:open', ({ detail }) => limitConnection(detail))
}

/**
 * True for a large request that this peer has reset. RPC calls are exempt, because an honest peer can send them without
 * being trusted.
 */
function isWasted({ direction, status, protocol, received }: MuxedStream): boolean {
  return direction === 'inbound' && status === 'aborted' && received > BAN.wastedBytes && !protocol.includes('/rpc')
}

const BANNED = 'too many oversized or incomplete messages'

/**
 * Disconnects untrusted peers whose streams are reset repeatedly, because each such stream costs memory and CPU time.
 */
class Bans {
  readonly #isTrusted: UntrustedLimitsInit['isTrusted']
  readonly #warn: ReturnType<typeof peerWarnings>
  readonly #resets = new RateLimiter<PeerId>(BAN.resets, () => performance.now())
  readonly #banned = new Set<PeerId>()

  constructor({ isTrusted, log }: Pick<UntrustedLimitsInit, 'isTrusted' | 'log'>) {
    this.#isTrusted = isTrusted
    this.#warn = peerWarnings(log)
  }

  has(peer: PeerId): boolean {
    return this.#banned.has(peer) && !this.#isTrusted(peer)
  }

  onWasted(connection: Connection): void {
    const peer = connection.remotePeer.toString()
    if (connection.status !== 'open' || this.#isTrusted(peer) || this.#resets.tryConsume(peer, 1)) return
    this.#warn(peer, `disconnecting the untrusted peer ${peer} for ${BAN.time / 60_000} minutes: ${BANNED}`)
    this.#banned.add(peer)
    setTimeout(() => this.#banned.delete(peer), BAN.time).unref()
    connection.abort(new Error(BANNED))
  }
}

/**
 * True for an RPC call that this peer has made. The caller limits these calls, since a listing of many honest followers
 * fills one buffer for each.
 */
function isOwnCall({ direction, protocol }: MuxedStream): boolean {
  return direction === 'outbound' && protocol.includes('/rpc')
}
