import { existsSync } from 'node:fs'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { Io } from '@ipfs-cluster/cli-kit'
import { openDefaults, userFile, withUserFile } from '../user-defaults.ts'
import type { Defaults } from '../user-defaults.ts'

/** The connection settings of one cluster. */
export interface SavedContext {
  /** The address of the REST API, in the syntax of `--host`. */
  readonly host: string
  readonly token?: string | undefined
  /** Additional certificates to trust, in PEM. */
  readonly ca?: string | undefined
}

/** The contexts of the user. The methods throw ExitError if they cannot use the file. */
export class SavedContexts {
  readonly #path: string | undefined

  constructor(io: Pick<Io, 'env'>) {
    this.#path = userFile(io, 'contexts.json')
  }

  async all(): Promise<Map<string, SavedContext>> {
    if (this.#path === undefined || !existsSync(this.#path)) return new Map()
    return this.#use((contexts) => new Map([...contexts].filter(([, each]) => typeof each?.host === 'string')))
  }

  /** @throws ExitError if there is no such context, so that a command never reaches another cluster instead */
  async get(name: string): Promise<SavedContext> {
    const context = (await this.all()).get(name)
    if (context !== undefined) return context
    throw new ExitError(`error : there is no context ${JSON.stringify(name)}`, 1, {
      hints: ['To list the contexts, run "ipfs-cluster-ctl context ls". To create one, use "context add".']
    })
  }

  set(name: string, context: SavedContext): Promise<void> {
    return this.#use((contexts) => contexts.set(name, context))
  }

  delete(name: string): Promise<void> {
    return this.#use((contexts) => contexts.delete(name))
  }

  async #use<T>(action: (contexts: Defaults<SavedContext>) => T): Promise<T> {
    return withUserFile(this.#path, async (path) => action(await openDefaults<SavedContext>(path)))
  }
}
