import { basename, isAbsolute, relative, resolve, sep } from 'node:path'
import { parseMultiaddr } from '@ipfs-cluster/api'
import { ConfigError } from './errors.ts'
import type { PeerDirectory } from './directory.ts'
import { address, addresses, addressList, path as pathKind } from './schema/kinds.ts'
import type { Kind } from './schema/kinds.ts'
import { COMPONENTS } from './layout.ts'
import type { ServiceConfig } from './layout.ts'
import { camel, defaultOf, eachOption } from './schema/option.ts'
import type { Option } from './schema/option.ts'
import { valueOf } from './service-config.ts'

/** An option with the object and property that hold its value. */
interface Place {
  /** Keys in the file, the section first. */
  readonly path: readonly string[]
  readonly option: Option
  readonly holder: Record<string, unknown>
  readonly name: string
}

/**
 * Refuses a fetched configuration with a path outside the directory of the peer, or to one of the peer's own files: the
 * publisher must not choose which files are read and written on this machine. Makes Raft's `data_folder` absolute,
 * because it would be relative to the working directory.
 *
 * @throws ConfigError if an option names such a path, with the location of the option
 */
export function requireOwnPaths(config: ServiceConfig, directory: PeerDirectory): void {
  for (const { path, option, holder, name } of placesOf(config)) {
    for (const file of filesNamedBy(option.kind, holder[name])) {
      if (isFree(file, directory)) continue
      const allowed =
        `a path in ${directory.path}. To use another path, set it in an environment variable or a local ` +
        'service.json'
      throw new ConfigError(`${path.join('.')} of a remote configuration must be inside the peer directory`, {
        path,
        found: JSON.stringify(file),
        allowed
      })
    }
  }
  const { raft } = config.consensus
  if (raft !== undefined && raft.dataFolder !== '') raft.dataFolder = resolve(directory.path, raft.dataFolder)
}

/** Resets paths that {@link requireOwnPaths} would refuse to their defaults, except for Unix sockets. */
export function resetForeignPaths(config: ServiceConfig, directory: PeerDirectory): void {
  for (const { option, holder, name } of placesOf(config)) {
    if (option.kind !== pathKind) continue
    if (!filesNamedBy(option.kind, holder[name]).every((file) => isFree(file, directory)))
      holder[name] = defaultOf(option)
  }
}

function* placesOf(config: ServiceConfig): Generator<Place> {
  for (const component of COMPONENTS) {
    const { section } = component
    const value = valueOf(config, component)
    if (value === undefined) continue
    for (const [keys, option] of eachOption(section.options)) {
      const names = keys.map(camel)
      const holder = names.slice(0, -1).reduce((group, key) => group[key] as Record<string, unknown>, value)
      yield { path: [section.key, ...keys], option, holder, name: names.at(-1) ?? '' }
    }
  }
}

/** Paths in a value: the value itself, or the Unix sockets among its addresses. */
function filesNamedBy(kind: Kind<unknown>, value: unknown): string[] {
  if (kind === pathKind) return value === '' ? [] : [value as string]
  if (kind !== address && kind !== addresses && kind !== addressList) return []
  return [value as string | string[]]
    .flat()
    .flatMap((text) => (text === '' ? [] : parseMultiaddr(text)))
    .flatMap(({ protocol, value: file }) => (protocol === 'unix' ? [file] : []))
}

/** True if a path is within the directory, and is not one of the peer's own files. */
function isFree(file: string, directory: PeerDirectory): boolean {
  const inside = relative(directory.path, resolve(directory.path, file))
  const [first = ''] = inside.split(sep)
  if (first === '' || first === '..' || isAbsolute(inside)) return false
  // The default path of the peerstore is allowed.
  const own = Object.values({ ...directory }).filter((path) => path !== directory.path && path !== directory.peerstore)
  return !own.some((path) => basename(path) === first)
}
