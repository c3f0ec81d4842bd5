/**
 * Sweeps the table of calls to an IPFS node. Each command meets each fault, with Kubo and with the embedded node. Only the
 * setting in its row is short, so an operation ends only if it obeys that row. Each command that takes a CID also fails
 * for only one CID.
 */
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { randomUUID } from 'node:crypto'
import { emptyPin } from '@ipfs-cluster/api'
import { ipfsHttp, NodeWatch } from '@ipfs-cluster/core/ipfs'
import type { Block, IpfsConnector, IpfsHttpInit } from '@ipfs-cluster/core/ipfs'
import { rawBlock } from '@ipfs-cluster/dag'
import { ipfsNode } from '@ipfs-cluster/ipfs-node'
import { nullLogger } from '@ipfs-cluster/runtime'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { createIPNSRecord, marshalIPNSRecord } from 'ipns'
import { CID } from 'multiformats/cid'
import { CALL_LIMITS } from '../../packages/core/src/ipfs/rpc/calls.ts'
import type { NodeCommand, TimeoutSetting } from '../../packages/core/src/ipfs/rpc/calls.ts'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { FaultyRpc, RPC_FAULTS } from '../harness/faulty-rpc.ts'
import type { RpcFault } from '../harness/faulty-rpc.ts'
import { startKubo } from '../harness/ipfs.ts'
import { Namespace } from '../harness/namespace.ts'
import { until } from '../harness/until.ts'

const SHORT = 2000
const DAG_JSON = 0x0129
const HOUR = 3_600_000
const OPTIONS: Readonly<Record<TimeoutSetting, keyof IpfsHttpInit>> = {
  ipfs_request_timeout: 'ipfsRequestTimeout',
  pin_timeout: 'pinTimeout',
  unpin_timeout: 'unpinTimeout',
  repogc_timeout: 'repogcTimeout'
}
const LONG_TIMEOUTS = Object.fromEntries(Object.values(OPTIONS).map((option) => [option, HOUR]))

/** Two connected nodes of one kind. */
interface Nodes {
  readonly kind: 'Kubo' | 'embedded'
  /** URL of the RPC API of the node under test. */
  readonly url: string
  /** Connectors without a proxy. */
  readonly direct: IpfsConnector
  readonly other: IpfsConnector
}

interface Context extends Nodes {
  /** Connector behind the proxy. */
  readonly ipfs: Required<IpfsConnector>
  readonly proxy: FaultyRpc
  /** Pinned in the node. */
  readonly pinned: Block
  /** Stored in the node, without a pin. */
  readonly stored: Block
}

interface Case {
  /** An operation that calls the command. */
  run(context: Context): Promise<unknown>
  /** Set if the connector sends the command to only one kind of node. */
  readonly only?: Nodes['kind']
  /** True if the operation succeeds without the command. */
  readonly isOptional?: boolean
  /** True if no pin can change without the command. */
  readonly stopsPinning?: boolean
}

const newBlock = (): Block => rawBlock(Buffer.from(randomUUID()))

async function* blocksOf(...blocks: Block[]): AsyncGenerator<Block> {
  yield* blocks
}

/** The embedded node of this test refuses IPNS. That is a response too. */
function ignoreIsolation(error: unknown): void {
  if (!String(error).includes('not on the public network')) throw error
}

/** The repository of a node that refuses the call is found in another way. A node that hangs is queried again later. */
function ignoreTimeout(error: unknown): void {
  expect(error).toMatchObject({ code: 'ERR_IPFS_TIMEOUT' })
}

async function publish(ipfs: IpfsConnector): Promise<string> {
  const key = await generateKeyPair('Ed25519')
  const name = peerIdFromPrivateKey(key).toString()
  const record = await createIPNSRecord(key, `/ipfs/${newBlock().cid.toString()}`, 1n, HOUR)
  await ipfs.ipns!.put(name, marshalIPNSRecord(record), {}).catch(ignoreIsolation)
  return name
}

async function transfer(sender: IpfsConnector, receiver: IpfsConnector, from: string): Promise<void> {
  const id = randomUUID()
  const ended = new AbortController()
  try {
    for await (const { node, stored } of receiver.transfers!.receive({ node: from, id }, ended)) {
      if (stored !== undefined) return
      await sender.transfers!.send({ node, id }, blocksOf(newBlock()), {})
    }
  } finally {
    ended.abort()
  }
}

const getRecord: Case['run'] = async ({ ipfs, direct }) =>
  ipfs.ipns.get(await publish(direct), {}).catch(ignoreIsolation)

const endPeering: Case['run'] = async ({ ipfs, other }) => ipfs.peering.remove([(await other.id()).id], {})

