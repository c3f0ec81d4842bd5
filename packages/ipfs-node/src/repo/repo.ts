import { existsSync } from 'node:fs'
import { mkdir, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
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
 * - `lease`: number of the last renewal of the lease on the bucket prefix
 * - `restored`: names of the objects that were restored from a bucket, until their pins are back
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

  /** Suspends garbage collection, because the pins of these objects are unknown. */
  async markRestored(objects: Iterable<string>): Promise<void> {
    const all = new Set([...((await this.readRestore())?.objects ?? []), ...objects])
    await writeDurably(join(this.path, RESTORED), [...all].join('\n'))
  }

  /** @returns the time of the pending restore in Unix milliseconds, and its objects; undefined if there is none */
  async readRestore(): Promise<{ at: number; objects: Set<string> } | undefined> {
    if (!this.isRestored) return undefined
    const file = join(this.path, RESTORED)
    return { at: (await stat(file)).mtimeMs, objects: new Set((await readFile(file, 'utf8')).split('\n')) }
  }

  async clearRestored(): Promise<void> {
    await rm(join(this.path, RESTORED), { force: true })
  }

  /**
   * Checks that all pins are known. After the recovery of a damaged index, the cluster must add some of them again.
   *
   * @throws KuboError while the damaged index or the file `restored` is in the repo
   */
  async checkPins(): Promise<void> {
    if (this.isRestored) {
      throw new KuboError(
        'garbage collection refused: this node was restored from its bucket, so pins may be missing. It resumes when ' +
          `the previous pinset has all its replicas. To resume it now, delete ${join(this.path, RESTORED)}`
      )
    }
    const damaged = (await readdir(this.path)).find((name) => name.startsWith(DAMAGED_INDEX))
    if (damaged === undefined) return
    throw new KuboError(
      'garbage collection refused: the index of this node was damaged, so pins may be missing. ' +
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
