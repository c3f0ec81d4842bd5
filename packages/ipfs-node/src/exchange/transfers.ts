/**
 * Carries the blocks of an upload from the node of the peer that receives it to the node of a holder, while the upload
 * runs.
 *
 * ## The protocol `/ipfscluster-ts/transfer/1.0.0`
 *
 * 1. The receiver opens a stream, and sends the ID of the transfer with a varint length prefix.
 * 2. The sender responds with one byte, and keeps the stream for 30 seconds.
 * 3. When its own peer supplies the blocks for that ID, the sender writes them as a CARv1, and closes the stream.
 *
 * Each node acts only at the request of its own peer, so no node can make another one store or send blocks. The sender
 * neither stores nor parses them, and the flow control of the stream limits the memory of both.
 */
import { addAbortListener } from 'node:events'
import { frame, libp2pByteStream } from '@ipfs-cluster/p2p'
import { expectBulk } from '@ipfs-cluster/p2p/muxer'
import { toError, withDeadline } from '@ipfs-cluster/runtime'
import type { Startable } from '@ipfs-cluster/runtime'
import type { Libp2p, Stream } from '@libp2p/interface'
import { Uint8ArrayList } from 'uint8arraylist'
import { KuboError, messageOf } from '../errors.ts'
import { readMessages, sendAndWait } from '../network/stream.ts'

export const TRANSFER_PROTOCOL = '/ipfscluster-ts/transfer/1.0.0'

/** Concurrent transfers on a connection, in each direction. Further uploads use the block stream between the peers. */
const MAX_TRANSFERS = 32
const MAX_ID_SIZE = 64
/** Milliseconds for the sender to accept a transfer. */
const OPEN_TIMEOUT = 5000
/** Milliseconds for which the sender keeps a stream without blocks. */
const CLAIM_TIMEOUT = 30_000
/** Unsent bytes at which the sender waits. */
const MAX_UNSENT = 512 << 10
const ACCEPTED = Uint8Array.of(1)

export class Transfers implements Startable {
  readonly #libp2p: Pick<Libp2p, 'handle' | 'unhandle' | 'getConnections'>
  /** Streams that wait for their blocks, by the ID of the receiver and of the transfer. */
  readonly #waiting = new Map<string, Stream>()

  constructor(libp2p: Pick<Libp2p, 'handle' | 'unhandle' | 'getConnections'>) {
    this.#libp2p = libp2p
  }

  async start(): Promise<void> {
    await this.#libp2p.handle(
      TRANSFER_PROTOCOL,
      (stream, { remotePeer }) => this.#accept(stream, remotePeer.toString()),
      {
        maxInboundStreams: MAX_TRANSFERS,
        maxOutboundStreams: MAX_TRANSFERS
      }
    )
  }

  async stop(): Promise<void> {
    await this.#libp2p.unhandle(TRANSFER_PROTOCOL)
  }

  /**
   * Opens a transfer from a connected node.
   *
   * @param signal - resets the stream, unless it has ended
   * @returns the bytes of the CAR
   * @throws Error if the node is not connected, or does not accept the transfer
   */
  async receive(sender: string, id: string, signal: AbortSignal): Promise<AsyncIterable<Uint8Array>> {
    // The newest connection is used, as older ones may be stale. Relays allow too few bytes for blocks.
    const connection = this.#libp2p
      .getConnections()
      .findLast(
        ({ remotePeer, status, limits }) =>
          status === 'open' && limits === undefined && remotePeer.toString() === sender
      )
    if (connection === undefined) throw new KuboError(`the node ${sender} is not connected`)
    return withDeadline(OPEN_TIMEOUT, signal, async (opening) => {
      const stream = await connection.newStream(TRANSFER_PROTOCOL, { signal: opening })
      expectBulk(stream)
      const bytes = libp2pByteStream(stream)
      const reset = (): void => bytes.abort(new Error('the transfer was canceled'))
      signal.addEventListener('abort', reset, { once: true })
      using _timeout = addAbortListener(opening, reset)
      await bytes.write(frame(Buffer.from(id)))
      for await (const response of bytes) {
        if (Buffer.compare(response, ACCEPTED) !== 0) break
        return (async function* () {
          yield* bytes
          await bytes.close()
        })()
      }
      throw new KuboError(`the node ${sender} did not accept the transfer`)
    })
  }

  /**
   * Sends the bytes of a CAR on a transfer that the receiver has opened. Only the receiver can confirm that they are
   * stored.
   *
   * @throws Error if there is no such transfer, or it breaks
   */
  async send(
    receiver: string,
    id: string,
    car: AsyncIterable<readonly Uint8Array[]>,
    signal: AbortSignal
  ): Promise<void> {
    const stream = this.#waiting.get(`${receiver}/${id}`)
    if (stream === undefined) throw new KuboError(`the node ${receiver} has not opened the transfer`)
    this.#waiting.delete(`${receiver}/${id}`)
    using _cancel = addAbortListener(signal, () => stream.abort(new Error('the transfer was canceled')))
    try {
      for await (const pieces of car) await sendAndWait(stream, new Uint8ArrayList(...pieces), MAX_UNSENT)
      await stream.close({ signal })
    } catch (err) {
      // A normal close would look like the end of a complete CAR.
      stream.abort(toError(err))
      throw new KuboError(`the transfer to the node ${receiver} failed: ${messageOf(err)}`, { cause: err })
    }
  }

  #accept(stream: Stream, receiver: string): void {
    let key: string | undefined
    const isUnclaimed = (): boolean => key === undefined || this.#waiting.get(key) === stream
    const timer = setTimeout(
      () => isUnclaimed() && stream.abort(new Error('no blocks were supplied')),
      CLAIM_TIMEOUT
    ).unref()
    stream.addEventListener('close', () => {
      clearTimeout(timer)
      if (key !== undefined && isUnclaimed()) this.#waiting.delete(key)
    })
    const onMessage = (id: Uint8Array): void => {
      const name = `${receiver}/${Buffer.from(id).toString()}`
      if (key !== undefined || this.#waiting.has(name)) throw new Error('unexpected message')
      key = name
      this.#waiting.set(name, stream)
      stream.send(ACCEPTED)
    }
    readMessages(stream, { maxSize: MAX_ID_SIZE, onMessage })
  }
}