const CASES: Readonly<Record<NodeCommand, Case>> = {
  id: { run: ({ ipfs }) => ipfs.id() },
  'pin/add': { stopsPinning: true, run: ({ ipfs, stored }) => ipfs.pin(emptyPin(stored.cid)) },
  'pin/update': {
    isOptional: true,
    async run({ ipfs, direct, pinned, stored }) {
      await ipfs.pin({ ...emptyPin(stored.cid), pinUpdate: pinned.cid })
      for (const { cid } of [pinned, stored]) expect(await direct.pinStatus({ cid, maxDepth: -1 })).toBe('recursive')
    }
  },
  'pin/rm': { stopsPinning: true, run: ({ ipfs, pinned }) => ipfs.unpin(pinned.cid) },
  'pin/ls': { stopsPinning: true, run: ({ ipfs }) => Array.fromAsync(ipfs.pins(['recursive'])) },
  'repo/gc': { run: ({ ipfs }) => Array.fromAsync(ipfs.repoGc()) },
  'repo/stat': { run: ({ ipfs }) => ipfs.repoStat() },
  'bitswap/stat': {
    isOptional: true,
    async run({ ipfs, direct, proxy }) {
      // The connector checks the wantlist only while a read is slow.
      proxy.called.delete('bitswap/stat')
      const block = newBlock()
      const stored = until(async () => proxy.called.has('bitswap/stat')).then(() => direct.putBlocks([block]))
      // A read can time out before its check, if an earlier check still hangs.
      await Promise.all([stored, until(() => ipfs.getBlock(block.cid).then(Boolean, () => false))])
    }
  },
  'block/get': { run: ({ ipfs, pinned }) => ipfs.getBlock(pinned.cid) },
  'block/put': {
    run({ ipfs, proxy, stored }) {
      proxy.faults.set('dag/import', 'absent')
      return ipfs.putBlocks([stored])
    }
  },
  'block/rm': { run: ({ ipfs, stored }) => ipfs.removeBlocks([stored.cid]) },
  'block/stat': { run: ({ ipfs, pinned }) => ipfs.dagSize(pinned.cid) },
  config: { only: 'Kubo', run: endPeering },
  'dag/export': { run: ({ ipfs, pinned }) => Array.fromAsync(ipfs.exportDag(pinned.cid)) },
  'dag/import': { run: ({ ipfs, stored }) => ipfs.putBlocks([{ ...stored, pin: true }]) },
  'dag/stat': { run: ({ ipfs, pinned }) => ipfs.dagSize(pinned.cid) },
  'diag/sys': { only: 'Kubo', isOptional: true, run: ({ ipfs }) => ipfs.durability().catch(ignoreTimeout) },
  'files/stat': {
    only: 'Kubo',
    isOptional: true,
    async run({ ipfs, proxy, pinned }) {
      // The block seems damaged until the connector has tried to evict it from the cache of the node.
      proxy.called.delete('files/stat')
      proxy.faults.set('block/get', 'fail')
      const evicted = until(async () => proxy.called.has('files/stat')).then(() => proxy.faults.delete('block/get'))
      await Promise.all([ipfs.replaceBlocks([pinned]), evicted])
    }
  },
  refs: { run: ({ ipfs, pinned }) => Array.fromAsync(ipfs.stored.refs(pinned.cid, {})) },
  resolve: {
    async run({ ipfs, direct, stored }) {
      const { cid, data } = linkTo(stored)
      await direct.putBlocks([{ cid, data }])
      await ipfs.resolve(`/ipfs/${cid.toString()}/link`)
    }
  },
  'routing/get': { only: 'Kubo', run: getRecord },
  'routing/put': { only: 'Kubo', run: ({ ipfs }) => publish(ipfs) },
  'swarm/addrs/listen': { only: 'Kubo', run: ({ ipfs }) => ipfs.hasSwarmKey() },
  'swarm/connect': { run: async ({ ipfs, other }) => ipfs.swarmConnect((await other.id()).addresses ?? []) },
  'swarm/disconnect': {
    only: 'Kubo',
    async run({ ipfs, direct, proxy }) {
      // The connector disconnects only while the node wants a block.
      const wanted = new AbortController()
      void direct.getBlock(newBlock().cid, { signal: wanted.signal }).catch(() => {})
      proxy.called.delete('swarm/disconnect')
      const node = peerIdFromPrivateKey(await generateKeyPair('Ed25519')).toString()
      try {
        while (!proxy.called.has('swarm/disconnect')) await ipfs.peering.add([node], {})
      } finally {
        wanted.abort()
      }
    }
  },
  'swarm/peering/add': { only: 'Kubo', run: async ({ ipfs, other }) => ipfs.peering.add([(await other.id()).id], {}) },
  'swarm/peering/ls': { only: 'Kubo', run: ({ ipfs }) => ipfs.peering.list({}) },
  'swarm/peering/rm': { only: 'Kubo', run: endPeering },
  'swarm/peers': { run: ({ ipfs }) => ipfs.swarmPeers() },
  'cluster/accepted-losses': { only: 'embedded', run: ({ ipfs }) => ipfs.setAcceptedLosses([]) },
  'cluster/compare': { only: 'embedded', run: ({ ipfs, pinned }) => ipfs.stored.compare({ root: pinned.cid }, {}) },
  'cluster/ipns-get': { only: 'embedded', run: getRecord },
  'cluster/ipns-put': { only: 'embedded', run: ({ ipfs }) => publish(ipfs) },
  'cluster/members': { only: 'embedded', run: async ({ ipfs, other }) => ipfs.addMembers([(await other.id()).id]) },
  'cluster/missing': { only: 'embedded', run: ({ ipfs, pinned }) => ipfs.stored.has([pinned.cid], {}) },
  'cluster/network': { only: 'embedded', run: ({ ipfs }) => ipfs.networkProblems() },
  'cluster/receive': { only: 'embedded', run: async ({ ipfs, other }) => transfer(other, ipfs, (await other.id()).id) },
  'cluster/send': {
    only: 'embedded',
    run: async ({ ipfs, direct, other }) => transfer(ipfs, other, (await direct.id()).id)
  }
}

