import { arch, platform } from 'node:os'
import { peerIdFromString } from '@libp2p/peer-id'
import { AGENT_VERSION, KUBO_VERSION, REPO_VERSION } from '../../defaults.ts'
import { KuboError } from '../../errors.ts'
import type { Swarm } from '../../exchange/swarm.ts'
import { cidEncoder } from '../context.ts'
import type { Command, RpcContext } from '../context.ts'
import { unsupported, USE_SERVICE_JSON } from '../unsupported.ts'

const NOT_ONLINE =
  'this command must be run in online mode, but the embedded IPFS node makes no connections. Check ipfs_node.profile in service.json'
/** `Identify` of a peer in `swarm/peers` without the option `identify`. */
const NO_IDENTITY = { ID: '', PublicKey: '', Addresses: null, AgentVersion: '', Protocols: null }
const INBOUND = 1
const OUTBOUND = 2
const GO_ARCH: Record<string, string> = { x64: 'amd64', ia32: '386' }

/** `id`: describes this node or another one. */
export const id: Command = {
  args: { name: 'peerid', min: 0, max: 1 },
  options: { format: 'string', f: '=format', 'peerid-base': 'string' },
  async run(context) {
    const {
      node: { identity, swarm, isScrubbing },
      args: [peer = identity.peerId],
      options,
      signal,
      reply
    } = context
    const ID = encodePeerId(peer, options.string('peerid-base'))
    if (encodePeerId(peer) !== identity.peerId) {
      await reply.once({ ...(await identityOf(online(context), peer, signal)), ID })
      return
    }
    await reply.once({
      ID,
      PublicKey: identity.publicKey,
      Addresses: swarm?.addresses() ?? null,
      AgentVersion: AGENT_VERSION,
      Protocols: swarm?.protocols() ?? null,
      ClusterFeatures: isScrubbing ? ['commands', 'scrub'] : ['commands']
    })
  }
}

/** `version` */
export const version: Command = {
  async run({ reply }) {
    await reply.once({
      Version: KUBO_VERSION,
      Commit: '',
      Repo: REPO_VERSION,
      System: `${GO_ARCH[arch()] ?? arch()}/${platform()}`,
      Golang: `node${process.version}`
    })
  }
}

/** `swarm/peers` */
export const swarmPeers: Command = {
  options: { verbose: 'bool', v: '=verbose', streams: 'bool', latency: 'bool', direction: 'bool', identify: 'bool' },
  async run(context) {
    const { options, reply, signal } = context
    const swarm = online(context)
    const verbose = options.bool('verbose') === true
    const wants = (name: string): boolean => verbose || options.bool(name) === true
    const peers = await Promise.all(
      swarm.connections().map(async ({ remoteAddr, remotePeer, direction, streams, rtt }) => ({
        Addr: remoteAddr.decapsulate(`/p2p/${remotePeer.toString()}`).toString(),
        Peer: remotePeer.toString(),
        ...(wants('latency') ? { Latency: rtt === undefined ? 'n/a' : `${rtt}ms` } : {}),
        ...(wants('direction') ? { Direction: direction === 'inbound' ? INBOUND : OUTBOUND } : {}),
        ...(wants('streams') && streams.length > 0
          ? { Streams: streams.map(({ protocol }) => ({ Protocol: protocol })) }
          : {}),
        Identify: wants('identify') ? await identityOf(swarm, remotePeer.toString(), signal) : NO_IDENTITY
      }))
    )
    await reply.once({ Peers: peers.length > 0 ? peers.sort((a, b) => (a.Addr < b.Addr ? -1 : 1)) : null })
  }
}

/** `swarm/connect` */
export const swarmConnect: Command = {
  args: { name: 'address', min: 1 },
  async run(context) {
    const swarm = online(context)
    const lines: string[] = []
    for (const address of context.args) lines.push(`connect ${await swarm.connect(address, context.signal)} success`)
    await context.reply.once({ Strings: lines })
  }
}

