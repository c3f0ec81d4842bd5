import { cp } from 'node:fs/promises'
import { join } from 'node:path'
import { ClusterError } from '@ipfs-cluster/api'
import type { PeerId, Pin } from '@ipfs-cluster/api'
import { levelDatastore } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'
import { PrometheusMetrics } from '@ipfs-cluster/metrics'
import { startAll, stopAll } from '@ipfs-cluster/runtime'
import { collect, testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { memoryLogger } from '@ipfs-cluster/testing/memory-logger'
import { MemoryNetwork } from '@ipfs-cluster/testing/p2p/memory-streams'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { until } from '@ipfs-cluster/testing/until'
import type { RaftInit } from '../../../src/consensus/raft/interface.ts'
import { RaftConsensus } from '../../../src/consensus/raft/raft.ts'
import type { Request, Response } from '../../../../lib/raft/src/core/types.ts'
import type { SnapshotFile } from '../../../../lib/raft/src/storage/snapshot-files.ts'
import { RaftTransport } from '../../../../lib/raft/src/transport.ts'

const QUICK = { heartbeatTimeout: 150, electionTimeout: 150, leaderLeaseTimeout: 100, commitRetryDelay: 20 }

/** Raft peers in this process. */
export class Cluster implements AsyncDisposable {
  readonly servers = new Map<PeerId, Server>()
  /** True if the leader does not support conditional changes. */
  hasGoLeader = false
  /** Peers that do not respond to calls yet. */
  readonly starting = new Set<PeerId>()
  readonly #network = new MemoryNetwork()
  readonly #directories: string[] = []

  async add(peerId: PeerId, init: Partial<RaftInit> = {}): Promise<Server> {
    const directory = await temporaryDirectory()
    this.#directories.push(directory)
    return this.#start(peerId, directory, init)
  }

  /** Starts the peers `a`, `b` and `c`, and waits until they are ready. */
  async three(init: Partial<RaftInit> = {}): Promise<[Server, Server, Server]> {
    const initPeerset = ['a', 'b', 'c']
    const made = await Promise.all(initPeerset.map((id) => this.add(id, { initPeerset, ...init })))
    await Promise.all(made.map(({ raft }) => raft.ready()))
    return made as [Server, Server, Server]
  }

  async restart({ peerId, directory, init }: Server, { isStaging = false }: Partial<RaftInit> = {}): Promise<Server> {
    await this.stop(peerId)
    return this.#start(peerId, directory, { ...init, isStaging })
  }

  /** Restarts a server with an empty disk. */
  async wipe({ peerId, init }: Server): Promise<Server> {
    await this.stop(peerId)
    return this.add(peerId, init)
  }

  /** Restarts a server with the current content of its disk, as after a crash. */
  async crash({ peerId, directory, init }: Server, { isMoved = false } = {}): Promise<Server> {
    const copy = await temporaryDirectory()
    this.#directories.push(copy)
    await cp(directory, copy, { recursive: true, preserveTimestamps: !isMoved })
    await this.stop(peerId)
    return this.#start(peerId, copy, init)
  }

  async stop(peerId: PeerId): Promise<void> {
    const server = this.servers.get(peerId)
    this.servers.delete(peerId)
    if (server !== undefined) await stopAll([server.datastore, server.raft])
  }

  leader(): Server | undefined {
    return [...this.servers.values()].find(({ lines }) =>
      lines.findLast((line) => / leader in term /.test(line))?.includes('this peer')
    )
  }

  /** Sends a request as another server would, with a snapshot if the request announces one. */
  async send(from: PeerId, to: PeerId, request: Request, snapshot?: SnapshotFile): Promise<Response> {
    const { logger } = memoryLogger()
    const handleRequest = async (): Promise<never> => Promise.reject(new Error('unexpected request'))
    const init = {
      peerId: from,
      network: this.#network.of(from),
      timeout: 5000,
      log: logger.forComponent('raft'),
      handleRequest
    }
    const transport = new RaftTransport(init)
    return snapshot === undefined ? transport.request(to, request) : transport.sendSnapshot(to, request, snapshot)
  }

  async agree(expected: readonly string[]): Promise<void> {
    const wanted = [...expected].sort().join()
    for (const server of this.servers.values()) {
      await until(`${server.peerId} has ${wanted}`, async () => (await server.names()) === wanted)
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const peerId of [...this.servers.keys()]) await this.stop(peerId)
    for (const directory of this.#directories) await removeDirectory(directory)
  }

  async #start(peerId: PeerId, directory: string, init: Partial<RaftInit>): Promise<Server> {
    const { logger, lines } = memoryLogger()
    const datastore = levelDatastore({ location: join(directory, 'leveldb') })
    const metrics = new PrometheusMetrics()
    const told: string[] = []
    const peerOf = (id: PeerId): RaftConsensus => {
      const server = this.servers.get(id)
      if (server === undefined) throw new Error(`${id} is away`)
      return server.raft
    }
    const raft = new RaftConsensus(
      {
        peerId,
        datastore,
        logger,
        metrics,
        network: this.#network.of(peerId),
        hooks: {
          onHalt: (reason) => void told.push(`halted: ${reason}`),
          onPut: ({ name }) => void told.push(`+${name}`),
          onDelete: (cid) => void told.push(`-${cid.toString()}`)
        },
        askMembers: async (id) => peerOf(id).peers(),
        ping: async (peer) => {
          if (!this.servers.has(peer)) throw new ClusterError('ERR_PEER_UNREACHABLE', `${peer} is down`)
          if (this.starting.has(peer)) throw new Error(`${peer} does not answer calls yet`)
        },
        leaderCalls: {
          logPin: (leader, pin) => peerOf(leader).logPin(pin),
          logUnpin: async (leader, pin) => void (await peerOf(leader).logUnpin(pin)),
          addPeer: (leader, peer) => peerOf(leader).addPeer(peer),
          removePeer: (leader, peer) => peerOf(leader).removePeer(peer),
          change: async (leader, change) => (this.hasGoLeader ? undefined : peerOf(leader).commitForwarded(change))
        }
      },
      { dataFolder: join(directory, 'raft'), ...QUICK, ...init }
    )
    await startAll([datastore, raft])
    const names = async (): Promise<string> =>
      (await collect(raft.state.list()))
        .map(({ name }) => name)
        .sort()
        .join()
    const server = { peerId, directory, init, datastore, raft, metrics, lines, told, names }
    this.servers.set(peerId, server)
    return server
  }
}

export interface Server {
  peerId: PeerId
  directory: string
  init: Partial<RaftInit>
  datastore: Datastore
  raft: RaftConsensus
  metrics: PrometheusMetrics
  lines: string[]
  told: string[]
  names(): Promise<string>
}

/** A pin of a test CID. */
export function pin(n: number, name = `pin ${n}`): Pin {
  return testPin(testCid(n), { name })
}