/** Returns a DAG-JSON block with one link. */
function linkTo({ cid }: Block): Block {
  const { cid: raw, data } = rawBlock(Buffer.from(JSON.stringify({ link: { '/': cid.toString() } })))
  return { cid: CID.createV1(DAG_JSON, raw.multihash), data }
}

async function withNewBlocks(context: Omit<Context, 'pinned' | 'stored'>): Promise<Context> {
  const pinned = newBlock()
  const stored = newBlock()
  await context.direct.putBlocks([{ ...pinned, pin: true }, stored])
  return { ...context, pinned, stored }
}

/** Creates a watched connector behind a proxy. */
async function watched(
  stack: AsyncDisposableStack,
  nodes: Nodes,
  timeouts: IpfsHttpInit
): Promise<{ watch: NodeWatch; proxy: FaultyRpc; context: Omit<Context, 'pinned' | 'stored'> }> {
  const proxy = stack.use(await FaultyRpc.start(nodes.url))
  const connector = ipfsHttp({ nodeMultiaddress: proxy.multiaddress, ...timeouts })({})
  stack.defer(async () => connector.stop?.())
  const watch = new NodeWatch(
    { log: nullLogger.forComponent('ipfshttp'), ipfs: connector, isFull: () => false, onChange: () => {} },
    { isEmbedded: nodes.kind === 'embedded', times: { interval: 300, retry: 100, timeout: 2 * SHORT } }
  )
  stack.defer(() => watch.stop())
  return { watch, proxy, context: { ...nodes, proxy, ipfs: watch.ipfs as Required<IpfsConnector> } }
}

async function meetFault(nodes: Nodes, command: NodeCommand, fault: RpcFault): Promise<void> {
  const { run, isOptional = false, stopsPinning = false } = CASES[command]
  await using stack = new AsyncDisposableStack()
  const timeouts = { ...LONG_TIMEOUTS, [OPTIONS[CALL_LIMITS[command].setting]]: SHORT }
  const { watch, proxy, context } = await watched(stack, nodes, timeouts)

  proxy.faults.set(command, fault)
  const operation = run(await withNewBlocks(context))
  watch.start()
  if (isOptional) await operation
  else await expect(operation).rejects.toMatchObject({ code: fault === 'fail' ? 'ERR_IPFS' : 'ERR_IPFS_TIMEOUT' })
  expect(proxy.hit).toContain(command)
  if (stopsPinning) await until(async () => watch.state.pinning === 'failing')
  else expect(watch.state.pinning).toBe('ok')

  proxy.faults.delete(command)
  await until(async () => watch.state.pinning === 'ok')
  await run(await withNewBlocks(context))
  expect(Object.keys(CALL_LIMITS)).toEqual(expect.arrayContaining([...proxy.called]))
}

/** Commands that name no content of a pin. A new command is swept with a refused CID unless it matches. */
const WITHOUT_CID =
  /^(id|config|diag\/sys|files\/stat|(repo|bitswap|routing|swarm)\/.*|cluster\/(accepted-losses|ipns-.*|members|network|receive|send))$/

