/** One cluster in which the pins of all situations exist side by side. */
import { randomBytes } from 'node:crypto'
import { expect } from '@jest/globals'
import { CID } from 'multiformats/cid'
import { pathOf } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { startKubo } from '../harness/ipfs.ts'
import { Namespace } from '../harness/namespace.ts'
import { ctl, OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { pin } from '../harness/pins.ts'
import { addUnpinned } from '../harness/replicas.ts'
import { LONG_GRACE_PERIOD } from '../harness/safeguards.ts'
import { storesIntact } from '../harness/stored-dag.ts'
import { untilEqual } from '../harness/until.ts'
import { blockAt, damageOnDisk, upgrade } from './damaged-replicas.shared.ts'

/**
 * - `main` receives all requests;
 * - `former` is the peer that pins move away from;
 * - `twin` uses the IPFS node of `second`;
 * - `isolated` has an offline node, which cannot fetch;
 * - `follower` is not trusted;
 * - `down` is killed once it has its pins;
 * - `go` runs the Go release, with Kubo.
 */
export type Role = 'main' | 'former' | 'second' | 'twin' | 'isolated' | 'follower' | 'down' | 'go'

export interface Situation {
  readonly name: string
  /** The one answer that every surface must give. */
  readonly isStored: boolean
  readonly min: number
  /** The allocated peers. The first one gets the content, and the others have to fetch it. */
  readonly holders: readonly [Role, ...Role[]]
  /** What happens to one block of the only replica. */
  readonly fault?: 'damage' | 'accepted loss'
  readonly isSharded?: boolean
}

/** A pinned file. */
export interface Content {
  readonly cid: string
  /** The CIDs of its shards, if it has any. */
  readonly shards: readonly string[]
  /** A block that stays intact. */
  readonly witness: CID
}

/** A situation with three files, so that a surface that changes a pin does not disturb the others. */
export interface Row extends Situation {
  readonly observed: Content
  /** For a repeated request. */
  readonly requested: Content
  /** Moves from `former` to the holders. */
  readonly moved: Content
}

export interface PeerStatus {
  status: string
  error: string
  attempt_count: number
  accepted_loss?: number
}

export interface Status {
  cid: string
  peer_map: Record<string, PeerStatus>
}

const SETTINGS = {
  ...LONG_GRACE_PERIOD,
  CLUSTER_IPFSPROXY_WAITFORPINS: 'true',
  CLUSTER_IPFSHTTP_PINTIMEOUT: '5s',
  CLUSTER_PINRECOVERINTERVAL: '5s',
  // Seven peers start on a busy machine, and a peer that seems down is not allocated.
  CLUSTER_DISK_METRICTTL: '12s',
  CLUSTER_TAGS_METRICTTL: '12s',
  CLUSTER_MONITORPINGINTERVAL: '5s'
}

const NODE_ADDRESS = 'CLUSTER_IPFSHTTP_NODEMULTIADDRESS'

const portOf = ({ env }: Peer, variable: string): number => Number(env[variable]!.split('/').at(-1))

export class SituationBed implements AsyncDisposable {
  readonly rows: Row[] = []
  /** URL of the Pinning Service API of `main`. */
  pinningService = ''
  readonly #stack = new AsyncDisposableStack()
  readonly directory: string = this.#stack.use(temporaryDirectory()).path
  readonly #peers = new Map<Role, Peer>()
  #namespace!: Namespace
  #cluster!: TestCluster

  peer(role: Role): Peer {
    return this.#peers.get(role)!
  }

  /** Starts the peers that the situations name, and brings each situation about. */
  async arrange(situations: readonly Situation[]): Promise<void> {
    await this.#makePeers(new Set(['main', 'former', ...situations.flatMap(({ holders }) => holders)]))
    const main = this.peer('main')
    const former = this.peer('former')

    // A loss cannot be accepted while a Go peer or a follower may have the block.
    await this.#cluster.joinAll([main, former])
    await upgrade(main)
    await Promise.all(situations.filter(({ fault }) => fault !== undefined).map((each) => this.#addRow(each)))
    await this.#cluster.joinAll(this.#cluster.peers)
    await Promise.all(situations.filter(({ fault }) => fault === undefined).map((each) => this.#addRow(each)))

    // Each move starts while its source is stopped, so that `down` is allocated but never gets the content.
    await former.stop()
    await Promise.all(
      this.rows.map(async ({ min, holders, moved }, i) => {
        const rules = `--rmin=${min} --rmax=${holders.length} --require role=${holders.join()} --allow-untrusted`
        await ctl(main, `policy add row${i} ${rules}`)
        await ctl(main, `pin set --policy row${i} ${moved.cid}`)
      })
    )
    await this.#peers.get('down')?.killWithNode()
    await former.start()
    await this.#cluster.settled()
    // Shards do not follow their policy by themselves.
    await ctl(main, `peers drain ${former.id}`)
  }

  /** The running peers whose IPFS nodes return every block of a DAG. */
  async storing(cid: string | CID): Promise<Role[]> {
    const running = [...this.#peers].filter(([, peer]) => peer.running)
    const isIntact = await Promise.all(running.map(([, peer]) => storesIntact(peer, CID.parse(String(cid)))))
    return running.filter((_, i) => isIntact[i]).map(([role]) => role)
  }

  /** Applies the meaning of "stored" to the bytes in the nodes, without the help of the cluster. */
  async hasBytes({ cid }: Content, min: number): Promise<boolean> {
    const roles = await this.storing(cid)
    const nodes = new Set(roles.map((role) => this.peer(role).env[NODE_ADDRESS]))
    return nodes.size >= min && roles.some((role) => role !== 'follower')
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#stack.disposeAsync()
  }

  async #makePeers(roles: ReadonlySet<Role>): Promise<void> {
    this.#namespace = this.#stack.use(await Namespace.open())
    this.#cluster = this.#stack.use(new TestCluster({ namespace: this.#namespace, env: SETTINGS }))
    for (const role of roles) {
      const env = {
        CLUSTER_PEERNAME: role,
        CLUSTER_TAGS_TAGS: `group:default,role:${role}`,
        ...(role === 'follower' && { CLUSTER_FOLLOWERMODE: 'true' }),
        ...(role === 'isolated' && { CLUSTER_IPFSNODE_PROFILE: 'offline' })
      }
      const bins = role === 'go' ? pathOf('go-release') : OUR_BINS
      this.#peers.set(role, await this.#cluster.make(bins, { ipfsPort: await this.#ipfsPortOf(role), env }))
    }
    const trusted = [...this.#peers].filter(([role]) => role !== 'follower').map(([, { id }]) => id)
    for (const { env } of this.#peers.values()) env['CLUSTER_CRDT_TRUSTEDPEERS'] = trusted.join()
    const port = portOf(this.peer('main'), 'CLUSTER_PINSVCAPI_HTTPLISTENMULTIADDRESS')
    this.pinningService = `http://127.0.0.1:${await this.#namespace.reach(port)}`
  }

  /** @returns undefined for an embedded node */
  async #ipfsPortOf(role: Role): Promise<number | undefined> {
    if (role === 'twin') return portOf(this.peer('second'), NODE_ADDRESS)
    if (role !== 'go') return undefined
    const { path } = this.#stack.use(temporaryDirectory())
    return this.#stack.adopt(await startKubo(pathOf('kubo'), path, this.#namespace), (kubo) => kubo.kill()).port
  }

  async #addRow(situation: Situation): Promise<void> {
    const [observed, requested, moved] = await Promise.all([
      this.#pin(situation),
      this.#pin(situation),
      this.#pin({ ...situation, min: 1, holders: ['former'] })
    ])
    this.rows.push({ ...situation, observed, requested, moved })
  }

  /** Pins a new file, waits until every holder that can fetch has pinned it, and then causes the fault. */
  async #pin(situation: Situation): Promise<Content> {
    const { name, holders, fault, isSharded } = situation
    const main = this.peer('main')
    const source = this.peer(holders[0])
    const { cid, shards } = await (isSharded ? this.#uploadShards(situation) : this.#pinByCid(situation))
    for (const holder of holders.filter((role) => role !== 'isolated').map((role) => this.peer(role))) {
      for (const each of isSharded ? shards : [cid])
        await untilEqual(async () => [name, (await statusOf(main, each))[holder.id]?.status], [name, 'pinned'])
    }
    const root = CID.parse(cid)
    const witness = await blockAt(source, root, [1])
    if (fault !== undefined) {
      const block = await blockAt(source, root, [0])
      await damageOnDisk(source, block)
      const report = await fetch(`${main.rest}/verify/${cid}`, { method: 'POST' })
      expect(await report.text()).toContain(String(block))
    }
    if (fault === 'accepted loss') await ctl(main, `verify --accept-loss ${cid}`)
    return { cid, shards, witness }
  }

  /** An upload would send the blocks to all holders, so that none of them has to fetch. */
  async #pinByCid(situation: Situation): Promise<Omit<Content, 'witness'>> {
    const cid = await addUnpinned(this.peer(situation.holders[0]))
    await pin(this.peer('main'), cid, this.#optionsOf(situation))
    return { cid, shards: [] }
  }

  async #uploadShards(situation: Situation): Promise<Omit<Content, 'witness'>> {
    const layout = { shard: 'true', 'shard-size': '3500', chunker: 'size-1000', 'raw-leaves': 'true' }
    const query = new URLSearchParams({ ...layout, ...this.#optionsOf(situation), 'stream-channels': 'false' })
    const body = new FormData()
    body.append('file', new Blob([randomBytes(6000)]), 'file')
    const response = await fetch(`${this.peer('main').rest}/add?${String(query)}`, { method: 'POST', body })
    if (!response.ok) throw new Error(`the upload failed: ${await response.text()}`)
    const added = (await response.json()) as Record<'cid' | 'name', string>[]
    const shards = added.filter(({ name }) => /shard-\d+$/.test(name)).map(({ cid }) => cid)
    expect([added, shards.length > 1]).toEqual([added, true])
    return { cid: added.findLast(({ name }) => name === 'file' || name === '')!.cid, shards }
  }

  #optionsOf({ min, holders }: Situation): Record<string, string> {
    const allocations = holders.map((role) => this.peer(role).id).join()
    return {
      'replication-min': String(min),
      'replication-max': String(holders.length),
      'user-allocations': allocations
    }
  }
}

/** The status of a pin on each peer, as one peer reports it. */
export async function statusOf({ rest }: Peer, cid: string): Promise<Status['peer_map']> {
  return ((await (await fetch(`${rest}/pins/${cid}`)).json()) as Status).peer_map
}
