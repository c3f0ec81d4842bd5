import { randomBytes } from 'node:crypto'
import type { PeerId } from '@ipfs-cluster/api'
import { limitedLogger, messageOf, plainLine, RateLimiter, RepeatingTask, withTimeout } from '@ipfs-cluster/runtime'
import type { Logger, Startable } from '@ipfs-cluster/runtime'
import { frame, libp2pByteStream, readFrames } from '@ipfs-cluster/p2p'
import type { Connection, IdentifyResult, Libp2p, Stream } from '@libp2p/interface'
import { LRUCache } from 'lru-cache'
import { DUPLICATE_CHECK_INTERVAL, DUPLICATE_REPORTS, DUPLICATE_TIMEOUT, MAX_WARNINGS_PER_MINUTE } from './defaults.ts'
import type { HostServices } from './services.ts'

/**
 * Each process of this implementation supports its own instance protocol, named by a random number. Identify reports
 * the protocol over every connection, which distinguishes two processes with the same identity. A stream for the
 * protocol reaches that process.
 */
const INSTANCE_PREFIX = '/ipfscluster-ts/instance/1.0.0/'

/** The maximum number of addresses in a report, and its maximum size in bytes. */
const MAX_ADDRESSES = 4
const MAX_MESSAGE = 512
const MAX_DUPLICATES = 4096

const REMEDY =
  'Other peers cannot distinguish peers that share an identity, so changes may not be ' +
  'replicated. To fix this, stop the duplicate peer and run "ipfs-cluster-service --config NEW ' +
  'init". Replace the identity.json of the duplicate with NEW/identity.json, then restart it. ' +
  'The peer keeps its pinset and syncs it with the cluster. In a production cluster, also run ' +
  '"ipfs-cluster-ctl peers set --trust NEW_ID".'

/** Options of a {@link DuplicateIdentityCheck}. */
export interface DuplicateIdentityCheckInit {
  peerId: PeerId
  libp2p: Libp2p<HostServices>
  log: Logger
  /** Monotonic clock in milliseconds. */
  now: () => number
  /** Called whenever a duplicate identity is logged. */
  onDuplicate(peer: PeerId, addresses: string): void
}

/** The process at the other end of a connection, according to identify. */
interface RemoteProcess {
  /** The instance protocol of the process; undefined for a Go peer. */
  instance: string | undefined
  agent: string
}

/**
 * Detects identities that are used by two processes, as after cloning a machine or copying a directory. Other peers cannot
 * distinguish the two, so changes that one of them has acknowledged may never spread. A peer that is connected to both
 * logs it and notifies them.
 */
export class DuplicateIdentityCheck implements Startable {
  readonly #init: DuplicateIdentityCheckInit
  readonly #log: Logger
  readonly #instance = `${INSTANCE_PREFIX}${randomBytes(8).toString('hex')}`
  readonly #processes = new WeakMap<Connection, RemoteProcess>()
  readonly #reports: RateLimiter<PeerId>
  /** The duplicates that this peer has seen itself. Notifications are not recorded, because any peer can send one. */
  readonly #found = new LRUCache<PeerId, number>({ max: MAX_DUPLICATES })
  readonly #checking: RepeatingTask

