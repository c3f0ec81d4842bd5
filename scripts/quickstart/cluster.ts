import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { earlierPeers, earlierSecret, peerDirectory, peerName } from './directories.ts'
import type { ConsensusKind } from './options.ts'
import { QuickstartPeer } from './peer.ts'
import type { Ports } from './ports.ts'
import { withStatusLine } from './progress.ts'

/** Milliseconds in which the peers must connect. They usually need less than a second. */
const JOIN_TIMEOUT = 30_000

/** Metrics that the allocator needs of each peer. */
const NEEDED_METRICS = ['freespace', 'tag:group']

/** The cluster that `npm start` runs. */
export class QuickstartCluster {
  readonly peers: readonly QuickstartPeer[]
  /** The peer on which files are added. */
  readonly first: QuickstartPeer
  readonly #directory: string
  readonly #consensus: ConsensusKind

  /**
   * @param ports - ports of each peer
   * @throws Error if there are none
   */
  constructor(directory: string, ports: readonly Ports[], consensus: ConsensusKind) {
    this.peers = ports.map((each, index) => new QuickstartPeer(peerName(index), peerDirectory(directory, index), each))
    const [first] = this.peers
    if (first === undefined) throw new Error('a cluster needs at least one peer')
    this.first = first
    this.#directory = directory
    this.#consensus = consensus
  }

  /** Describes which peers are started, created or left stopped. */
  describe(shownDirectory: string): string[] {
    const earlier = earlierPeers(this.#directory)
    const [present, missing] = [true, false].map((state) => this.#named((peer) => peer.exists === state))
    const idle = earlier.filter((name) => !this.peers.some((peer) => peer.name === name))
    const lines: string[] = []
    if (present !== '') lines.push(`Starting ${present} from an earlier run in ${shownDirectory}`)
    if (missing !== '') lines.push(`Creating ${missing} in ${shownDirectory}`)
    if (idle.length > 0) {
      const count = Math.max(...idle.map((name) => Number(name.slice('peer'.length))))
      lines.push(`Not started: ${idle.join(', ')} from an earlier run (npm start -- --peers ${count} starts all peers)`)
    }
    return lines
  }

  /**
   * Creates missing peers, starts all, and waits until each has the metrics of all others.
   *
   * @param withUsers - create an administrator. A cluster that had one in an earlier run keeps it
   * @throws Error with the name of the peer that does not start or join in time, or that has another consensus
   */
  async start(signal: AbortSignal, withUsers = false): Promise<void> {
    const secret = earlierSecret(this.#directory) ?? randomBytes(32).toString('hex')
    const present = this.peers.filter(({ exists }) => exists)
    const other = present.find(({ consensus }) => consensus !== this.#consensus)
    if (other !== undefined) {
      throw new Error(
        `${other.name} from an earlier run uses ${other.consensus}. Run with --consensus ${other.consensus}, or with another --directory`
      )
    }
    const missing = this.peers.filter(({ exists }) => !exists)
    const creation = Promise.all(missing.map((peer) => peer.init({ secret, consensus: this.#consensus }, signal)))
    await withStatusLine(creation, () => `creating ${listed(missing.map(({ name }) => name))}`)
    const password = this.first.password ?? (withUsers ? randomBytes(16).toString('hex') : undefined)
    const open = this.peers.filter((peer) => peer.password === undefined)
    if (password !== undefined) await Promise.all(open.map((peer) => peer.initAccess(password)))
    // With Raft, new peers are added to the existing ones, if any.
    const founders = present.length > 0 ? present : this.peers
    const starting = new Set(this.peers.map(({ name }) => name))
    const start = async (peer: QuickstartPeer): Promise<void> => {
      const without = (peers: readonly QuickstartPeer[]): QuickstartPeer[] => peers.filter((each) => each !== peer)
      const isNew = !founders.includes(peer)
      await peer.start({ others: without(this.peers), founders: without(founders), isNew }, signal)
      starting.delete(peer.name)
    }
    await withStatusLine(Promise.all(this.peers.map(start)), () => `waiting for ${listed([...starting])} to start`)
    await withStatusLine(Promise.race([this.#joined(signal), this.failed()]), () => 'waiting for the peers to connect')
  }

  /** Rejects when a peer exits unexpectedly. */
  async failed(): Promise<never> {
    return await Promise.race(this.peers.map((peer) => peer.failed()))
  }

  /** Stops all peers. Returns the first exit code that is not 0. */
  async stop(): Promise<number> {
    const codes = await Promise.all(this.peers.map((peer) => peer.stop()))
    return codes.find((code) => code !== 0) ?? 0
  }

  nameOf(id: string): string {
    return this.peers.find((peer) => peer.id === id)?.name ?? id
  }

  async #joined(signal: AbortSignal): Promise<void> {
    const limit = AbortSignal.timeout(JOIN_TIMEOUT)
    for (const peer of this.peers) {
      while (!(await this.#knowsAll(peer, signal))) {
        if (limit.aborted) throw new Error(`${peer.name} did not connect to the other peers: see ${peer.logFile}`)
        await sleep(100, undefined, { signal })
      }
    }
  }

  async #knowsAll({ client }: QuickstartPeer, signal: AbortSignal): Promise<boolean> {
    for (const name of NEEDED_METRICS) {
      const peers = new Set((await client.metrics(name, { signal })).map(({ peer }) => peer))
      if (peers.size < this.peers.length) return false
    }
    return true
  }

  #named(matches: (peer: QuickstartPeer) => boolean): string {
    return listed(this.peers.filter(matches).map(({ name }) => name))
  }
}

/** Formats a list: `a, b and c`. */
export function listed(names: readonly string[]): string {
  const last = names.at(-1) ?? ''
  return names.length < 2 ? last : `${names.slice(0, -1).join(', ')} and ${last}`
}