/** Fails a command for the blocks in the middle of a batch, and checks that nothing else notices. */
async function meetRefusal(nodes: Nodes, command: NodeCommand): Promise<void> {
  const { run } = CASES[command]
  await using stack = new AsyncDisposableStack()
  const { watch, proxy, context } = await watched(stack, nodes, LONG_TIMEOUTS)
  const { ipfs } = context
  const batch = await Promise.all(Array.from({ length: 7 }, () => withNewBlocks(context)))
  const bad = batch[3]!
  const others = batch.filter((each) => each !== bad)
  const refused = [bad.pinned, bad.stored, linkTo(bad.stored)]
  proxy.refused.set(
    command,
    refused.flatMap(({ cid, data }) => [cid.toString().slice(8), Buffer.from(data)])
  )
  // A probe that came first would settle on the other command.
  if (command === 'block/put') proxy.faults.set('dag/import', 'absent')
  watch.start()

  const cids = batch.flatMap(({ pinned, stored }) => [pinned.cid, stored.cid])
  const pins = new Set(batch.map(({ pinned }) => pinned.cid.toString()))
  expect(await ipfs.findPins('recursive', cids.map(String))).toEqual(pins)
  const isOther = (_: boolean, i: number): boolean => batch[Math.floor(i / 2)] !== bad
  for (const query of ['has', 'hasDags'] as const)
    expect((await ipfs.stored[query](cids, {})).filter(isOther)).toEqual(Array(2 * others.length).fill(true))

  // The operation of the refused CID may fail, but it has to end.
  await run(bad).catch(() => {})
  if (command === 'pin/ls') await ipfs.pinStatus(emptyPin(bad.pinned.cid))
  expect(proxy.hit).toContain(command)
  for (const each of others) await run(each)
  // The failure has made the node suspect, so it gets a thorough probe.
  proxy.called.delete('pin/rm')
  await until(async () => proxy.called.has('pin/rm'))
  expect(watch.state.pinning).toBe('ok')
}

it('has a case for each call', () => {
  expect(Object.keys(CASES)).toEqual(Object.keys(CALL_LIMITS))
})

needs('kubo', 'namespaces').describe('a call that hangs, fails or stalls', () => {
  const resources = new AsyncDisposableStack()
  let all: Nodes[]

  async function pairOf(kind: Nodes['kind'], start: (directory: string) => Promise<string>): Promise<Nodes> {
    const [url = '', otherUrl = ''] = await Promise.all(
      [0, 1].map(() => start(resources.use(temporaryDirectory()).path))
    )
    const [direct, other] = [url, otherUrl].map((each) => {
      const connector = ipfsHttp({ nodeMultiaddress: `/ip4/127.0.0.1/tcp/${new URL(each).port}` })({})
      return resources.adopt(connector, async () => connector.stop?.())
    }) as [IpfsConnector, IpfsConnector]
    await direct.swarmConnect((await other.id()).addresses ?? [])
    await direct.addMembers?.([(await other.id()).id], { isTrusted: true })
    await other.addMembers?.([(await direct.id()).id], { isTrusted: true })
    return { kind, url, direct, other }
  }

  beforeAll(async () => {
    const namespace = resources.use(await Namespace.open())
    const loopback = '/ip4/127.0.0.1/tcp/0'
    all = await Promise.all([
      pairOf('Kubo', async (directory) => {
        const kubo = await startKubo(pathOf('kubo'), directory, namespace)
        resources.defer(() => kubo.stop())
        return kubo.rpc
      }),
      pairOf('embedded', async (repo) => {
        const node = await ipfsNode({ repo, profile: 'loopback', api: loopback, gateway: '', swarm: [loopback] })
        resources.defer(() => node.stop())
        return `http://127.0.0.1:${node.apiMultiaddr.split('/').at(-1)}`
      })
    ])
  })
  afterAll(() => resources.disposeAsync())

  it.each(Object.keys(CALL_LIMITS) as NodeCommand[])('%s ends, is reported, and recovers', async (command) => {
    const { only } = CASES[command]
    const runs = all
      .filter(({ kind }) => kind === (only ?? kind))
      .flatMap((nodes) => RPC_FAULTS.map((fault) => ({ nodes, fault })))
    const failures = await Promise.all(
      runs.map(({ nodes, fault }) =>
        meetFault(nodes, command, fault).then(
          () => [],
          (error: unknown) => [`${nodes.kind}, ${fault}: ${String(error)}`]
        )
      )
    )
    expect(failures.flat()).toEqual([])
  })

  const withCid = (Object.keys(CALL_LIMITS) as NodeCommand[]).filter((command) => !WITHOUT_CID.test(command))
  it.each(withCid)('%s fails for one CID of a batch, and for no other', async (command) => {
    const { only } = CASES[command]
    for (const nodes of all.filter(({ kind }) => kind === (only ?? kind))) await meetRefusal(nodes, command)
  })
})
