import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Namespace } from './namespace.ts'
import type { Peer } from './peer.ts'
import { freePorts } from './ports.ts'
import { Program } from './process.ts'

/** The parts of a service.json that the tests use. */
export interface Template {
  cluster: Record<string, unknown>
  consensus: { crdt?: Record<string, unknown>; raft?: object }
  ipfs_connector: { ipfshttp: Record<string, unknown> }
  datastore: Record<string, unknown>
}

/** A web server with configurations for followers. */
export class Publisher implements AsyncDisposable {
  readonly url: string
  readonly #directory: string
  readonly #program: Program

  private constructor(directory: string, port: number, prefix: readonly string[]) {
    this.url = `http://127.0.0.1:${port}`
    this.#directory = directory
    const args = [join(import.meta.dirname, 'programs/publish.ts'), directory, String(port)]
    this.#program = new Program(process.execPath, args, { prefix })
  }

  static async start(directory: string, namespace?: Namespace): Promise<Publisher> {
    mkdirSync(directory, { recursive: true })
    const [port = 0] = namespace?.ports(1) ?? (await freePorts(1))
    const publisher = new Publisher(directory, port, namespace?.prefix ?? [])
    await publisher.#program.waitFor(/listening/)
    return publisher
  }

  /** Publishes a configuration. Returns its URL. */
  publish(name: string, template: Template): string {
    writeFileSync(join(this.#directory, name), JSON.stringify(template, null, 2))
    return `${this.url}/${name}`
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#program.stop('SIGKILL')
  }
}

/** The configuration of a peer, changed for its followers, which trust only this peer. */
export function templateOf(trusted: Peer): Template {
  const own = JSON.parse(readFileSync(join(trusted.directory, 'peer/service.json'), 'utf8')) as Template
  return {
    ...own,
    cluster: {
      ...own.cluster,
      follower_mode: true,
      listen_multiaddress: ['/ip4/127.0.0.1/tcp/0'],
      peer_addresses: [trusted.swarmAddress]
    },
    consensus: { crdt: { ...own.consensus.crdt, trusted_peers: [trusted.id] } },
    ipfs_connector: { ipfshttp: { ...own.ipfs_connector.ipfshttp, connect_swarms_delay: '1s' } }
  }
}
