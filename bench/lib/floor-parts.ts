import type { Server } from 'node:http'
import type { AddressInfo } from 'node:net'

/** Options of an iterator over the pages of the pinset in the datastore of a peer. */
export const PAGES = { gt: '/ts/crdt/c/index/pages', lt: '/ts/crdt/c/index/pages~', highWaterMarkBytes: 256 * 1024 }

/** Listens on a free port, and prints it for `Floors`. */
export function listen(server: Server): void {
  server.listen(0, '127.0.0.1', () => {
    process.stdout.write(`listening at ${(server.address() as AddressInfo).port}\n`)
  })
}
