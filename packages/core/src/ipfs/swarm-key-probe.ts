/**
 * Detects the `swarm.key` of Kubo, which its RPC API does not report. A file in its repository would prove nothing,
 * because Kubo reads it only when it starts. The handshake of the running node does: a private network encrypts even the
 * first bytes of a connection (https://github.com/libp2p/specs/blob/master/pnet/Private-Networks-PSK-V1.md).
 *
 * The result shows that the node has some key, and so publishes nothing. `Recipients` needs to know more: that it has
 * the key of this peer.
 */
import { isAscii } from 'node:buffer'
import { addAbortSignal } from 'node:stream'
import { isLoopback, multiaddrValue, parseMultiaddr } from '@ipfs-cluster/api'
import type { Multiaddr } from '@ipfs-cluster/api'
import { withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { dial } from '@ipfs-cluster/runtime/dial'
import type { Endpoint } from './endpoint.ts'

/** The first message of both sides of a libp2p connection. */
const GREETING = Buffer.from('\x13/multistream/1.0.0\n')

/** Bytes of the nonce that precedes the encrypted greeting. */
const NONCE_SIZE = 24

/** Milliseconds for the handshake. */
const TIMEOUT = 3000

/**
 * @param listeners - the addresses on which the node listens
 * @param api - the RPC API of the node, whose host also has its swarm port
 * @returns false unless the node has proven that it has a swarm key
 */
export async function probeSwarmKey(
  listeners: readonly Multiaddr[],
  api: Endpoint,
  { signal }: AbortOptions
): Promise<boolean> {
  const addresses = listeners.map(parseMultiaddr)
  // No transport over UDP supports a swarm key.
  if (addresses.some((parts) => multiaddrValue(parts, 'udp') !== undefined)) return false
  const tcp = addresses.filter((parts) => parts.length === 2 && parts[1]?.protocol === 'tcp')
  const [ip, port] = tcp.find(([first]) => first?.protocol === 'ip4') ?? tcp[0] ?? []
  if (ip === undefined || port === undefined) return false
  const apiHost = api.socketPath === undefined ? new URL(api.origin).hostname.replace(/^\[|\]$/g, '') : 'localhost'
  const host = ['0.0.0.0', '::'].includes(ip.value) ? apiHost : ip.value
  // The loopback address of another machine would lead to a node on this one.
  if (isLoopback(host) && !isLoopback(apiHost)) return false
  const greet = (end: AbortSignal): Promise<boolean> => hasEncryptedGreeting(host, Number(port.value), end)
  return withDeadline(TIMEOUT, signal, greet).catch(() => false)
}

async function hasEncryptedGreeting(host: string, port: number, signal: AbortSignal): Promise<boolean> {
  const socket = addAbortSignal(signal, await dial({ host, port }, signal))
  // A public node that shares its port between transports waits for the first bytes.
  socket.write(GREETING)
  let reply = Buffer.of()
  // Leaving the loop closes the socket.
  for await (const chunk of socket as AsyncIterable<Buffer>) {
    reply = Buffer.concat([reply, chunk])
    if (reply.length >= GREETING.length && isAscii(reply)) return false
    if (reply.length >= NONCE_SIZE + GREETING.length) return reply.length === NONCE_SIZE + GREETING.length
  }
  return false
}
