import type { Server } from 'node:http'
import { join } from 'node:path'
import { shellWord } from '@ipfs-cluster/api'
import { clusterDenylistPath, denylistDirectories, DenylistFiles } from '@ipfs-cluster/denylist'
import { RepeatingTask } from '@ipfs-cluster/runtime'
import type { Reprovider } from './announce/reprovider.ts'
import type { BucketStorage } from './bucket/bucket-storage.ts'
import type { NodeComponents } from './components.ts'
import { Blocks } from './dag/blocks.ts'
import { DEFAULT_GC_WATERMARK, DEFAULT_ROUTERS, SEGMENT_SIZE } from './defaults.ts'
import { messageOf, StartError } from './errors.ts'
import type { Swarm } from './exchange/swarm.ts'
import { gatewayServer } from './gateway/server.ts'
import { Hosting } from './hosting/hosting.ts'
import { countTraffic } from './hosting/traffic.ts'
import { closeServer, listen, withPort } from './http/server.ts'
import type { GatewayStats, IpfsNode, IpfsNodeInit } from './interface.ts'
import { txtResolver } from './names/dnslink.ts'
import { Names } from './names/names.ts'
import type { NetworkProblems } from './network/status.ts'
import { readSwarmKey } from './network/swarm-key.ts'
import { BlockRepair } from './pins/block-repair.ts'
import { CodedBlocks } from './pins/coded-blocks.ts'
import { finishRestore } from './pins/finish-restore.ts'
import { GarbageCollector } from './pins/garbage-collector.ts'
import { Leases } from './pins/leases.ts'
import { PinLookup } from './pins/pin-lookup.ts'
import { Pins } from './pins/pins.ts'
import { WatermarkCollector } from './pins/watermark-collector.ts'
import { loadIdentity } from './repo/identity.ts'
import { REFUSAL } from './repo/refusal.ts'
import { Repo } from './repo/repo.ts'
import { objectSizes } from './repo/reset-index.ts'
import { rpcServer } from './rpc/server.ts'
import { storeCalls } from './store-calls.ts'
import { BlockStore } from './store/block-store.ts'
import { Scrubber } from './store/scrubber.ts'
import { Segments } from './store/segments.ts'

/** Milliseconds between two checks whether the pins are back after a restore. */
const RESTORE_INTERVAL = 5000

/** Functions that stop what was started, in the order of the start. */
type Cleanups = (() => Promise<void>)[]

export class Node implements IpfsNode {
  readonly gatewayStats: GatewayStats = { requests: {}, sentBytes: 0 }
  readonly storeCalls: IpfsNode['storeCalls']
  readonly #init: IpfsNodeInit
  readonly #components: NodeComponents
  readonly #cleanups: Cleanups
  #apiMultiaddr = ''
  #gatewayMultiaddr = ''

  private constructor(init: IpfsNodeInit, components: NodeComponents, cleanups: Cleanups) {
    this.#init = init
    this.#components = components
    this.#cleanups = cleanups
    this.storeCalls = storeCalls(components)
  }

  /** Starts a node. If that fails, stops what was started before. */
  static async start(init: IpfsNodeInit): Promise<Node> {
    const cleanups: Cleanups = []
    try {
      const node = new Node(init, await startComponents(init, cleanups), cleanups)
      await node.#listen()
      return node
    } catch (err) {
      await runAll(cleanups).catch(() => {})
      throw err
    }
  }

  get peerId(): string {
    return this.#components.identity.peerId
  }

  get apiMultiaddr(): string {
    return this.#apiMultiaddr
  }

  get gatewayMultiaddr(): string {
    return this.#gatewayMultiaddr
  }

  get swarmMultiaddrs(): string[] {
    return this.#components.swarm?.addresses() ?? []
  }

