import type { AliasVersion } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { CommandContext } from '@ipfs-cluster/cli-kit'
import type { ClusterClient } from '@ipfs-cluster/client'
import { isFatal } from '@ipfs-cluster/snapshots/errors'
import { findAlias, openSnapshot } from '@ipfs-cluster/snapshots/run'
import type { Member, ReadCache, Resource } from '@ipfs-cluster/snapshots/tree'
import { LRUCache } from 'lru-cache'
import { isVersion } from '../alias/arguments.ts'
import { EXIT } from '../exit-status.ts'
import { locateVersion } from '../get/locate.ts'
import type { ReaderFlags } from '../get/locate.ts'
import { sessionOf } from '../get/session.ts'
import type { Globals } from '../globals.ts'
import { explain, presented } from '../snapshot-errors.ts'
import type { Served, Warn } from './interface.ts'

/** Maximum number of versions in memory. Each caches its index and one page. */
const MAX_OPEN = 16

/** An alias, and how to read it. */
export interface AliasSource extends ReaderFlags {
  readonly client: ClusterClient
  readonly io: CommandContext<Globals>
  /** The addresses of the peers. */
  readonly hosts: readonly string[]
  /** The name of the alias, as the user typed it. */
  readonly name: string
  /** Shared by all versions. */
  readonly cache: ReadCache
  /** Aborts when the server stops. */
  readonly signal: AbortSignal
  readonly onWarning: Warn
}

/**
 * The content of one version. A single file is served under the name of the alias.
 *
 * @param version - a number or an ID. Defaults to the version that is current now
 * @throws like `openSnapshot`
 */
export async function openVersion(source: AliasSource, version?: string): Promise<Served> {
  const { client, io, hosts, name, cache, signal, onWarning } = source
  const location = locateVersion(io, source, name, version)
  const tree = await openSnapshot(client, { ...sessionOf(io, hosts), ...location, signal, onWarning })
  const listed = (await findAlias(client, name))?.versions.filter(({ cid }) => cid.equals(tree.root))
  const created = (listed?.find((each) => each.version === version) ?? listed?.[0])?.created
  const served: Served = { find: (steps, each) => tree.find(steps, each, cache) }
  return withDefaultTime(await asDirectory(served, source), new Date(created?.toMilliseconds() ?? Date.now()))
}

async function asDirectory(tree: Served, { name, signal: end }: AliasSource): Promise<Served> {
  const top = await tree.find([], end)
  if (top?.type !== 'file') return tree
  const { size, tag, modified } = top
  const member = { name: name.slice(name.indexOf(':') + 1), type: 'file', size, tag, modified } as const
  return {
    async find(steps, signal) {
      if (steps.length === 0) return { type: 'directory', members: () => [member] }
      return steps.join('/') === member.name ? tree.find([], signal) : undefined
    }
  }
}

/** Gives `time` to entries without a stored time, which clients would otherwise date to 1901 or 1970. */
function withDefaultTime(served: Served, time: Date): Served {
  return {
    async find(steps, signal) {
      const found = await served.find(steps, signal)
      const modified = found?.modified ?? time
      if (found?.type !== 'directory') return found && { ...found, modified }
      const members = found.members.bind(found)
      async function* dated(): AsyncGenerator<Member, void, void> {
        for await (const member of members()) yield { ...member, modified: member.modified ?? time }
      }
      return { ...found, modified, members: dated }
    }
  }
}

/** A directory for each version that has reached its replicas, such as `2026-01-05T023000Z_7-3f9a1c`. */
export class AllVersions implements Served {
  readonly #source: AliasSource
  /** The versions by the names of their directories. */
  #versions = new Map<string, AliasVersion>()
  readonly #open = new LRUCache<string, Promise<Served>>({ max: MAX_OPEN })

  private constructor(source: AliasSource) {
    this.#source = source
  }

  /** @throws like `openSnapshot` for the current version, unless that is only damaged or absent */
  static async open(source: AliasSource): Promise<AllVersions> {
    const all = new AllVersions(source)
    await all.#refresh()
    // The current version is opened, because only it reveals a replay. If it is damaged, the others are needed most, so
    // that causes only a warning.
    await openVersion(source).catch((error: unknown) => {
      const shown = presented(error)
      if (isFatal(error) || (shown instanceof ExitError && shown.exitCode !== EXIT.refused)) throw error
      source.onWarning(`cannot read the current version: ${explain(error)}`)
    })
    return all
  }

  async find([directory, ...steps]: readonly string[], signal: AbortSignal): Promise<Resource | undefined> {
    if (directory === undefined || !this.#versions.has(directory)) await this.#refresh(signal)
    if (directory === undefined) {
      const members = [...this.#versions].map(
        ([name, { created }]) => ({ name, type: 'directory', modified: new Date(created.toMilliseconds()) }) as const
      )
      return { type: 'directory', modified: members[0]?.modified, members: () => members }
    }
    const version = this.#versions.get(directory)?.version
    return version === undefined ? undefined : (await this.#treeOf(version)).find(steps, signal)
  }

  async #refresh(signal = this.#source.signal): Promise<void> {
    const { versions } = await this.#source.client.aliases.get(this.#source.name, { signal })
    const ready = versions.filter(({ state, version }) => ['current', 'previous'].includes(state) && isVersion(version))
    this.#versions = new Map(ready.map((each) => [directoryOf(each), each]))
  }

  #treeOf(version: string): Promise<Served> {
    let tree = this.#open.get(version)
    if (tree === undefined) {
      const onWarning: Warn = (text) => this.#source.onWarning(`version ${version}: ${text}`)
      tree = openVersion({ ...this.#source, onWarning }, version)
      this.#open.set(version, tree)
      tree.catch(() => this.#open.delete(version))
    }
    return tree
  }
}

/** Returns the directory name of a version. It contains no colon, which some file systems refuse. */
function directoryOf({ created, version, isIncomplete }: AliasVersion): string {
  const date = new Date(created.toMilliseconds()).toISOString().replaceAll(/:|\.\d+/g, '')
  return `${date}_${version}${isIncomplete === true ? '_incomplete' : ''}`
}
