import { dirname, join } from 'node:path'
import type { Io } from '@ipfs-cluster/cli-kit'
import { originOf } from '@ipfs-cluster/client'
import type { Endpoint } from '@ipfs-cluster/client'
import { defaultsFile, openDefaults, readDefaults, withUserFile } from '../user-defaults.ts'

/** The token that `login` saves for a list of hosts. The methods throw ExitError if they cannot use the file. */
export class SavedLogin {
  readonly #path: string | undefined
  /** One key per host. A key includes the scheme, so a token from an HTTPS login is never sent over HTTP. */
  readonly #keys: readonly string[]

  constructor(io: Pick<Io, 'env'>, hosts: readonly (Endpoint | { readonly address: string })[]) {
    const defaults = defaultsFile(io)
    this.#path = defaults && join(dirname(defaults), 'logins.json')
    this.#keys = hosts.map(addressOf)
  }

  /** Returns the saved token, or undefined unless all hosts share it, because a failover sends it to each of them. */
  async read(): Promise<{ token: string } | undefined> {
    if (this.#path === undefined) return undefined
    const saved = await withUserFile(this.#path, readDefaults)
    const [token, ...others] = this.#keys.map((key) => saved[key])
    return token !== undefined && others.every((other) => other === token) ? { token } : undefined
  }

  async save(token: string): Promise<void> {
    const entries = Object.fromEntries(this.#keys.map((key) => [key, token]))
    await withUserFile(this.#path, async (path) => (await openDefaults(path)).set(entries))
  }

  /** Removes a token from every host for which it is saved. */
  async remove(token: string): Promise<void> {
    await withUserFile(this.#path, async (path) => {
      const logins = await openDefaults(path)
      for (const [key, each] of logins) if (each === token) logins.delete(key)
    })
  }
}

/** Identifies a host in the files of the user. */
export function addressOf(host: Endpoint | { readonly address: string }): string {
  return 'address' in host ? host.address : (host.unixPath ?? originOf(host))
}
