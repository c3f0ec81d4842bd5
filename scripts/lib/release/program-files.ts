import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, join, relative, sep } from 'node:path'
import { lockedPackage } from '../lockfile.ts'
import type { LockedPackage } from '../lockfile.ts'
import { root, toolPath } from '../project.ts'
import { fetchPackage } from './platforms.ts'
import type { BundledPackage } from './sbom.ts'
import { strip } from './strip.ts'

interface ProgramFiles {
  /** Directory in `packages`. */
  readonly directory: string
  /** Packages with native addons, which are not in the bundle but loaded at run time. */
  readonly packages: readonly string[]
  /** True if it runs the embedded IPFS node, which loads the addon for QUIC. */
  readonly hasNode: boolean
}

/** Files that the programs need, besides Node. */
const FILES = {
  'ipfs-cluster-service': { directory: 'service', packages: ['@node-rs/crc32', 'classic-level'], hasNode: true },
  'ipfs-cluster-follow': { directory: 'follow', packages: ['@node-rs/crc32', 'classic-level'], hasNode: true },
  'ipfs-cluster-ctl': { directory: 'ctl', packages: [], hasNode: false }
} satisfies Record<string, ProgramFiles>

export type ProgramName = keyof typeof FILES

export const PROGRAMS = Object.keys(FILES) as readonly ProgramName[]

/** Files in the root directory that are part of every distributed package. */
export const LICENSES = ['LICENSE', 'LICENSE-APACHE', 'LICENSE-MIT']

/** Files of a bundle that are needed only for the next build. */
const BUILD_FILE = /\.map$|\.made-from\.json$/

/** Files of a package that are not needed at run time, except for licenses. */
const UNUSED = /^(deps|test|types)$|\.(cc|gyp|h|d\.ts)$|^(?!licen[cs]e).*\.md$/i

/**
 * Native addons of a program that have a package for each platform.
 *
 * @param platform - name in Node, such as `linux-x64`
 */
export function platformAddons(program: ProgramName, platform: string): LockedPackage[] {
  const { packages, hasNode } = programFiles(program)
  const names = [
    ...packages.filter((name) => name === '@node-rs/crc32'),
    ...(hasNode ? ['@chainsafe/libp2p-quic'] : [])
  ]
  const suffix = platform.startsWith('linux') ? `${platform}-gnu` : platform
  return names.map((name) => lockedPackage(`node_modules/${name}-${suffix}`))
}

/** Package directory of a program, and the packages that it loads at run time. */
export function programFiles(program: ProgramName): ProgramFiles {
  return FILES[program]
}

/**
 * Copies a program to a directory, where `bin/PROGRAM` starts it with `bin/node`, if that exists, or with the Node on
 * PATH. For ctl, copies the Node bundle, not the executable.
 *
 * @param platform - platform of the native addons by its name in Node, such as `linux-x64`
 * @default platform - the one of this machine
 */
export function copyProgram(
  program: ProgramName,
  directory: string,
  platform = `${process.platform}-${process.arch}`
): void {
  copyBundle(program, directory)
  for (const dependency of withDependencies(programFiles(program).packages)) {
    const from = toolPath(dependency)
    cpSync(from, join(directory, 'node_modules', dependency), {
      recursive: true,
      filter: (path) => path === from || isUsed(relative(from, path), platform)
    })
  }
  for (const addon of platformAddons(program, platform)) {
    cpSync(fetchPackage(addon), join(directory, 'node_modules', addon.name), { recursive: true })
  }
}

/** Adds Node to a directory of {@link copyProgram}. Returns its entry for the SBOM. */
export function copyNode(node: LockedPackage, directory: string): BundledPackage {
  const executable = readFileSync(join(fetchPackage(node), 'bin/node'))
  writeFileSync(join(directory, 'bin/node'), strip(executable), { mode: 0o755 })
  return { ...node, cpe: `cpe:2.3:a:nodejs:node.js:${node.version}:*:*:*:*:*:*:*` }
}

/** Copies a program without the packages that it loads at run time. */
export function copyBundle(program: ProgramName, directory: string): void {
  const source = join(root, 'packages', programFiles(program).directory)
  cpSync(join(source, 'bin'), join(directory, 'bin'), { recursive: true })
  cpSync(join(source, 'dist/bundle'), join(directory, 'dist/bundle'), {
    recursive: true,
    filter: (path) => !BUILD_FILE.test(path)
  })
}

/** Adds the direct and indirect dependencies to a list of packages. */
export function withDependencies(packages: readonly string[]): Set<string> {
  const found = new Set(packages)
  // The loop also visits packages that are added meanwhile.
  for (const name of found) {
    const { dependencies = {} } = JSON.parse(readFileSync(toolPath(`${name}/package.json`), 'utf8')) as {
      dependencies?: object
    }
    for (const dependency of Object.keys(dependencies)) found.add(dependency)
  }
  return found
}

function isUsed(path: string, platform: string): boolean {
  const [top, build] = path.split(sep)
  if (top !== 'prebuilds' || build === undefined) return !UNUSED.test(basename(path))
  // A build may support several processors: darwin-x64+arm64.
  const [os = '', archs = ''] = build.split('-')
  return archs.split('+').some((arch) => `${os}-${arch}` === platform)
}
