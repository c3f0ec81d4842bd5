import { existsSync } from 'node:fs'
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { codeOf, KuboError, messageOf, StartError } from '../errors.ts'
import { Database } from '../store/database.ts'
import { writeDurably } from '../store/files.ts'
import { recoverDatabase } from '../store/recover-database.ts'
import type { NodeConfig, Profile } from './config.ts'
import { newConfig } from './config.ts'
import { newIdentity } from './identity.ts'

const BLOCKS = 'blocks'
const RESTORED = 'restored'
const INDEX = 'index'
/** Prefix of the names of damaged indexes that were replaced. */
const DAMAGED_INDEX = `${INDEX}.damaged-`

export interface RepoInit {
  /** Profile of a new repo. */
  profile: Profile
  log: (message: string) => void
}

/**
 * Directory of a node:
 *
 * - `config`: JSON, see {@link NodeConfig}
 * - `blocks/`: blocks in CAR files
 * - `index/`: LevelDB with the locations of the blocks, and the pins. Its lock keeps other processes out
 * - `index.damaged-TIME/`: a damaged index that was replaced
 * - `objects/`, `object-cache/`: manifests and cached ranges of the objects in a bucket
 * - `restored`: present after blocks were restored from a bucket, without their pins
 * - `swarm.key`: optional key of a private swarm, in Kubo's format
 * - `api`, `gateway`: multiaddrs of the running node
 */
export class Repo {
  readonly path: string
  readonly database: Database
  #config: NodeConfig

  private constructor(path: string, config: NodeConfig) {
    this.path = path
    this.database = new Database(join(path, INDEX))
    this.#config = config
  }

  /** Opens a repo, which is created if missing. @throws StartError */
  static async open(path: string, { profile, log }: RepoInit): Promise<Repo> {
    await mkdir(path, { recursive: true, mode: 0o700 })
    // Must precede the constructor, as a ClassicLevel starts to open as soon as it is created.
    const aside = join(path, DAMAGED_INDEX + new Date().toISOString().replaceAll(':', '-'))
    await recoverDatabase({ path: join(path, INDEX), aside, blocks: join(path, BLOCKS), log })
    const repo = new Repo(path, await readConfig(path))
    await repo.database.open()
    // The lock of the database prevents two processes from creating different identities.
    try {
      if (Object.keys(repo.#config).length === 0) repo.#config = await readConfig(path)
      if (Object.keys(repo.#config).length === 0) await repo.saveConfig(newConfig(await newIdentity(), profile))
    } catch (err) {
      await repo.database.close()
      throw err
    }
    return repo
  }

  get config(): NodeConfig {
    return this.#config
  }

  get blocksPath(): string {
    return join(this.path, BLOCKS)
  }

  get objectsPath(): string {
    return join(this.path, 'objects')
  }

  get cachePath(): string {
    return join(this.path, 'object-cache')
  }

  /** True if some blocks are only in a bucket. */
  async hasObjects(): Promise<boolean> {
    return existsSync(this.objectsPath) && (await readdir(this.objectsPath)).some((name) => name.endsWith('.live'))
  }

  get isRestored(): boolean {
    return existsSync(join(this.path, RESTORED))
  }

  /** Suspends garbage collection until the operator confirms that the pins are back. */
  async markRestored(): Promise<void> {
    await writeDurably(join(this.path, RESTORED), 'Delete this file when the cluster has restored all pins.\n')
  }

  /**
   * Checks that all pins are known. After the recovery of a damaged index, the cluster must add some of them again.
   *
   * @throws KuboError while the damaged index or the file `restored` is in the repo
   */
  async checkPins(): Promise<void> {
    const damaged = (await readdir(this.path)).find((name) => name.startsWith(DAMAGED_INDEX) || name === RESTORED)
    if (damaged === undefined) return
    const event = damaged === RESTORED ? 'restored from its bucket' : 'damaged'
    throw new KuboError(
      `garbage collection refused: the index of this node was ${event}, so pins may be missing. ` +
        `To allow it again, wait until the cluster has restored all pins, then delete ${join(this.path, damaged)}`
    )
  }

  /** Replaces the configuration, which is durable once the promise resolves. */
  async saveConfig(config: NodeConfig): Promise<void> {
    await writeDurably(join(this.path, 'config'), `${JSON.stringify(config, null, 2)}\n`)
    this.#config = config
  }

  /** Writes the multiaddrs of the running node to files, for other programs. */
  async announce(addresses: { api: string; gateway?: string }): Promise<void> {
    await writeFile(join(this.path, 'api'), addresses.api)
    if (addresses.gateway !== undefined) await writeFile(join(this.path, 'gateway'), addresses.gateway)
  }

  async close(): Promise<void> {
    await rm(join(this.path, 'api'), { force: true })
    await rm(join(this.path, 'gateway'), { force: true })
    await this.database.close()
  }
}

async function readConfig(path: string): Promise<NodeConfig> {
  const file = join(path, 'config')
  try {
    return JSON.parse(await readFile(file, 'utf8')) as NodeConfig
  } catch (err) {
    if (codeOf(err) === 'ENOENT') return {} as NodeConfig
    throw new StartError(`cannot read ${file}: ${messageOf(err)}`, { cause: err })
  }
}
