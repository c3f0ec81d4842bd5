import { once } from 'node:events'
import { peerIdFromString } from '@libp2p/peer-id'
import { parseCid } from '@ipfs-cluster/api'
import { KuboError } from '../../errors.ts'
import { canonicalName } from '../../names/ipns.ts'
import { MAX_IPNS_RECORD } from '../../network/defaults.ts'
import type { IpnsRecords } from '../../network/ipns-records.ts'
import { BufferPool } from '../buffer-pool.ts'
import type { Command, RpcContext } from '../context.ts'
import { reportProgress, sendHeartbeats } from '../progress.ts'
import { importCars } from './dag.ts'
import type { Transfers } from '../../exchange/transfers.ts'

/** Maximum size of the list of accepted losses, in bytes. */
const MAX_LOSS_LIST = 32 << 20

/**
 * `cluster/members` (not in Kubo): registers IPFS nodes of the cluster. They count as members for 30 minutes. With
 * `trusted`, they are asked for blocks first, and are served first when capacity is scarce. With `remove`, they no
 * longer count as members.
 */
export const clusterMembers: Command = {
  args: { name: 'peerid', min: 1 },
  options: { trusted: 'bool', remove: 'bool' },
  async run({ node, args, options, reply }) {
    for (const id of args.map(canonicalId)) {
      if (options.bool('remove') === true) node.swarm?.removeMember(id)
      else node.swarm?.addMember(id, options.bool('trusted') === true)
    }
    await reply.end()
  }
}

/**
 * `cluster/missing` (not in Kubo): responds with the given CIDs whose blocks the node lacks or cannot read. It reads
 * only the blocks whose last read has failed.
 */
export const clusterMissing: Command = {
  args: { name: 'cid', min: 1 },
  async run({ node, args, reply }) {
    const Missing: string[] = []
    for (const text of args) if (!(await node.blocks.has(parseCid(text)))) Missing.push(text)
    await reply.once({ Missing })
  }
}

/**
 * `cluster/accepted-losses` (not in Kubo): replaces the blocks whose loss is accepted. The file lists one CID per line.
 */
export const clusterAcceptedLosses: Command = {
  file: 'list',
  async run({ node, files, reply }) {
    const pool = new BufferPool(MAX_LOSS_LIST, () => new KuboError('the list of accepted losses is too large'))
    for await (const { body } of files()) {
      const lines = Buffer.from((await pool.read(body)).bytes)
        .toString()
        .split('\n')
      await node.pins.acceptedLosses.replace(lines.filter(Boolean).map((line) => parseCid(line)))
    }
    await reply.end()
  }
}

/** `cluster/compare` (not in Kubo): responds with the result of `Pins.compare` for a root and its base. */
export const clusterCompare: Command = {
  args: { name: 'cid', min: 2, max: 2 },
  async run({ node, args: [root = '', base = ''], reply, signal }) {
    const state = { Progress: 0 }
    using _progress = reportProgress(reply, state)
    const onBlock = (): void => void state.Progress++
    const result = await node.pins.compare(parseCid(root), parseCid(base), { signal, onBlock })
    await reply.emit({ Added: result.addedBytes, Removed: result.removedBytes, Complete: result.isComplete })
  }
}

/** `cluster/network` (not in Kubo): responds with the `Problems` of the node by name. */
export const clusterNetwork: Command = {
  async run({ node, reply }) {
    const gcSuspended = node.repo.restored.isSet ? 'the index was rebuilt, so pins may be missing' : undefined
    const gcBlockedBy = (await node.collector.blockingPin())?.toString()
    const sites = await node.hosting.problems()
    await reply.once({ Problems: { ...node.networkProblems(), ...sites, gcSuspended, gcBlockedBy } })
  }
}

/**
 * `cluster/receive` (not in Kubo): stores the blocks of a transfer from another node. Responds with the `ID` of this
 * node once the transfer is open, and with `Stats` once the blocks are durable. They are then protected from garbage
 * collection until the client disconnects. An upload can pause for any time, so empty objects are sent as heartbeats.
 */
export const clusterReceive: Command = {
  args: { name: 'peerid', min: 2, max: 2 },
  options: { 'allow-big-block': 'bool' },
  async run(context) {
    const {
      node,
      args: [sender = '', id = ''],
      reply,
      signal
    } = context
    using lease = node.leases.acquire()
    const batches = await transfersOf(context).receive(canonicalId(sender), id, signal)
    await reply.emit({ ID: node.identity.peerId })
    using _heartbeats = sendHeartbeats(reply)
    const { count, bytes } = await importCars(context, [{ batches }], lease)
    await node.blocks.store.flush(lease.since)
    await reply.emit({ Stats: { BlockCount: count, BlockBytesCount: bytes } })
    if (!signal.aborted) await once(signal, 'abort')
  }
}

/** `cluster/send` (not in Kubo): passes a CAR on to the node that has opened a transfer. */
export const clusterSend: Command = {
  args: { name: 'peerid', min: 2, max: 2 },
  file: 'path',
  async run(context) {
    const {
      args: [receiver = '', id = ''],
      files,
      signal
    } = context
    async function* car(): AsyncGenerator<readonly Uint8Array[], void, undefined> {
      for await (const { batches } of files()) yield* batches
    }
    await transfersOf(context).send(canonicalId(receiver), id, car(), signal)
  }
}

/**
 * `cluster/ipns-get`, like Kubo's `routing/get`: responds with the best record of `/ipns/NAME` as `Extra`, in Base64.
 */
export const clusterIpnsGet: Command = {
  args: { name: 'key', min: 1, max: 1 },
  async run(context) {
    const record = await ipnsOf(context).get(nameOf(context), context.signal)
    await context.reply.once({ Extra: record && Buffer.from(record).toString('base64') })
  }
}

/** `cluster/ipns-put`, like Kubo's `routing/put`: sends a signed record of `/ipns/NAME` to the DHT and the routers. */
export const clusterIpnsPut: Command = {
  args: { name: 'key', min: 1, max: 1 },
  file: 'value-file',
  async run(context) {
    const pool = new BufferPool(MAX_IPNS_RECORD, () => new KuboError('the IPNS record is too large'))
    for await (const { body } of context.files())
      await ipnsOf(context).put(nameOf(context), (await pool.read(body)).bytes, context.signal)
  }
}

function ipnsOf({ node }: RpcContext): IpnsRecords {
  const ipns = node.swarm?.publicNetwork?.ipns
  if (ipns === undefined) throw new KuboError('the node is not on the public network')
  return ipns
}

function nameOf({ args: [key = ''] }: RpcContext): string {
  return canonicalName(key.replace(/^\/ipns\//, ''))
}

function transfersOf({ node }: RpcContext): Transfers {
  if (node.swarm === undefined) throw new KuboError('the node makes no connections')
  return node.swarm.transfers
}

function canonicalId(text: string): string {
  try {
    return peerIdFromString(text).toString()
  } catch (cause) {
    throw new KuboError(`invalid peer id ${JSON.stringify(text)}`, { cause, rpcCode: 1 })
  }
}
