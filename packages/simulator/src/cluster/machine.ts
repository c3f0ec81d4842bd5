import type { PeerId } from '@ipfs-cluster/api'
import type { Cluster, Peer } from '@ipfs-cluster/core'
import { messageOf } from '@ipfs-cluster/runtime'
import type { VirtualNode } from '../ipfs/virtual-node.ts'
import type { Host } from '../network/fabric.ts'
import { socketsOf } from '../network/sockets.ts'
import { attachSystem } from '../platform/platform.ts'
import type { Random } from '../platform/random.ts'
import { ProcessExited } from '../platform/scheduler.ts'
import type { Process, Scheduler } from '../platform/scheduler.ts'
import { DISK_FAULTS, SICK_NODE_FAULTS } from '../scenario/steps.ts'
import type { DiskFault, SickNodeFault } from '../scenario/steps.ts'
import { Database } from '../storage/datastore.ts'
import type { Disk } from '../storage/disk.ts'
import { FileSystem } from '../storage/file-system.ts'
import type { Timeline } from './timeline.ts'

/** Longest duration of each disk operation in milliseconds, as on an SSD. The shortest is a fifth of it. */
const DISK_LATENCY = { read: 0.1, write: 0.2, sync: 5 }

/** Milliseconds until the service manager restarts a peer that has failed, and until it gives up on a stop. */
const RESTART_DELAY = 10_000
const STOP_TIMEOUT = 90_000

/** Conditions that can overlap: each lasts until all of its causes have ended. */
export type Condition =
  | 'stopped'
  | 'unpowered'
  | 'disk-full'
  | 'ipfs-full'
  | 'ipfs-down'
  | 'fetches-fail'
  | SickNodeFault
  | DiskFault

export interface MachineInit {
  name: string
  id: PeerId
  host: Host
  node: VirtualNode
  timeline: Timeline
  /** Called in the new process at each start. */
  createPeer(): Peer
  /** Called after the peer has gone up or down, or the IPFS node has started or stopped serving its blocks. */
  onChange(event: 'started' | 'exited' | 'node:changed'): void
  /** Called after a power loss has dropped the datastore writes since a virtual millisecond. */
  onRollback(since: number): void
}

/**
 * A host with a disk, an IPFS node and a service manager that keeps a peer running. Control it from the kernel process.
 */
export class Machine {
  readonly name: string
  readonly id: PeerId
  readonly host: Host
  readonly node: VirtualNode
  readonly clock = { skew: 0 }
  readonly disk: Disk & { isFull: boolean }
  database: Database
  files: FileSystem
  /** True if the machine will never return. */
  isDestroyed = false
  readonly #init: MachineInit
  /** Time at which the IPFS node has last fallen sick or recovered. */
  sicknessChangedAt = -Infinity
  readonly #scheduler: Scheduler
  readonly #random: Random
  readonly #conditions: Condition[] = []
  #process: Process | undefined
  /** The running peer, from the end of its start to the beginning of its stop. */
  #peer: Peer | undefined
  /** True if the disk has been full during the life of the process, which excuses a failure. */
  #wasDiskFull = false

  constructor(init: MachineInit) {
    this.#init = init
    this.name = init.name
    this.id = init.id
    this.host = init.host
    this.node = init.node
    const { scheduler } = init.host.fabric
    const random = scheduler.random(`disk of ${init.name}`)
    this.#scheduler = scheduler
    this.#random = random
    this.disk = {
      isFull: false,
      now: () => scheduler.now,
      wait: (operation) => scheduler.sleep(DISK_LATENCY[operation] * random.uniform(0.2, 1))
    }
    this.database = new Database(this.disk)
    this.files = new FileSystem(this.disk)
  }

  /** True if the peer accepts requests. */
  get isUp(): boolean {
    return this.#peer !== undefined
  }

  /**
   * Runs a task in the process of the peer.
   *
   * @throws the error of the task, or ProcessExited
   */
  async call<T>(task: (cluster: Cluster) => Promise<T> | T): Promise<T> {
    const process = this.#process
    const peer = this.#peer
    if (process === undefined || peer === undefined) throw new ProcessExited(`${this.name} is down`)
    return this.#scheduler.call(process, () => task(peer.cluster))
  }

