import { randomUUID } from 'node:crypto'
import { cpSync, existsSync, globSync } from 'node:fs'
import { parseCid } from '@ipfs-cluster/api'
import { until } from '@ipfs-cluster/testing/until'
import { createKeyFile, readKeyFile, restoreSnapshot, SnapshotError } from '../../../snapshots/src/index.ts'
import type { KeyFile } from '../../../snapshots/src/index.ts'
import type { ServedContent } from '../served-content.ts'
import { connect } from './drivers.ts'
import type { Driver, DriverClass, Login } from './drivers.ts'
import { Machine } from './machine.ts'

const ADMINISTRATOR: Login = { name: 'root' }

export interface Key {
  readonly path: string
  readonly publicKey: string
}

/** One alias, its owner with a laptop, and the other machines of a story. */
export class World {
  readonly served: ServedContent
  /** The name of the alias, without its owner. */
  readonly alias = `a${randomUUID()}`
  readonly owner: Login
  /** It has a personal key, whose public key is published. */
  laptop!: Driver
  readonly #Driver: DriverClass
  readonly #keyFiles: string[] = []

  private constructor(served: ServedContent, Driver: DriverClass, owner: Login) {
    this.served = served
    this.#Driver = Driver
    this.owner = owner
  }

  static async create(served: ServedContent, Driver: DriverClass): Promise<World> {
    const world = new World(served, Driver, await served.peer.user())
    world.laptop = await world.#withPublishedKey(world.machine())
    return world
  }

  get fullName(): string {
    return `${this.owner.name}:${this.alias}`
  }

  /** An empty machine without a key. */
  machine(login = this.owner, name: string = randomUUID()): Driver {
    const alias = login.name === this.owner.name ? this.alias : this.fullName
    const machine = new this.#Driver({ served: this.served, name, alias, login })
    this.#keyFiles.push(machine.keyFile)
    return machine
  }

  /** An empty machine with the personal key of the laptop. */
  desktop(login = this.owner): Driver {
    const machine = this.machine(login)
    cpSync(this.laptop.keyFile, machine.keyFile)
    return machine
  }

  /** The machine of another user, whose personal key is published. */
  async person(): Promise<Driver> {
    return this.#withPublishedKey(this.machine(await this.served.peer.user()))
  }

  /** The machine of the administrator, with a personal key. */
  async administrator(): Promise<Driver> {
    const machine = this.machine(ADMINISTRATOR)
    await createKeyFile(machine.keyFile)
    return machine
  }

  /** A token of the owner that cannot read content. */
  async deployLogin(): Promise<Login> {
    const { token } = await this.served.peer.cluster.access.createToken({ user: this.owner.name, scope: 'deploy' })
    return { name: this.owner.name, token }
  }

  async key(): Promise<Key> {
    const { path, publicKeys } = await createKeyFile(this.served.at(`${randomUUID()}.key`))
    this.#keyFiles.push(path)
    return { path, publicKey: publicKeys[0]! }
  }

  /** The roots of the versions, newest first. */
  async roots(): Promise<string[]> {
    const alias = await this.served.peer.cluster.aliases.get(this.fullName).catch(() => undefined)
    return alias?.versions.map(({ cid }) => String(cid)) ?? []
  }

  /** Makes any content the current version, as each writer can. */
  async point(root: string): Promise<void> {
    await this.served.peer.root.rest(`PATCH /aliases/${this.fullName}`, { encrypt: false })
    await this.served.outputOf(['alias', 'set', '--keep', '50', this.fullName, root])
    await until(
      async () => (await this.served.peer.cluster.aliases.get(this.fullName)).versions[0]?.state === 'current'
    )
  }

  /**
   * @param keyFiles - defaults to all of this world
   * @returns the files of a directory, or undefined if no key decrypts it
   */
  async read(root: string, ...keyFiles: string[]): Promise<Record<string, string> | undefined> {
    // A hint can have created further key files beside those of `key`.
    const known = [...this.#keyFiles, ...globSync(this.served.at(`${this.alias}-*.key`))]
    const paths = keyFiles.length > 0 ? keyFiles : known.filter((path) => existsSync(path))
    const all = await Promise.all(paths.map(readKeyFile))
    const keyFile: KeyFile = {
      path: 'all keys',
      privateKeys: all.flatMap(({ privateKeys }) => privateKeys),
      publicKeys: all.flatMap(({ publicKeys }) => publicKeys)
    }
    const reader = new Machine(this.served, randomUUID(), this.alias)
    await using client = connect(this.served, ADMINISTRATOR)
    try {
      await restoreSnapshot(client, { cid: parseCid(root), target: reader.at('tree'), keyFile, encrypt: false })
    } catch (error) {
      if (error instanceof SnapshotError && error.code === 'ERR_WRONG_KEY') return undefined
      throw error
    }
    return reader.files()
  }

  async #withPublishedKey(machine: Driver): Promise<Driver> {
    const { publicKeys: keys } = await createKeyFile(machine.keyFile)
    const { name, token } = machine.login
    await this.served.peer.session(`Bearer ${token}`).rest(`PUT /users/${name}/keys`, { keys })
    return machine
  }
}
