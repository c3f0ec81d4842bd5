import { oclifManifest } from '@ipfs-cluster/cli-kit/oclif'
import {
  copyFileSync,
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { linksOf } from './docs/markdown.ts'
import { npm } from './npm.ts'
import { root, runNode, toolPath } from './project.ts'
import { NAMES, SOURCE_SCOPE } from './release/names.ts'
import type { Names } from './release/names.ts'
import { copyBundle, LICENSES, programFiles, PROGRAMS } from './release/program-files.ts'
import type { ProgramName } from './release/program-files.ts'

/** The package.json of a directory in `packages`. */
export interface Manifest {
  readonly name: string
  readonly version: string
  readonly private?: boolean
  readonly description?: string
  readonly repository?: unknown
  readonly files?: readonly string[]
  readonly dependencies?: Dependencies
  readonly optionalDependencies?: Dependencies
  readonly peerDependencies?: Dependencies
}

type Dependencies = Readonly<Record<string, string>>

const SCOPE = `${SOURCE_SCOPE}/`
const UNSTABLE_NOTICE = '**This library is unstable.** Any release can change its API, so depend on an exact version.'
const INTERNAL_NOTICE = 'Internal code of IPFS Cluster. Do not import it: any release can change or remove it.'

const programs = new Map(PROGRAMS.map((program) => [programFiles(program).directory, program]))
const workspace = new Map(
  globSync('{*,lib/*}/package.json', { cwd: join(root, 'packages') })
    .map((path) => dirname(path))
    .sort()
    .map((directory) => [directory, readManifest(join(root, 'packages', directory))])
)

/**
 * Manifests as they are published, by their directory in `packages`. A library follows its dependencies.
 *
 * A private library is published only if a public one needs it, and then as `SCOPE/internal-NAME`. Bundling it
 * into each public library instead would duplicate its classes, which breaks `instanceof` and their types.
 */
export function manifests(): Map<string, Manifest> {
  const published = new Map<string, Manifest>()
  const add = (directory: string): void => {
    const source = workspace.get(directory)
    if (source === undefined || published.has(directory)) return
    const program = programs.get(directory)
    if (program === undefined) {
      const needed = Object.keys({ ...source.dependencies, ...source.peerDependencies })
      for (const name of needed) if (name.startsWith(SCOPE)) add(directoryOf(name.slice(SCOPE.length)))
    }
    published.set(directory, program === undefined ? libraryManifest(source) : programManifest(program, source))
  }
  for (const [directory, source] of workspace) if (source.private !== true) add(directory)
  return published
}

/**
 * Creates the tarballs that are published on npm: libraries compiled, with sources and types; programs as bundles,
 * which have few dependencies.
 *
 * @param packages - entries of {@link manifests}; programs must be built
 * @param destination - directory for the tarballs; created if missing
 * @returns paths of the tarballs
 * @throws Error if a package does not compile or cannot be packed
 */
export async function packPackages(packages: ReadonlyMap<string, Manifest>, destination: string): Promise<string[]> {
  const libraries = [...packages.keys()].filter((name) => !programs.has(name)).map((name) => `packages/${name}`)
  const suites = libraries.map((each) => `${each}/tsconfig.suites.json`).filter((path) => existsSync(join(root, path)))
  // The compiler of `npm run typecheck`. Another one would discard its output, and compile everything again.
  const compiler = toolPath('typescript-native/bin/tsc')
  if (libraries.length > 0 && (await runNode([compiler, '-b', ...libraries, ...suites])) !== 0) {
    throw new Error('the packages do not compile')
  }
  for (const directory of libraries) removeOrphans(join(root, directory))
  mkdirSync(destination, { recursive: true })
  const staged = mkdtempSync(join(tmpdir(), 'ipfs-cluster-pack-'))
  try {
    const sources = await Promise.all(
      Array.from(packages, async ([name, manifest]) => await stage(name, manifest, join(staged, name)))
    )
    const packed = npm(['pack', '--json', '--ignore-scripts', `--pack-destination=${destination}`, ...sources])
    return (JSON.parse(packed) as { filename: string }[]).map(({ filename }) => join(destination, filename))
  } finally {
    rmSync(staged, { recursive: true, force: true })
  }
}

/** Removes compiled files of deleted sources, which TypeScript keeps and npm would publish. */
function removeOrphans(directory: string): void {
  const compiled = join(directory, 'dist')
  for (const path of readdirSync(compiled, { recursive: true, encoding: 'utf8' })) {
    const source = /^(.*)\.(?:d\.ts|js)(?:\.map)?$/.exec(path)?.[1]
    const sources = path.startsWith('test-suites') ? directory : join(directory, 'src')
    if (source !== undefined && !existsSync(join(sources, `${source}.ts`))) rmSync(join(compiled, path))
  }
}

/** Creates the package of `packages/NAME` in a directory. Returns the directory. */
async function stage(name: string, manifest: Manifest, directory: string): Promise<string> {
  const source = join(root, 'packages', name)
  const program = programs.get(name)
  if (program === undefined) {
    // npm applies the exclusions.
    const included = readManifest(source).files?.filter((path) => !path.startsWith('!')) ?? []
    for (const path of included) cpSync(join(source, path), join(directory, path), { recursive: true })
    for (const path of globSync('**/*.{js,ts}', { cwd: directory })) {
      writeFileSync(join(directory, path), rename(readFileSync(join(directory, path), 'utf8'), NAMES))
    }
  } else {
    copyBundle(program, directory)
    writeFileSync(join(directory, 'oclif.manifest.json'), JSON.stringify(await oclifManifest(source)))
  }
  writeFileSync(join(directory, 'README.md'), publishedReadme(name))
  for (const license of LICENSES) copyFileSync(join(root, license), join(directory, license))
  writeFileSync(join(directory, 'package.json'), `${JSON.stringify(manifest, undefined, 2)}\n`)
  return directory
}

/**
 * The README of `packages/NAME` for npm, where relative links lead nowhere. They become links to the tag of this version,
 * or plain text if no repository is set.
 */
export function publishedReadme(name: string, names = NAMES): string {
  if (isPrivate(name)) return `${INTERNAL_NOTICE}\n`
  const directory = join('packages', name)
  const { version } = readManifest(join(root, directory))
  const page = readFileSync(join(root, directory, 'README.md'), 'utf8')
  const linked = linksOf(page).reduceRight((result, { text, path, hash, start, end }) => {
    if (path === '') return result
    const url = `https://github.com/${names.repository}/blob/v${version}/${join(directory, path)}${hash}`
    return result.slice(0, start) + (names.repository === undefined ? text : `[${text}](${url})`) + result.slice(end)
  }, page)
  return rename(programs.has(name) ? linked : linked.replace(/^# .*\n/, `$&\n${UNSTABLE_NOTICE}\n`), names)
}

/** The published manifest of a library. */
export function libraryManifest(source: Manifest, names = NAMES): Manifest {
  // lerna does not update peer dependencies, so the source accepts any version of our own packages.
  const peers = Object.entries(source.peerDependencies ?? {}).map(
    ([name, range]) => [name, name.startsWith(SCOPE) ? source.version : range] as const
  )
  const manifest = {
    ...without(source, ['private', 'devDependencies']),
    ...repositoryField(names),
    description: source.private === true ? INTERNAL_NOTICE : `${source.description} (unstable API)`,
    ...(peers.length > 0 && { peerDependencies: Object.fromEntries(peers) }),
    files: [...(source.files ?? []), ...LICENSES]
  }
  return JSON.parse(rename(JSON.stringify(manifest), names)) as Manifest
}

/** The published manifest of a program: it exports nothing, and omits the dependencies that are in the bundle. */
export function programManifest(program: ProgramName, source: Manifest, names = NAMES): Manifest {
  const { packages, hasNode } = programFiles(program)
  return {
    ...without(source, ['exports', 'files', 'sideEffects', 'devDependencies']),
    ...repositoryField(names),
    dependencies: Object.fromEntries(packages.map((each) => [each, readManifest(toolPath(each)).version])),
    // npm installs the one addon that fits the machine.
    ...(hasNode && { optionalDependencies: readManifest(toolPath('@chainsafe/libp2p-quic')).optionalDependencies })
  }
}

function without(manifest: Manifest, fields: readonly string[]): Manifest {
  return Object.fromEntries(Object.entries(manifest).filter(([field]) => !fields.includes(field))) as Manifest
}

/** npm requires this field for provenance. */
function repositoryField({ repository }: Names): Pick<Manifest, 'repository'> {
  return repository === undefined
    ? {}
    : { repository: { type: 'git', url: `git+https://github.com/${repository}.git` } }
}

/** Replaces the names of libraries with their published names. */
function rename(text: string, { scope }: Names): string {
  return text.replaceAll(new RegExp(`${SCOPE}([\\w-]+)`, 'g'), (_, name: string) =>
    isPrivate(directoryOf(name)) ? `${scope}/internal-${name}` : `${scope}/${name}`
  )
}

/** The directory in `packages` of a package name without its scope. */
function directoryOf(name: string): string {
  return workspace.has(name) ? name : `lib/${name}`
}

function isPrivate(directory: string): boolean {
  return workspace.get(directory)?.private === true
}

function readManifest(directory: string): Manifest {
  return JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8')) as Manifest
}
