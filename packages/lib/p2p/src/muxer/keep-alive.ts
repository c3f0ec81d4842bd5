import type { MessageStream, StreamMuxer } from '@libp2p/interface'

/** Checks since the last input at which a connection counts as dead. */
const DEAD_AFTER = 3

/** A muxer that can measure the round-trip time. */
export interface PingingMuxer extends StreamMuxer {
  ping(): Promise<number>
}

/**
 * Keep-alive with dead-peer detection: aborts a connection whose other side has hung or become unreachable. Yamux pings
 * too, but waits for the response forever, and so do all readers of that connection.
 *
 * Any input counts as a sign of life, since a response may queue behind megabytes on a slow link. A connection with
 * input is not pinged: the metrics of cluster peers arrive in every interval. The first ping is sent at once: yamux
 * measures the round-trip time by it, and does not enlarge its windows before.
 *
 * @param interval - milliseconds between checks
 */
export function keepAlive(muxer: PingingMuxer, connection: MessageStream, interval: number): void {
  const ping = (): void => {
    // The ping has no timeout, because yamux aborts the connection when the response to an abandoned ping arrives.
    muxer.ping().catch(() => {})
  }
  let checksSinceInput = 1
  const check = (): void => {
    checksSinceInput++
    if (checksSinceInput >= DEAD_AFTER) {
      clearInterval(timer)
      connection.abort(new Error('the other peer does not respond'))
    } else if (checksSinceInput > 1) {
      ping()
    }
  }
  const timer = setInterval(check, interval).unref()
  connection.addEventListener('message', () => (checksSinceInput = 0))
  connection.addEventListener('close', () => clearInterval(timer), { once: true })
  ping()
}
