import { FifoSet } from '../fifo-set.ts'
import { limitedLogger } from './limited-logger.ts'
import type { Logger } from './logger.ts'

/** Warnings per minute. An attacker can use any number of identities. */
const PER_MINUTE = 10

/** Maximum number of reported peers to track. The oldest is evicted first, and may then be reported again. */
const MAX_PEERS = 10_000

/**
 * Returns a function that warns once for each peer that hits a limit or misbehaves. Repetitions are logged at debug
 * level.
 */
export function peerWarnings(log: Logger): (peer: string, message: string) => void {
  const limited = limitedLogger(log, PER_MINUTE, () => performance.now())
  const reported = new FifoSet<string>()
  return (peer, message) => {
    if (reported.has(peer)) return limited.debug(message)
    reported.push(peer)
    if (reported.size > MAX_PEERS) reported.shift()
    limited.warn(message)
  }
}