  constructor(init: DuplicateIdentityCheckInit) {
    this.#init = init
    this.#log = limitedLogger(init.log, MAX_WARNINGS_PER_MINUTE, init.now)
    this.#reports = new RateLimiter(DUPLICATE_REPORTS, init.now)
    this.#checking = new RepeatingTask({
      name: 'duplicate-identity',
      interval: DUPLICATE_CHECK_INTERVAL,
      run: (signal) => this.#check(signal),
      onError: (err) => this.#log.debug(`could not check for duplicate identities: ${messageOf(err)}`)
    })
    init.libp2p.addEventListener('peer:identify', ({ detail }) => this.#onIdentify(detail))
  }

  async start(): Promise<void> {
    const { libp2p } = this.#init
    await libp2p.handle(this.#instance, (stream, connection) => this.#onNotified(stream, connection))
    this.#checking.start()
  }

  async stop(): Promise<void> {
    await this.#checking.stop()
  }

  /** The identities that were in use twice at one of the last three checks. */
  current(): PeerId[] {
    const since = this.#init.now() - 3 * DUPLICATE_CHECK_INTERVAL
    return [...this.#found].flatMap(([peer, at]) => (at > since ? peer : []))
  }

  /** Records a duplicate that this peer has seen. See {@link #report}. */
  found(peer: PeerId, addresses: string): boolean {
    this.#found.set(peer, this.#init.now())
    return this.#report(peer, addresses)
  }

  /**
   * Logs that an identity is in use twice, at a limited rate.
   *
   * @param addresses - addresses of the other process, or of both
   * @returns true if it was logged
   */
  #report(peer: PeerId, addresses: string): boolean {
    if (!this.#reports.tryConsume(peer, 1)) return false
    const isSelf = peer === this.#init.peerId
    const what = isSelf ? 'of this peer is also in use' : 'is in use twice,'
    this.#log.error(`identity ${peer} ${what} at ${addresses}. ${REMEDY}`)
    this.#init.onDuplicate(peer, addresses)
    return true
  }

  #onIdentify({ connection, protocols, agentVersion = '' }: IdentifyResult): void {
    if (protocols.length === 0) return
    const instance = protocols.find((protocol) => protocol.startsWith(INSTANCE_PREFIX))
    this.#processes.set(connection, { instance, agent: agentVersion })
    if (this.#duplicatesOf(connection).length > 0) this.#checking.runNow()
  }

  /** Handles the notification that another process has our identity. */
  async #onNotified(stream: Stream, { remotePeer }: Connection): Promise<void> {
    const incoming = libp2pByteStream(stream)
    try {
      for await (const address of readFrames(incoming, MAX_MESSAGE)) {
        this.#report(
          this.#init.peerId,
          `${plainLine(Buffer.from(address).toString())}, as reported by ${remotePeer.toString()}`
        )
        break
      }
    } catch (err) {
      this.#log.debug(
        `could not check with ${remotePeer.toString()} for duplicates of this identity: ${messageOf(err)}`
      )
    }
    await incoming.close()
  }

  async #check(signal: AbortSignal): Promise<void> {
    const suspects = this.#init.libp2p.getConnections().filter((each) => this.#duplicatesOf(each).length > 0)
    // The connection to a killed process stays open for a while, so only processes that respond are running.
    const answers = await Promise.all(suspects.map((connection) => this.#isAlive(connection, signal)))
    const alive = new Set(suspects.filter((_, index) => answers[index]))
    for (const connection of alive) {
      const rivals = this.#duplicatesOf(connection).filter((rival) => alive.has(rival))
      if (rivals.length === 0) continue
      const both = [connection, ...rivals]
      if (!this.found(connection.remotePeer.toString(), addressesOf(both))) continue
      for (const each of both) await this.#notify(each, addressesOf(both.filter((other) => other !== each)), signal)
    }
  }

  /** Open connections to another process with the same identity. */
  #duplicatesOf(connection: Connection): Connection[] {
    const known = this.#processes.get(connection)
    if (known === undefined) return []
    return this.#init.libp2p.getConnections(connection.remotePeer).filter((other) => {
      const rival = this.#processes.get(other)
      return other.status === 'open' && rival !== undefined && areDistinct(known, rival)
    })
  }

  async #isAlive(connection: Connection, signal: AbortSignal): Promise<boolean> {
    const { identify } = this.#init.libp2p.services
    return identify.identify(connection, { signal: withTimeout(DUPLICATE_TIMEOUT, signal) }).then(
      () => true,
      () => false
    )
  }

  async #notify(connection: Connection, addresses: string, signal: AbortSignal): Promise<void> {
    const instance = this.#processes.get(connection)?.instance
    if (instance === undefined) return
    const options = { signal: withTimeout(DUPLICATE_TIMEOUT, signal) }
    try {
      const stream = libp2pByteStream(await connection.newStream(instance, options))
      await stream.write(frame(Buffer.from(addresses).subarray(0, MAX_MESSAGE)), options)
      await stream.close()
    } catch (err) {
      this.#log.debug(`could not notify a peer whose identity is in use twice: ${messageOf(err)}`)
    }
  }
}

/**
 * True if two processes differ. Go peers have no instance protocol, and our peers have none right after the start. In
 * these cases, the agent versions must differ.
 */
function areDistinct(a: RemoteProcess, b: RemoteProcess): boolean {
  if (a.instance !== undefined && b.instance !== undefined) return a.instance !== b.instance
  return a.agent !== b.agent
}

function addressesOf(connections: readonly Connection[]): string {
  const addresses = connections.map(({ remoteAddr }) => remoteAddr.toString().replace(/\/p2p\/[^/]+$/, ''))
  return addresses.slice(0, MAX_ADDRESSES).join(' and ')
}
