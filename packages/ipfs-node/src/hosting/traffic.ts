import type { Server } from 'node:http'
import type { Socket } from 'node:net'
import type { GatewayStats } from './interface.ts'

/** The status that nginx logs for a client that disconnects before the response. */
const CLIENT_CLOSED = 499

/** Adds the requests of a server to `stats`. */
export function countTraffic(server: Server, stats: GatewayStats): void {
  const counted = new WeakMap<Socket, number>()
  server.prependListener('request', ({ socket }, response) => {
    response.once('close', () => {
      const status = response.headersSent ? response.statusCode : CLIENT_CLOSED
      const { bytesWritten } = socket
      stats.requests[status] = (stats.requests[status] ?? 0) + 1
      stats.sentBytes += Math.max(0, bytesWritten - (counted.get(socket) ?? 0))
      counted.set(socket, bytesWritten)
    })
  })
}
