import { expect } from '@jest/globals'
import { rawCid } from '../harness/cids.ts'
import { TestCluster } from '../harness/cluster.ts'
import type { Peer } from '../harness/peer.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { pin, untilPinsetsMatch } from '../harness/pins.ts'
import { until } from '../harness/until.ts'
import type { HostKind, WanHost } from '../harness/wan.ts'
import { Wan } from '../harness/wan.ts'

/** A cluster whose first peer has a public address. */
export class WanCluster implements AsyncDisposable {
  readonly #wan: Wan
  readonly #cluster = new TestCluster()

  private constructor(wan: Wan) {
    this.#wan = wan
  }

  static async open(): Promise<WanCluster> {
    return new WanCluster(await Wan.open())
  }

  /** Starts a peer on a new host. It knows only the address of the first peer. */
  async add(kind: HostKind, bins = OUR_BINS): Promise<WanHost & { peer: Peer }> {
    return this.startOn(await this.addHost(kind), bins)
  }

  async addHost(kind: HostKind): Promise<WanHost> {
    return this.#wan.addHost(kind)
  }

  async startOn(host: WanHost, bins = OUR_BINS): Promise<WanHost & { peer: Peer }> {
    const { namespace, ip } = host
    const [first] = this.#cluster.peers
    const peer = await this.#cluster.make(bins, { namespace, host: first === undefined ? ip : '0.0.0.0' })
    await peer.start('ready', first === undefined ? [] : ['--bootstrap', first.swarmAddress])
    return { ...host, peer }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#cluster[Symbol.asyncDispose]()
    await this.#wan[Symbol.asyncDispose]()
  }
}

/** Addresses that a peer announces. */
export async function addressesOf(peer: Peer): Promise<string[]> {
  return ((await (await fetch(`${peer.rest}/id`)).json()) as { addresses: string[] }).addresses
}

/** Expects that two peers behind separate NATs get each other's status through the relay of the public peer. */
export async function expectStatusThroughRelay(relay: Peer, peers: readonly [Peer, Peer]): Promise<void> {
  for (const peer of peers) {
    const relayed = async (): Promise<string[]> => (await addressesOf(peer)).filter((each) => each.includes('circuit'))
    await until(async () => (await relayed()).length > 0, 90_000)
    expect(await relayed()).toEqual([`${relay.swarmAddress}/p2p-circuit/p2p/${peer.id}`])
  }
  const cid = rawCid('behind NAT').toString()
  await pin(peers[0], cid)
  await untilPinsetsMatch([relay, ...peers], [cid], 120_000)
  const wanted = Object.fromEntries([relay, ...peers].map(({ id }) => [id, { status: 'pinned' }]))
  for (const peer of peers) {
    let statuses: Record<string, { status: string }> = {}
    const isPinnedEverywhere = async (): Promise<boolean> => {
      const { stdout } = await peer.ctlOf(OUR_BINS, '--enc=json', 'status', cid)
      statuses = (JSON.parse(stdout) as { peer_map: typeof statuses }).peer_map
      return Object.keys(wanted).every((id) => statuses[id]?.status === 'pinned')
    }
    await until(isPinnedEverywhere, 30_000).catch(() => {})
    expect(statuses).toMatchObject(wanted)
  }
}
