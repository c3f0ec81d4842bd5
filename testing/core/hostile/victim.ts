import { join } from 'node:path'
import { defaultPinOptions } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { createIdentity, defaultServiceConfig } from '@ipfs-cluster/config'
import type { Identity } from '@ipfs-cluster/config'
import { createPeer, peerInitFromConfig } from '../../../packages/core/src/peer/index.ts'
import type { Peer } from '../../../packages/core/src/peer/index.ts'
import { memoryLogger } from '../../memory-logger.ts'
import { FakeIpfsNode } from '../peer/fakes.ts'
import { removeDirectory, temporaryDirectory } from '../../temp-directory.ts'
import { until } from '../../until.ts'
import { collect, testCid } from '../tracker/fakes.ts'
import type { Target } from './port.ts'

const SECRET = new Uint8Array(32).fill(9)
/** Any other name would become part of the protocol names, so that the attacks would miss. */
const CLUSTER_NAME = 'ipfs-cluster'

/** Pins that must survive every attack. */
const PINS = 20

/** Maximum number of log lines per attack. */
const MAX_LINES = 120

/** A complete peer in this process, with its log. */
export interface RealPeer {
  peer: Peer
  lines: string[]
  id: PeerId
  stop(): Promise<void>
}

async function realPeer(identity: Identity, trustedPeers: '*' | PeerId[], bootstrap: string[] = []): Promise<RealPeer> {
  const directory = await temporaryDirectory()
  const ipfs = new FakeIpfsNode()
  ipfs.up()
  const config = defaultServiceConfig({ consensus: 'crdt', datastore: 'leveldb' })
  Object.assign(config.cluster, {
    secret: SECRET,
    listenMultiaddress: ['/ip4/127.0.0.1/tcp/0'],
    mdnsInterval: 0,
    pubsub: { ...config.cluster.pubsub, heartbeatInterval: 200 }
  })
  Object.assign(config.consensus.crdt ?? {}, { trustedPeers, clusterName: CLUSTER_NAME })
  const init = peerInitFromConfig(config, { identity, location: join(directory, 'leveldb'), directory, bootstrap })
  const { logger, lines } = memoryLogger()
  const peer = createPeer({ ...init, logger, overrides: { ipfs: () => ipfs } })
  await peer.start()
  await peer.cluster.ready()
  const stop = async (): Promise<void> => {
    await peer.stop()
    await removeDirectory(directory)
  }
  return { peer, lines, id: identity.id, stop }
}

/** A peer under attack, and an honest peer that must not be affected. */
export class Victim {
  readonly target: Target
  readonly victim: RealPeer
  readonly honest: RealPeer
  readonly #unhandled: unknown[] = []
  readonly #keep = (reason: unknown): void => void this.#unhandled.push(reason)
  readonly #isTrusting: boolean
  #pins = 0
  #before: string[] = []
  #slowestChange = 0
  #lines = 0

  private constructor(victim: RealPeer, honest: RealPeer, address: string, isTrusting: boolean) {
    this.victim = victim
    this.honest = honest
    this.#isTrusting = isTrusting
    this.target = { address, secret: SECRET, clusterName: CLUSTER_NAME, mayBan: !isTrusting }
    process.on('unhandledRejection', this.#keep)
  }

  /** @param trusts - whether the victim trusts all peers or only the honest one */
  static async start(trusts: 'everybody' | 'honest'): Promise<Victim> {
    const mine = await createIdentity()
    const other = await createIdentity()
    const victim = await realPeer(mine, trusts === 'everybody' ? '*' : [other.id])
    const { addresses } = await victim.peer.cluster.local.id()
    const address = addresses?.[0] ?? ''
    const honest = await realPeer(other, [mine.id], [address])
    const both = new Victim(victim, honest, address, trusts === 'everybody')
    await until('the peers are connected', async () => (await collect(victim.peer.cluster.local.peers())).length === 2)
    for (let i = 0; i < PINS; i++) await honest.peer.cluster.pin(testCid(i), defaultPinOptions())
    await until('the pins arrive', async () => (await both.pins()).length === PINS)
    await both.expectServed()
    await both.takeSnapshot()
    return both
  }

  /** Longest time in milliseconds until a change of the honest peer arrived. */
  get slowestChange(): number {
    return this.#slowestChange
  }

  /** Records the pinset and log size for {@link expectUnharmed}. */
  async takeSnapshot(): Promise<void> {
    this.#lines = this.victim.lines.length
    this.#before = await this.pins()
  }

  async pins(): Promise<string[]> {
    const pins = await collect(this.victim.peer.cluster.state.list())
    return pins.map(({ cid }) => cid.toString()).sort()
  }

  /** Expects the victim to respond to the honest peer and to receive its changes. */
  async expectServed(): Promise<void> {
    await this.expectAlive()
    const cid = testCid(100_000 + this.#pins++)
    const { honest, victim } = this
    await honest.peer.cluster.pin(cid, defaultPinOptions())
    await this.#timed(until('the pin arrives', () => victim.peer.cluster.pinGet(cid).then(isTrue, isFalse)))
    await honest.peer.cluster.unpin(cid)
    await this.#timed(until('the unpin arrives', () => victim.peer.cluster.pinGet(cid).then(isFalse, isTrue)))
  }

  /** Runs `work` while the honest peer makes changes continuously. {@link slowestChange} is the longest delay. */
  async whileServed(work: () => Promise<void>): Promise<void> {
    let isOver = false
    const serve = async (): Promise<void> => {
      while (!isOver) await this.expectServed()
    }
    await Promise.all([work().finally(() => (isOver = true)), serve()])
  }

  async #timed(arrival: Promise<void>): Promise<void> {
    const since = performance.now()
    await arrival
    this.#slowestChange = Math.max(this.#slowestChange, performance.now() - since)
  }

  async expectAlive(): Promise<void> {
    await until('the victim responds to the honest peer', async () => {
      const peers = await collect(this.honest.peer.cluster.local.peers())
      return peers.some(({ id, error }) => id === this.victim.id && error === '')
    })
    if (this.#unhandled.length > 0) throw new Error('unhandled rejection', { cause: this.#unhandled[0] })
  }

  /** Expects the pinset to be unchanged, except for pins of trusted attackers, and few new log lines. */
  async expectUnharmed(): Promise<void> {
    await this.expectServed()
    const all = await this.pins()
    const after = this.#isTrusting ? all.filter((cid) => this.#before.includes(cid)) : all
    if (after.join() !== this.#before.join())
      throw new Error(`the pinset had ${this.#before.length} pins and is now ${after.join()}`)
    const lines = this.victim.lines.slice(this.#lines)
    if (lines.length > MAX_LINES) throw new Error(`${lines.length} new log lines:\n${lines.slice(0, 40).join('\n')}`)
    const long = lines.find((line) => line.length > 2000 || /[\x00-\x08\x0a-\x1f]/.test(line))
    if (long !== undefined) throw new Error(`invalid log line: ${long.slice(0, 300)}`)
  }

  async stop(): Promise<void> {
    await Promise.all([this.victim.stop(), this.honest.stop()])
    process.off('unhandledRejection', this.#keep)
  }
}

const isTrue = (): boolean => true
const isFalse = (): boolean => false
