import { oclifManifest } from '@ipfs-cluster/cli-kit/oclif'
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { npm } from './npm.ts'
import { root, runNode, toolPath } from './project.ts'
import { copyBundle, LICENSES, programFiles, PROGRAMS } from './release/program-files.ts'
import type { ProgramName } from './release/program-files.ts'

/** The package.json of a directory in `packages`. */
export interface Manifest {
  readonly name: string
  readonly version: string
  readonly private?: boolean
  readonly description?: string
  readonly license?: string
  readonly bin?: Readonly<Record<string, string>>
  /** Where oclif's tools find the commands. */
  readonly oclif?: object
  readonly dependencies?: Readonly<Record<string, string>>
  readonly optionalDependencies?: Readonly<Record<string, string>>
}

/** Manifests of all published packages of this repository by their directory in `packages`. */
export function manifests(): Map<string, Manifest> {
  const directories = readdirSync(join(root, 'packages')).filter((name) =>
    existsSync(join(root, 'packages', name, 'package.json'))
  )
  const all = directories.map((name) => [name, readManifest(join(root, 'packages', name))] as const)
  // The web console is part of the program that serves it.
  return new Map(all.filter(([, manifest]) => manifest.private !== true))
}

/**
 * Creates the tarballs that are published on npm: libraries compiled, with sources and types; programs as bundles,
 * which have few dependencies.
 *
 * @param directories - names of directories in `packages`; programs must be built
 * @param destination - directory for the tarballs; created if missing
 * @returns paths of the tarballs
 * @throws Error if a package does not compile or cannot be packed
 */
export async function packPackages(directories: readonly string[], destination: string): Promise<string[]> {
  const programs = new Map(PROGRAMS.map((program) => [programFiles(program).directory, program]))
  const libraries = directories.filter((name) => !programs.has(name)).map((name) => `packages/${name}`)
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
      directories.map(async (name) => {
        const program = programs.get(name)
        return program === undefined ? join(root, 'packages', name) : await stageProgram(program, join(staged, name))
      })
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

/** Creates the package of a program in a directory. Returns the directory. */
async function stageProgram(program: ProgramName, directory: string): Promise<string> {
  const source = join(root, 'packages', programFiles(program).directory)
  copyBundle(program, directory)
  copyFileSync(join(source, 'README.md'), join(directory, 'README.md'))
  for (const name of LICENSES) copyFileSync(join(root, name), join(directory, name))
  writeFileSync(join(directory, 'package.json'), `${JSON.stringify(programManifest(program), undefined, 2)}\n`)
  writeFileSync(join(directory, 'oclif.manifest.json'), JSON.stringify(await oclifManifest(source)))
  return directory
}

/** The manifest of a program's package, without the dependencies that are in the bundle. */
function programManifest(program: ProgramName): object {
  const { directory, packages, hasNode } = programFiles(program)
  const { name, version, description, license, bin, oclif } = readManifest(join(root, 'packages', directory))
  // npm installs the one addon that fits the machine.
  const addons = hasNode ? readManifest(toolPath('@chainsafe/libp2p-quic')).optionalDependencies : {}
  const optionalDependencies = { ...addons, ...readManifest(root).optionalDependencies }
  return {
    name,
    version,
    description,
    license,
    type: 'module',
    bin,
    oclif,
    // Any Node can install it: if the Node on PATH is too old, the program runs with the one of optionalDependencies.
    engines: { node: '>=18' },
    dependencies: Object.fromEntries(packages.map((each) => [each, readManifest(toolPath(each)).version])),
    optionalDependencies
  }
}

function readManifest(directory: string): Manifest {
  return JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8')) as Manifest
}
