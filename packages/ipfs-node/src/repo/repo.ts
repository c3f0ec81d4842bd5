import { readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { RepeatingTask } from '@ipfs-cluster/runtime'
import { codeOf, messageOf, StartError } from '../errors.ts'
import { convertRestoreMarker, reindexUnstamped } from '../legacy/unstamped-repo.ts'
import { Database } from '../store/database.ts'
import { writeDurably } from '../store/files.ts'
import { recoverDatabase } from '../store/recover-database.ts'
import { segmentSizes } from '../store/segments.ts'
import type { NodeConfig, Profile } from './config.ts'
import { newConfig } from './config.ts'
import { newIdentity } from './identity.ts'
import { prepareRepo } from './prepare.ts'
import { objectSizes, resetIndex } from './reset-index.ts'
import { RestoreMarker } from './restore-marker.ts'
import { Stamp } from './stamp.ts'

const BLOCKS = 'blocks'
const OBJECTS = 'objects'
const INDEX = 'index'
/** Prefix of the names of damaged indexes that were replaced. */
const DAMAGED_INDEX = `${INDEX}.damaged-`
/** Milliseconds between two renewals of the stamp. */
const STAMP_INTERVAL = 60_000

export interface RepoInit {
  /** Profile of a new repo. */
  profile: Profile
  /** ID of the cluster peer that uses the node. See `IpfsNodeInit.owner`. */
  owner?: string | undefined
  log: (message: string) => void
}

/**
 * Directory of a node:
 *
 * - `format`: number of the format of all other files
 * - `config`: JSON, see {@link NodeConfig}
 * - `blocks/`: blocks in CAR files, and the {@link Stamp}
 * - `index/`: LevelDB with the locations of the blocks, and the pins. Its lock keeps other processes out
 * - `index.damaged-TIME/`: a damaged index that was replaced
 * - `objects/`, `object-cache/`: manifests and cached ranges of the objects in a bucket
 * - `lease`: number of the last renewal of the lease on the bucket prefix
 * - `restored`: see {@link RestoreMarker}
 * - `swarm.key`: optional key of a private swarm, in Kubo's format
 * - `api`, `gateway`: multiaddrs of the running node
 */
export class Repo {
  readonly path: string
  readonly database: Database
  readonly restored: RestoreMarker
  /** Multiaddrs at which the node listens, from {@link announce}. */
  addresses: { api?: string; gateway?: string } = {}
  #config: NodeConfig
  #stamp: Stamp | undefined
  #stopStamping: (() => Promise<void>) | undefined

  private constructor(path: string, config: NodeConfig) {
    this.path = path
    this.database = new Database(join(path, INDEX))
    this.restored = new RestoreMarker(path)
    this.#config = config
  }

  /**
   * Opens a repo, which is created if missing.
   *
   * @throws StartError if the directory, its configuration or its database cannot be used
   */
  static async open(path: string, { profile, owner, log }: RepoInit): Promise<Repo> {
    await prepareRepo(path, 0o700)
    await convertRestoreMarker(path, join(path, OBJECTS))
    // The recovery must precede the constructor, as a ClassicLevel starts to open as soon as it is created.
    const aside = join(path, DAMAGED_INDEX + new Date().toISOString().replaceAll(':', '-'))
    const onDamage = async (): Promise<void> => {
      const sizes = [...(await segmentSizes(join(path, BLOCKS))), ...(await objectSizes(join(path, OBJECTS)))]
      await new RestoreMarker(path).add(new Map(sizes.map(([id]) => [id, 0])))
    }
    await recoverDatabase({ path: join(path, INDEX), aside, blocks: join(path, BLOCKS), onDamage, log })
    const repo = new Repo(path, await readConfig(path))
    await repo.database.open()
    // The lock of the database prevents two processes from creating different identities.
    try {
      if (Object.keys(repo.#config).length === 0) repo.#config = await readConfig(path)
      if (Object.keys(repo.#config).length === 0) await repo.#saveConfig(newConfig(await newIdentity(), profile))
      if (owner !== undefined) await repo.#assignTo(owner, log)
      await repo.#startStamping(log)
    } catch (err) {
      await repo.database.close()
      throw err
    }
    return repo
  }

  get config(): NodeConfig {
    return this.#config
  }

  /**
   * Identifies the node in its stamp and on its bucket. The ID outlives the key, so that replacing the key takes a
   * single write.
   */
  get storageId(): string {
    return this.#config.StorageID ?? this.#config.Identity.PeerID
  }

  get blocksPath(): string {
    return join(this.path, BLOCKS)
  }

  get objectsPath(): string {
    return join(this.path, OBJECTS)
  }

  get cachePath(): string {
    return join(this.path, 'object-cache')
  }

  /** Rejects if the directory of the blocks was unmounted or replaced since the start. */
  async checkBlocks(): Promise<void> {
    await this.#stamp?.verify()
  }

  /** Writes the configuration, which is durable once the promise resolves. */
  async #saveConfig(config: NodeConfig): Promise<void> {
    await writeDurably(join(this.path, 'config'), `${JSON.stringify(config, null, 2)}\n`)
    this.#config = config
  }

  async #assignTo(owner: string, log: RepoInit['log']): Promise<void> {
    const { Owner: previous, Identity: old } = this.#config
    if (previous === owner) return
    const config = { ...this.#config, Owner: owner }
    if (previous === undefined) {
      // A full disk must not prevent a start, so a failed write is only logged.
      return this.#saveConfig(config).catch((err: unknown) =>
        log(`cannot record the peer of the node: ${messageOf(err)}`)
      )
    }
    await this.#saveConfig({ ...config, Identity: await newIdentity(), StorageID: this.storageId })
    log(`the identity of the peer has changed: replaced the node ID ${old.PeerID}. The blocks and pins stay`)
  }

  /** Writes the multiaddrs of the running node to files, for other programs. */
  async announce(addresses: { api: string; gateway?: string }): Promise<void> {
    this.addresses = addresses
    await writeFile(join(this.path, 'api'), addresses.api)
    if (addresses.gateway !== undefined) await writeFile(join(this.path, 'gateway'), addresses.gateway)
  }

  async close(): Promise<void> {
    await rm(join(this.path, 'api'), { force: true })
    await rm(join(this.path, 'gateway'), { force: true })
    await this.#stopStamping?.()
    this.#stopStamping = undefined
    await this.database.close()
  }

  async #startStamping(log: RepoInit['log']): Promise<void> {
    const stamp = new Stamp(this.database, this.blocksPath, this.storageId)
    this.#stamp = stamp
    // A full disk must not prevent a start or a shutdown.
    const onError = (err: unknown): void => log(`cannot renew the stamp of the blocks: ${messageOf(err)}`)
    if (await stamp.check()) {
      await stamp.renew().catch(onError)
    } else if (await reindexUnstamped(this)) {
      await stamp.write()
      log('the index is from an earlier version: rebuilding it once')
    } else {
      await resetIndex(this)
      await stamp.write()
      if (this.restored.isSet) {
        log(
          'the index does not match the blocks: rebuilding it. Garbage collection is suspended until the pins are back'
        )
      }
    }
    const run = (): Promise<void> => stamp.renew()
    const task = new RepeatingTask({ name: 'stamp', interval: STAMP_INTERVAL, delay: STAMP_INTERVAL, run, onError })
    task.start()
    this.#stopStamping = () => task.stop().then(run).catch(onError)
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
