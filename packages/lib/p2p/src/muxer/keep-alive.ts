import type { MessageStream } from '@libp2p/interface'
import { ping } from './yamux.ts'
import type { PingingMuxer } from './yamux.ts'

/** Checks since the last input at which a connection counts as dead. */
const DEAD_AFTER = 3

/**
 * Keep-alive with dead-peer detection: aborts a connection whose other side has hung or become unreachable. Yamux pings
 * too, but waits for the response forever, and so do all readers of that connection.
 *
 * Any input counts as a sign of life, since a response may queue behind megabytes on a slow link. A connection with
 * input is not pinged: the metrics of cluster peers arrive in every interval.
 *
 * @param interval - milliseconds between checks
 */
export function keepAlive(muxer: PingingMuxer, connection: MessageStream, interval: number): void {
  // A new muxer has just sent its first ping.
  let checksSinceInput = 1
  const check = (): void => {
    checksSinceInput++
    if (checksSinceInput >= DEAD_AFTER) {
      clearInterval(timer)
      connection.abort(new Error('the other peer does not respond'))
    } else if (checksSinceInput > 1) {
      ping(muxer)
    }
  }
  const timer = setInterval(check, interval).unref()
  connection.addEventListener('message', () => (checksSinceInput = 0))
  connection.addEventListener('close', () => clearInterval(timer), { once: true })
}
