import { once } from 'node:events'
import { createServer, connect } from 'node:net'
import { networkInterfaces } from 'node:os'
import type { Multiaddr } from '@ipfs-cluster/api'
import type { ServiceConfig } from '@ipfs-cluster/config'
import { describeHolder, portHolder } from '@ipfs-cluster/daemon'
import { messageOf } from '@ipfs-cluster/runtime'
import { bindOptions, tcpAddress } from '@ipfs-cluster/p2p/multiaddr'
import type { TcpAddress } from '@ipfs-cluster/p2p/multiaddr'
import { fail, ok } from './finding.ts'
import type { Finding, CheckContext } from './finding.ts'

/** Milliseconds after which a connection to this machine fails. */
const TIMEOUT = 3000

interface Listener extends TcpAddress {
  /** Name for messages, e.g. `the REST API`. */
  readonly name: string
  /** Configuration key of the address. */
  readonly setting: string
  readonly address: Multiaddr
}

/** Checks that the configured ports are free, or that a running peer listens on them. */
export async function checkPorts({ loaded: { config }, isRunning }: CheckContext): Promise<Finding[]> {
  return Promise.all(listenersOf(config).map(isRunning ? checkListening : checkFree))
}

async function checkFree(listener: Listener): Promise<Finding> {
  const { name, setting, address, port } = listener
  const server = createServer()
  try {
    server.listen({ ...(await bindOptions(listener)), exclusive: true })
    await once(server, 'listening')
    return ok('ports', `${name} can listen at ${address}`)
  } catch (err) {
    const holder = isInUse(err) ? portHolder(port) : undefined
    const reason = holder === undefined ? reasonOf(err) : `the port is in use by ${describeHolder(holder)}`
    return fail('ports', `${name} cannot listen at ${address}: ${reason}`, adviceFor(err, setting))
  } finally {
    server.close()
  }
}

async function checkListening({ name, setting, address, host, port }: Listener): Promise<Finding> {
  const socket = connect({ host: hostFromHere(host), port, timeout: TIMEOUT })
  try {
    socket.once('timeout', () => socket.destroy(new Error('connection timed out')))
    await once(socket, 'connect')
    return ok('ports', `${name} is listening at ${address}`)
  } catch (err) {
    const advice = `Check the peer's log. The peer may have been started with a different value for ${setting}.`
    return fail('ports', `${name} is not responding at ${address}: ${messageOf(err)}`, advice)
  } finally {
    socket.destroy()
  }
}

function listenersOf({ cluster, api, ipfsNode }: ServiceConfig): Listener[] {
  const node = ipfsNode?.enabled === true ? ipfsNode : undefined
  const swarm = node?.profile === 'offline' ? [] : node?.swarmMultiaddress
  return [
    ...at('the cluster peer', 'cluster.listen_multiaddress', cluster.listenMultiaddress),
    ...at('the REST API', 'api.restapi.http_listen_multiaddress', api.restapi?.httpListenMultiaddress),
    ...at('the Pinning Service API', 'api.pinsvcapi.http_listen_multiaddress', api.pinsvcapi?.httpListenMultiaddress),
    ...at('the IPFS proxy', 'api.ipfsproxy.listen_multiaddress', api.ipfsproxy?.listenMultiaddress),
    ...at('the API of the IPFS node', 'ipfs_node.api_multiaddress', node && [node.apiMultiaddress]),
    ...at('the gateway of the IPFS node', 'ipfs_node.gateway_multiaddress', node && [node.gatewayMultiaddress]),
    // The node also runs on machines without IPv6, so the address `::` is not checked.
    ...at('the IPFS node', 'ipfs_node.swarm_multiaddress', swarm).filter(({ host }) => host !== '::')
  ]
}

/** Listeners on fixed TCP ports. Port 0, Unix sockets and UDP are not checked. */
function at(name: string, setting: string, addresses: readonly Multiaddr[] = []): Listener[] {
  return addresses.flatMap((address) => {
    const tcp = tcpAddress(address)
    const isSkipped = tcp?.host === '::' && addresses.length > 1 && !hasIpv6()
    return tcp === undefined || tcp.port === 0 || isSkipped ? [] : [{ name, setting, address, ...tcp }]
  })
}

function hasIpv6(): boolean {
  return Object.values(networkInterfaces()).some((found = []) => found.some(({ family }) => family === 'IPv6'))
}

/** The loopback address for a listener on all interfaces; otherwise the host itself. */
export function hostFromHere(host: string): string {
  if (host === '0.0.0.0') return '127.0.0.1'
  return host === '::' ? '::1' : host
}

const REASONS: Readonly<Record<string, string>> = {
  EADDRINUSE: 'the port is in use by another program',
  EADDRNOTAVAIL: 'no network interface has this address',
  EACCES: 'permission denied'
}

function reasonOf(err: unknown): string {
  return REASONS[(err as NodeJS.ErrnoException).code ?? ''] ?? messageOf(err)
}

function isInUse(err: unknown): boolean {
  return (err as NodeJS.ErrnoException).code === 'EADDRINUSE'
}

function adviceFor(err: unknown, setting: string): string {
  return isInUse(err) ? `Stop that program, or change ${setting}.` : `Change ${setting}.`
}
