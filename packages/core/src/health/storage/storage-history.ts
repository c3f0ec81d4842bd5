import { factorsOf, REDUNDANCY_CODES, storageLimitOf, storingPeers } from '@ipfs-cluster/api'
import type { Factors, IpfsRepoStat, Overview, PeerId, Policy, StorageForecast } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { Ledger } from '../../state/index.ts'
import type { LedgerStore } from '../../state/index.ts'
import { DAY, forecastStorage, WINDOW } from './forecast.ts'
import type { PeerStorage, Sample, Spread } from './forecast.ts'

/** Milliseconds between two requests for the storage of the peers. The metrics are this old at most. */
const POLL_INTERVAL = 10 * 60_000

type Members = Pick<Overview, 'peer' | 'peers'>

export interface StorageHistoryComponents {
  datastore: LedgerStore
  /** @returns undefined if the peer or its IPFS node does not respond */
  repoStat: (peer: PeerId, options: AbortOptions) => Promise<IpfsRepoStat | undefined>
  /** The default policy, or else the default replication factors. */
  defaults: () => Policy | Factors
}

/** Keeps one sample a day of the bytes that each trusted peer stores, in a ledger of this peer. */
export class StorageHistory {
  /** The forecast as of the last poll; undefined before the first. */
  latest: StorageForecast | undefined
  /** The bytes that all trusted peers store, as of the last poll; undefined unless each has responded. */
  storedBytes: number | undefined
  readonly #components: StorageHistoryComponents
  readonly #ledger: Ledger
  #polledAt = -Infinity

  constructor(components: StorageHistoryComponents) {
    this.#components = components
    this.#ledger = new Ledger(components.datastore, 'storage')
  }

  /** Polls the peers if that is due, and stores the first result of each UTC day. */
  async update({ peer, peers }: Members, options: AbortOptions = {}): Promise<void> {
    if (performance.now() - this.#polledAt < POLL_INTERVAL) return
    this.#polledAt = performance.now()
    const polled = await Promise.all(
      storingPeers({ peer, peers }).map(async (each) => ({
        ...each,
        repoSize: undefined,
        ...(each.state === 'up' && (await this.#components.repoStat(each.id, options)))
      }))
    )
    const sizes = new Map(
      polled.flatMap(({ id, repoSize }) => (repoSize === undefined ? [] : [[id, Number(repoSize)]]))
    )
    this.storedBytes = sizes.size < polled.length ? undefined : sizes.values().reduce((sum, bytes) => sum + bytes, 0)
    this.latest = await this.forecast({ peer, peers: polled })
    await this.#store(sizes, Date.now())
  }

  /** @param members - with their current storage */
  async forecast(members: Members): Promise<StorageForecast> {
    const samples = await this.#read()
    const peers = storingPeers(members).map(({ id, repoSize, storageMax, isFull, schedulingState }): PeerStorage => {
      const used = Number(repoSize)
      const free = isFull === true ? 0 : Math.max(0, Number(storageLimitOf({ storageMax }) ?? Infinity) - used)
      const space = repoSize === undefined ? undefined : { used, free }
      return {
        id,
        space,
        isSchedulable: !['cordon', 'drain'].includes(schedulingState),
        samples: samples.get(id) ?? []
      }
    })
    return forecastStorage(peers, spreadOf(this.#components.defaults(), peers.length), Date.now())
  }

  async #store(sizes: ReadonlyMap<PeerId, number>, now: number): Promise<void> {
    const stored = await this.#read()
    for (const peer of new Set([...stored.keys(), ...sizes.keys()])) {
      const before = stored.get(peer) ?? []
      // Samples from the future remain after the clock was corrected.
      const samples = before.filter(({ time }) => time <= now && now - time <= WINDOW + DAY)
      const bytes = sizes.get(peer)
      const isDue = bytes !== undefined && Math.floor((samples.at(-1)?.time ?? 0) / DAY) < Math.floor(now / DAY)
      if (isDue) await this.#ledger.put(peer, JSON.stringify([...samples, { time: now, bytes }]))
      else if (samples.length === 0) await this.#ledger.delete(peer)
    }
  }

  async #read(): Promise<Map<PeerId, Sample[]>> {
    const samples = new Map<PeerId, Sample[]>()
    for await (const [peer, text] of this.#ledger.entries()) samples.set(peer, parseSamples(text))
    return samples
  }
}

/** A damaged entry counts as no samples, so that the peer starts again. */
function parseSamples(text: string): Sample[] {
  try {
    return (JSON.parse(text) as Sample[]).filter(({ time, bytes }) => Number.isFinite(time) && Number.isFinite(bytes))
  } catch {
    return []
  }
}

function spreadOf(defaults: Policy | Factors, peers: number): Spread {
  const isPolicy = !('replicationFactorMax' in defaults)
  const code = isPolicy && defaults.redundancy !== undefined ? REDUNDANCY_CODES[defaults.redundancy] : undefined
  if (code !== undefined && code.data + code.parity <= peers)
    return { parts: code.data + code.parity, minParts: code.data + code.parity, data: code.data }
  const { replicationFactorMin, replicationFactorMax } = isPolicy ? factorsOf(defaults) : defaults
  return { parts: replicationFactorMax, minParts: replicationFactorMin, data: 1 }
}