/** `swarm/disconnect` */
export const swarmDisconnect: Command = {
  args: { name: 'address', min: 1 },
  async run(context) {
    const swarm = online(context)
    const lines: string[] = []
    for (const address of context.args) {
      const { id: peer, wasConnected } = await swarm.disconnect(address)
      lines.push(`disconnect ${peer} ${wasConnected ? 'success' : 'failure: not connected'}`)
    }
    await context.reply.once({ Strings: lines })
  }
}

/** `swarm/addrs` */
export const swarmAddrs: Command = {
  async run(context) {
    await context.reply.once({ Addrs: Object.fromEntries(await online(context).knownAddresses()) })
  }
}

/** `swarm/addrs/local` */
export const swarmAddrsLocal: Command = {
  options: { id: 'bool' },
  async run(context) {
    const addresses = online(context).addresses()
    const withId = context.options.bool('id') === true
    await context.reply.once({
      Strings: withId ? addresses : addresses.map(withoutId)
    })
  }
}

/** `config`: reads a value of {@link configOf}. */
export const config: Command = {
  args: { name: 'key', min: 1, max: 2 },
  async run({ node, args: [key = '', value], reply }) {
    if (value !== undefined) throw unsupported('changes through "config"', USE_SERVICE_JSON)
    if (/^identity(\.privkey)?$/i.test(key)) throw new KuboError('cannot show or change private key through API')
    let found: unknown = configOf(node)
    for (const name of key.split('.')) {
      if (typeof found !== 'object' || found === null || !Object.hasOwn(found, name)) {
        throw new KuboError(
          `failed to get config value: ${key} not found in the embedded IPFS node: ${USE_SERVICE_JSON}`
        )
      }
      found = Reflect.get(found, name)
    }
    await reply.once({ Key: key, Value: found })
  }
}

/** `config/show` */
export const configShow: Command = {
  async run({ node, reply }) {
    await reply.once(configOf(node))
  }
}

/** `bitswap/stat`. The counters include the blocks of all exchange protocols. */
export const bitswapStat: Command = {
  async run(context) {
    const swarm = online(context)
    const stat = swarm.exchange.stat()
    await context.reply.once({
      Wantlist: stat.wantlist.map((cid) => ({ '/': cid.toString() })),
      Peers: [...new Set(swarm.connections().map(({ remotePeer }) => remotePeer.toString()))],
      BlocksReceived: stat.received.blocks,
      DataReceived: stat.received.bytes,
      DupBlksReceived: stat.unwanted.blocks,
      DupDataReceived: stat.unwanted.bytes,
      MessagesReceived: stat.messages,
      BlocksSent: stat.sent.blocks,
      DataSent: stat.sent.bytes
    })
  }
}

/**
 * The keys of Kubo's configuration with which clients find a node. The values are the ones in use, which may differ
 * from the config file.
 */
function configOf({ identity, repo, swarm }: RpcContext['node']): object {
  const { api, gateway = '' } = repo.addresses
  return {
    Identity: { PeerID: identity.peerId },
    Addresses: { API: api, Gateway: gateway, Swarm: swarm?.addresses().map(withoutId) ?? [] }
  }
}

function withoutId(address: string): string {
  return address.replace(/\/p2p\/[^/]+$/, '')
}

/**
 * @param base - `b58mh` for the usual form, or the name of a multibase for a CID.
 * @throws KuboError if the peer ID or the base is invalid
 */
function encodePeerId(text: string, base = 'b58mh'): string {
  let peer
  try {
    peer = peerIdFromString(text)
  } catch (cause) {
    throw new KuboError('invalid peer id', { cause })
  }
  if (base === 'b58mh' || base === 'v0') return peer.toString()
  return cidEncoder({ string: () => base, bool: () => true })(peer.toCID())
}

/** Details of a peer in the format of `id`. */
async function identityOf(swarm: Swarm, peer: string, signal: AbortSignal): Promise<Record<string, unknown>> {
  const { addresses, protocols, agentVersion, publicKey } = await swarm.details(peer, signal)
  return { ID: peer, PublicKey: publicKey, Addresses: addresses, AgentVersion: agentVersion, Protocols: protocols }
}

/** @throws KuboError if the node is offline */
export function online({ node }: RpcContext): Swarm {
  if (node.swarm === undefined) throw new KuboError(NOT_ONLINE)
  return node.swarm
}