  /** Starts the peer, unless it is running or has to stay down. */
  start(): void {
    if (this.#process !== undefined || !this.host.hasPower || this.#conditions.includes('stopped')) return
    const process = this.#scheduler.spawn(this.name, this.clock)
    this.#process = process
    this.#wasDiskFull = this.disk.isFull
    attachSystem(process, { files: this.files, network: socketsOf(this.host) })
    const started = this.#scheduler.call(process, async () => {
      const peer = this.#init.createPeer()
      // The daemon exits on this event.
      peer.cluster.events.on('halted', ({ reason }) => {
        this.#scheduler.schedule(0, this.#scheduler.kernel, () => this.#onFailure(process, 'continue', reason))
      })
      await peer.start()
      return peer
    })
    started.then(
      (peer) => {
        if (process.hasExited) return
        this.#peer = peer
        this.#init.timeline.record(this.name, 'process', 'started')
        this.#init.onChange('started')
      },
      (error: unknown) => this.#onFailure(process, 'start', error)
    )
  }

  /** Shuts the peer down gracefully. A peer that is starting or stopping is killed. */
  stop(): void {
    const process = this.#process
    const peer = this.#peer
    if (process === undefined || peer === undefined) return this.kill()
    this.#peer = undefined
    this.#scheduler.schedule(STOP_TIMEOUT, process, () => {
      this.#init.timeline.fail('lifecycle', `${this.name} did not stop within ${STOP_TIMEOUT / 1000} s`)
    })
    this.#scheduler
      .call(process, () => peer.stop())
      .then(
        () => {
          if (!process.hasExited) this.kill()
          this.start()
        },
        (error: unknown) => this.#onFailure(process, 'stop', error)
      )
  }

  /** Ends the peer like SIGKILL. The IPFS node keeps running. */
  kill(): void {
    if (this.#process === undefined) return
    this.#scheduler.kill(this.#process)
    this.#peer = undefined
    this.#process = undefined
    this.host.closeAll()
    this.node.onClientExit()
    this.database.onProcessExit(this.#random)
    this.#init.timeline.record(this.name, 'process', 'exited')
    this.#init.onChange('exited')
  }

  /**
   * Cuts the power, which drops unsynced writes and leaves all connections half-open.
   *
   * @param isSilent - the old connections get no reset after the reboot either
   * @returns a function that restores the power
   */
  losePower(isSilent: boolean): () => void {
    this.host.losePower(isSilent)
    this.kill()
    this.#init.onRollback(this.database.losePower(this.#random))
    this.files.root.losePower(this.#random)
    return this.impose('unpowered')
  }

  /** Replaces the peer directory with an empty one. The peer keeps its identity and configuration. */
  eraseDirectory(): void {
    this.database = new Database(this.disk)
    this.files = new FileSystem(this.disk)
  }

  /** @returns a function that ends the condition; call it once */
  impose(condition: Condition): () => void {
    this.#conditions.push(condition)
    this.#applyConditions()
    return () => {
      this.#conditions.splice(this.#conditions.indexOf(condition), 1)
      this.#applyConditions()
      this.start()
    }
  }

  #applyConditions(): void {
    const has = (condition: Condition): boolean => this.#conditions.includes(condition)
    const wasServing = this.node.isServing
    this.host.hasPower = !has('unpowered')
    this.disk.isFull = has('disk-full')
    this.#wasDiskFull ||= this.disk.isFull
    this.node.isDiskFull = has('ipfs-full')
    const fault = SICK_NODE_FAULTS.find(has)
    if ((fault === undefined) !== (this.node.fault === undefined)) this.sicknessChangedAt = this.#scheduler.now
    this.node.fault = fault
    this.node.diskFault = DISK_FAULTS.find(has)
    this.node.canFetch = !has('fetches-fail')
    this.node.isUp = this.host.hasPower && !has('ipfs-down')
    if (this.node.isServing !== wasServing) this.#init.onChange('node:changed')
  }

  #onFailure(process: Process, action: 'start' | 'continue' | 'stop', error: unknown): void {
    if (process.hasExited) return
    const reason = error instanceof AggregateError ? error.errors.map(messageOf).join('; ') : messageOf(error)
    if (!this.#wasDiskFull) this.#init.timeline.fail('lifecycle', `${this.name} failed to ${action}: ${reason}`)
    this.#init.timeline.record(this.name, 'process', `failed to ${action}: ${reason}`)
    this.kill()
    setTimeout(() => this.start(), RESTART_DELAY)
  }
}