  async stop(): Promise<void> {
    await runAll(this.#cleanups)
  }

  async #listen(): Promise<void> {
    const { repo } = this.#components
    const { API, Gateway } = repo.config.Addresses
    this.#apiMultiaddr = await this.#serve(
      rpcServer(this.#components, this.#init.apiAuthSecret),
      this.#init.api ?? API,
      '--api'
    )
    const gateway = this.#init.gateway ?? Gateway
    if (gateway !== '') {
      const server = gatewayServer(this.#components, this.#components.hosting.gatewayInit)
      countTraffic(server, this.gatewayStats)
      this.#gatewayMultiaddr = await this.#serve(server, gateway, '--gateway')
    }
    await repo.announce({ api: this.#apiMultiaddr, ...(gateway === '' ? {} : { gateway: this.#gatewayMultiaddr }) })
  }

  async #serve(server: Server, address: string, flag: string): Promise<string> {
    this.#cleanups.push(() => closeServer(server))
    return withPort(address, await listen(server, address, flag))
  }
}

async function startComponents(init: IpfsNodeInit, cleanups: Cleanups): Promise<NodeComponents> {
  const log = init.log ?? (() => {})
  const repo = await Repo.open(init.repo, { profile: init.profile ?? 'loopback', owner: init.owner, log })
  cleanups.push(() => repo.close())
  const identity = loadIdentity(repo.config.Identity)
  const denylist = new DenylistFiles({
    directories: denylistDirectories(process.env, repo.path),
    independentFile: clusterDenylistPath(repo.path),
    onProblem: log
  })
  cleanups.push(() => denylist.stop())
  // The denylist must be loaded before the node listens on any port.
  await denylist.start()
  const bucket = await openBucket({ ...init, log }, repo, cleanups)
  const segments = new Segments({
    directory: repo.blocksPath,
    segmentSize: init.segmentSize ?? bucket?.segmentSize ?? SEGMENT_SIZE,
    reserve: init.diskReserve,
    limit: init.storageLimit,
    remote: bucket,
    checkDirectory: () => repo.checkBlocks()
  })
  const store = new BlockStore(repo.database, segments, init.gc?.gracePeriod)
  await store.open()
  cleanups.push(async () => {
    await bucket?.flush()
    await bucket?.stop()
    await store.close()
  })
  bucket?.start(store)
  const { swarm, problems } = await startSwarm({ ...init, log }, { repo, identity, store, denylist }, cleanups)
  const makeSpace = (bytes: number): Promise<boolean> => watermark.makeSpace(bytes)
  const blocks = new Blocks(
    { store, denylist, swarm, makeSpace, blockBroker: swarm?.exchange, fetchThroughPeer: init.fetchThroughPeer },
    init.gc?.watermark
  )
  const leases = new Leases()
  const reprovider = await startReprovider({ ...init, log }, { repo, blocks, swarm, denylist }, cleanups)
  const pins = new Pins({ database: repo.database, blocks, leases, reprovider })
  await pins.acceptedLosses.load()
  const repair = new BlockRepair({ blocks, pins, log })
  const scrubber = new Scrubber({ store, database: repo.database, log })
  const collector = new GarbageCollector({ blocks, pins, leases, checkPins: () => repo.restored.checkPins() })
  const watermark = new WatermarkCollector(
    { store, collector, pins, evictTrash: init.evictTrash, log },
    { watermark: init.gc?.watermark ?? DEFAULT_GC_WATERMARK, interval: init.gc?.interval }
  )
  cleanups.push(
    () => watermark.stop(),
    () => repair.stop(),
    () => scrubber.stop()
  )
  repair.start()
  // This node scrubs only local storage. The peer scrubs a bucket, at the interval that its operator has chosen.
  const isScrubbing = bucket === undefined
  if (isScrubbing) scrubber.start()
  watermark.start()
  watchRestore({ ...init, log }, { repo, store, pins, bucket }, cleanups)
  const provider = { id: identity.peerId, addresses: init.announce ?? [] }
  return {
    repo,
    identity,
    blocks,
    denylist,
    pins,
    pinLookup: new PinLookup({ pins, blocks }),
    leases,
    hosting: new Hosting(
      { blocks, pins, swarm, denylist, provider, log },
      init.gateway ?? repo.config.Addresses.Gateway,
      init.hosting
    ),
    collector,
    bucket,
    isScrubbing,
    cacheStat: () => ({ ...blocks.reads, evictions: watermark.evictions }),
    networkProblems: () => ({
      ...problems,
      ...swarm?.publicNetwork?.problems(),
      announcing: reprovider?.problem,
      scrub: scrubber.problem
    }),
    swarm,
    names: createNames(init, swarm)
  }
}

function createNames({ dns, staticNames, hosting }: IpfsNodeInit, swarm: Swarm | undefined): Names | undefined {
  const ownRecord = hosting?.catalog?.ipnsRecord?.bind(hosting.catalog)
  if (swarm?.publicNetwork === undefined) return (staticNames ?? ownRecord) && new Names({ ownRecord }, staticNames)
  return new Names(
    { ownRecord, resolveTxt: txtResolver(dns), getRecord: (key, options) => swarm.record(key, options) },
    staticNames
  )
}

type LoggingInit = IpfsNodeInit & Required<Pick<IpfsNodeInit, 'log'>>

function watchRestore(
  { settledPins, log }: LoggingInit,
  { bucket, ...components }: Pick<NodeComponents, 'repo' | 'pins' | 'bucket'> & { store: BlockStore },
  cleanups: Cleanups
): void {
  if (settledPins === undefined || !components.repo.restored.isSet) return
  const task = new RepeatingTask({
    name: 'restore',
    interval: RESTORE_INTERVAL,
    isScan: true,
    run: async (signal) => {
      if (bucket?.fault !== undefined) return
      await finishRestore({ ...components, settledPins, log }, { signal })
    },
    onError: (err) => log(`cannot check whether the pins are back: ${messageOf(err)}`)
  })
  cleanups.push(() => task.stop())
  task.start()
}

async function openBucket(
  { s3, storageLimit = 0, log }: LoggingInit,
  repo: Repo,
  cleanups: Cleanups
): Promise<BucketStorage | undefined> {
  if (s3 === undefined) {
    if ((await objectSizes(repo.objectsPath)).size === 0) return undefined
    throw new StartError(
      `${REFUSAL}the blocks of ${repo.path} are in a bucket, but none is configured. Restore ipfs_node.s3. ` +
        `To accept their loss, run: rm -r ${shellWord(repo.objectsPath)}`
    )
  }
  if (storageLimit === 0) throw new StartError('the capacity of the bucket is unknown. Set limits.storage')
  const { S3Bucket } = await import('./bucket/s3-bucket.ts')
  const { BucketStorage } = await import('./bucket/bucket-storage.ts')
  const storage = new BucketStorage(
    { bucket: new S3Bucket(s3, log), repo },
    { node: repo.storageId, cacheSize: s3.cacheSize, takeOver: s3.takeOver, log }
  )
  cleanups.push(() => storage.stop())
  await storage.open()
  return storage
}

async function startSwarm(
  init: LoggingInit,
  { repo, identity, store, denylist }: Pick<NodeComponents, 'repo' | 'identity' | 'denylist'> & { store: BlockStore },
  cleanups: Cleanups
): Promise<{ swarm?: Swarm; problems?: NetworkProblems }> {
  const { config, database } = repo
  const { log, profile = config.Profile } = init
  if (profile === 'offline') return {}
  let swarmKey: Uint8Array | undefined
  try {
    swarmKey = await readSwarmKey(join(repo.path, 'swarm.key'))
  } catch (err) {
    // Without the swarm key, the node could expose private content, so it makes no connections.
    log(`${messageOf(err)}. The node makes no connections until you fix the file and restart it`)
    return { problems: { swarmKey: messageOf(err) } }
  }
  if (swarmKey !== undefined) log('swarm.key found: the node connects only to nodes with the same key')
  const { Swarm } = await import('./exchange/swarm.ts')
  const swarm = await Swarm.start(
    {
      profile: swarmKey !== undefined && profile === 'online' ? 'private' : profile,
      swarmKey,
      refusedNodes: swarmKey === undefined && profile !== 'online' ? init.refusedNodes : undefined,
      listen: init.swarm ?? config.Addresses.Swarm,
      announce: init.announce ?? [],
      bootstrap: init.bootstrap ?? config.Bootstrap ?? [],
      routers: init.routers ?? DEFAULT_ROUTERS,
      uploadRate: init.uploadRate ?? 0,
      downloadRate: init.downloadRate ?? 0
    },
    { identity, store, database, denylist, coded: new CodedBlocks(database), rebuildBlock: init.rebuildBlock, log }
  )
  cleanups.push(() => swarm.stop())
  return { swarm }
}

async function startReprovider(
  { announceStrategy = 'auto', log }: LoggingInit,
  { repo: { database }, blocks, swarm, denylist }: Pick<NodeComponents, 'repo' | 'blocks' | 'swarm' | 'denylist'>,
  cleanups: Cleanups
): Promise<Reprovider | undefined> {
  const network = swarm?.publicNetwork
  if (network === undefined || announceStrategy === 'none') return undefined
  const { Reprovider } = await import('./announce/reprovider.ts')
  const canAnnounce = (): boolean => network.canAnnounce
  const reprovider = new Reprovider(
    { database, blocks, denylist, records: network.records, canAnnounce, log },
    announceStrategy
  )
  await reprovider.start()
  cleanups.push(() => reprovider.stop())
  return reprovider
}

/** Runs all cleanups in reverse order, even if some fail. */
async function runAll(cleanups: Cleanups): Promise<void> {
  const errors: unknown[] = []
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup().catch((err: unknown) => errors.push(err))
  if (errors.length > 0) throw new AggregateError(errors, 'the node did not stop cleanly')
}
