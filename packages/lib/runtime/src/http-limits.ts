/** Limits that all HTTP servers apply to the memory and the connections of their clients. */
import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import { isIPv4, isIPv6 } from 'node:net'
import type { Socket } from 'node:net'
import { Server as TlsServer } from 'node:tls'
import { getHeapStatistics } from 'node:v8'
import { readableSize } from '@ipfs-cluster/api'
import type { ClusterError } from '@ipfs-cluster/api'
import { Budget } from './concurrency/budget.ts'
import type { OpenAccount } from './concurrency/budget.ts'
import { yieldToConnections } from './concurrency/time-slice.ts'

const MIB = 2 ** 20

/** Open connections of a server. Each takes a file descriptor and about 10 KB. */
const CONNECTIONS = { perCaller: 4096, total: 8192 }

/** Bytes of a share of the heap limit of this process, rounded down to whole MiB. */
export function shareOfHeap(share: number): number {
  return Math.floor((share * getHeapStatistics().heap_size_limit) / MIB) * MIB
}

/** A budget in bytes. */
export function memoryBudget(total: number, perCaller: number = total): Budget {
  return new Budget({ perCaller, total, describe: (bytes) => `${readableSize(bytes)} of memory` })
}

/**
 * Opens an account that lasts until a response has ended.
 *
 * @param abort - ends the work of an evicted request. If its client is not reading, the connection is closed too
 */
export function responseAccount(
  budget: Budget,
  caller: string,
  response: ServerResponse,
  abort: (reason: ClusterError) => void
): OpenAccount {
  let drainedAt = performance.now()
  const account = budget.open(caller, {
    idleTime: () => (response.writableNeedDrain ? performance.now() - drainedAt : 0),
    onEvict(reason) {
      abort(reason)
      if (response.writableLength > 0) response.destroy()
    }
  })
  if (response.closed) account[Symbol.dispose]()
  response.on('drain', () => (drainedAt = performance.now())).once('close', () => account[Symbol.dispose]())
  return account
}

/** Bounds the connections of a server. The connections that have been idle for longest are closed first. */
export function limitConnections(server: Server, limits = CONNECTIONS): void {
  const budget = new Budget({ ...limits, describe: (count) => `${count} connections` })
  const states = new WeakMap<Socket, { requests: number; since: number }>()
  server.on('connection', yieldToConnections)
  server.on(server instanceof TlsServer ? 'secureConnection' : 'connection', (socket: Socket) => {
    const state = { requests: 0, since: performance.now() }
    const account = budget.open(networkOf(socket.remoteAddress) ?? '', {
      idleTime: () => (state.requests > 0 ? 0 : performance.now() - state.since),
      onEvict: () => socket.destroy()
    })
    states.set(socket, state)
    socket.once('close', () => account[Symbol.dispose]())
    try {
      account.charge(1)
    } catch {
      // The eviction has closed the socket.
    }
  })
  server.prependListener('request', ({ socket }: IncomingMessage, response: ServerResponse) => {
    const state = states.get(socket)
    if (state === undefined) return
    state.requests++
    response.once('close', () => Object.assign(state, { requests: state.requests - 1, since: performance.now() }))
  })
}

/**
 * Returns the network of a client: its IPv4 address, or its IPv6 /64 network, because one client gets all addresses of
 * a /64 for free. Returns undefined for anything but an IP address.
 */
export function networkOf(remoteAddress = ''): string | undefined {
  const address = remoteAddress.replace(/^::ffff:(?=.*\.)/, '')
  if (!isIPv6(address)) return isIPv4(address) ? address : undefined
  const [head = [], tail = []] = address.split('::').map((part) => part.split(':').filter(Boolean))
  const groups = [...head, ...Array.from({ length: 8 - head.length - tail.length }, () => '0'), ...tail]
  return `${groups.slice(0, 4).join(':')}::/64`
}
