import type { BuildOptions, Plugin } from 'esbuild'
import { build, formatMessages, stop } from 'esbuild'
import { spawnSync } from 'node:child_process'
import {
  chmodSync,
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync
} from 'node:fs'
import { basename, dirname, join, relative } from 'node:path'
import type { CtlExecutable } from './compile-ctl.ts'
import { buildConsole, CONSOLE_OPTIONS } from './console.ts'
import { addCpuCheck } from './cpu-check.ts'
import { lazyCommonJs } from './lazy-commonjs.ts'
import { licensesOf, packagesOf } from './licenses.ts'
import { lazyBuiltins } from './lazy-builtins.ts'
import { BIN_DIRECTORY, root, SOURCE_CONDITION } from './project.ts'
import { asLicense, inlineNotices } from './release/native-notices.ts'
import { isStale, writeRecord, recipeHash } from './stale.ts'
import { ssdpVersion } from './ssdp-version.ts'
import { findBun, toolDirectory } from './tools.ts'

/**
 * A program bundled for Node: a main file, and chunks that are loaded on demand. If the program has commands, `oclif.mjs` is
 * beside the chunks, which oclif's tools load.
 *
 * Without chunks, esbuild may leave out the initialization of a module that is also loaded on demand.
 */
interface Bundle {
  entry: string
  product: string
  /** Directory of the chunks, next to the main file. */
  chunks: string
}

const NODE_ENTRY = 'packages/ipfs-node/src/main.ts'
const CTL_ENTRY = 'packages/ctl/src/main.ts'
const CTL_EXECUTABLE = 'packages/ctl/dist/bin/ipfs-cluster-ctl'

/** Bun's description of the sources in the executable of ctl. */
const CTL_METAFILE = `${CTL_EXECUTABLE}.meta.json`

const SERVICE: Bundle = {
  entry: 'packages/service/src/main.ts',
  product: 'packages/service/dist/bundle/ipfs-cluster-service.mjs',
  chunks: 'ipfs-cluster-service'
}

const BUNDLES: readonly Bundle[] = [
  SERVICE,
  { entry: NODE_ENTRY, product: 'packages/service/dist/bundle/ipfs-node.mjs', chunks: 'ipfs-node' },
  {
    entry: 'packages/follow/src/main.ts',
    product: 'packages/follow/dist/bundle/ipfs-cluster-follow.mjs',
    chunks: 'ipfs-cluster-follow'
  },
  { entry: NODE_ENTRY, product: 'packages/follow/dist/bundle/ipfs-node.mjs', chunks: 'ipfs-node' },
  { entry: CTL_ENTRY, product: 'packages/ctl/dist/bundle/ipfs-cluster-ctl.mjs', chunks: 'ipfs-cluster-ctl' }
]

const ESBUILD: BuildOptions = {
  absWorkingDir: root,
  bundle: true,
  platform: 'node',
  format: 'esm',
  target: 'node26.15',
  conditions: [SOURCE_CONDITION],
  // Native addons are loaded from node_modules at run time, and oclif needs TypeScript only for uncompiled commands.
  external: ['@node-rs/crc32', 'classic-level', 'typescript'],
  // Bundled CommonJS modules still call require().
  banner: {
    js: "const require = process.getBuiltinModule('node:module').createRequire(import.meta.url);"
  },
  minifySyntax: true,
  minifyWhitespace: true,
  plugins: [ssdpVersion, lazyBuiltins, lazyCommonJs],
  sourcemap: 'linked',
  metafile: true,
  // A failed build throws its first errors. On a full disk, esbuild would log one for each file.
  logLevel: 'silent'
}

/**
 * Builds programs that are missing or out of date, and links them into `dist/bin`.
 *
 * @throws Error if a source has an error, or the disk is full
 */
export async function buildPrograms(log: (text: string) => void): Promise<void> {
  try {
    await buildStale(log)
  } catch (cause) {
    // The errors of esbuild have no code.
    if (!/no space left on device|quota exceeded|EDQUOT/i.test(String(cause))) throw cause
    throw new Error(`Cannot build: the disk is full. Free 300 MB for ${root}, then run the command again.`, { cause })
  }
}

async function buildStale(log: (text: string) => void): Promise<void> {
  const recipe = recipeHash(
    [
      'build.ts',
      'compile-ctl.ts',
      'console.ts',
      'cpu-check.ts',
      'licenses.ts',
      'lazy-builtins.ts',
      'lazy-commonjs.ts',
      'release/native-notices.ts',
      'ssdp-version.ts',
      'stale.ts',
      ...globSync('../notices/*', { cwd: import.meta.dirname }).sort()
    ].map((name) => join(import.meta.dirname, name)),
    JSON.stringify([ESBUILD, CONSOLE_OPTIONS])
  )
  await Promise.all([...BUNDLES.map(async (bundle) => buildBundle(bundle, recipe, log)), buildConsole(recipe, log)])
  // The process of esbuild would keep up to 2 GB while the tests or the demo cluster run.
  await stop()
  buildCtl(recipeHash([join(toolDirectory('bun'), 'package-lock.json')], recipe), log)
  linkPrograms()
}

async function buildBundle(bundle: Bundle, recipe: string, log: (text: string) => void): Promise<void> {
  const product = join(root, bundle.product)
  if (!existsSync(join(root, bundle.entry)) || !isStale(product, recipe)) return
  log(`Building ${bundle.product}`)
  const start = Date.now()
  const result = await build({ ...ESBUILD, ...entriesOf(bundle) })
  for (const warning of await formatMessages(result.warnings, { kind: 'warning' })) log(warning)
  removeStaleChunks(join(dirname(product), bundle.chunks), result.metafile?.outputs ?? {})
  const inputs = Object.keys(result.metafile?.inputs ?? {})
  const packages = [...packagesOf(inputs)]
  const inlined = inlineNotices(packages.map((each) => join(root, each)))
  writeFileSync(`${product}.LICENSES.txt`, licensesOf(packages, inlined.map(asLicense)))
  writeRecord(product, recipe, inputs, start)
}

/**
 * Builds another version of the service for a test, from the built programs and sources that a plugin changes.
 *
 * @param directory - two levels below the root, where the launcher finds Node.js and the native addons
 * @returns the directory of its programs
 */
export async function buildVariant(directory: string, plugin: Plugin): Promise<string> {
  const original = join(root, 'packages/service')
  const bins = join(directory, 'bin')
  for (const path of ['package.json', 'bin', 'dist'])
    cpSync(join(original, path), join(directory, path), {
      recursive: true,
      filter: (file) => !/\.map$|compile-cache/.test(file)
    })
  const product = join(directory, relative(original, join(root, SERVICE.product)))
  const plugins = [plugin, ...(ESBUILD.plugins ?? [])]
  await build({ ...ESBUILD, ...entriesOf({ ...SERVICE, product }), plugins, sourcemap: false })
  await stop()
  symlinkSync(join(BIN_DIRECTORY, 'ipfs-cluster-ctl'), join(bins, 'ipfs-cluster-ctl'))
  return bins
}

/** Removes chunks of earlier builds, which have other names and would be published with the package. */
function removeStaleChunks(directory: string, outputs: object): void {
  const current = new Set(Object.keys(outputs).map((path) => join(root, path)))
  if (!existsSync(directory)) return
  for (const name of readdirSync(directory)) if (!current.has(join(directory, name))) rmSync(join(directory, name))
}

function entriesOf({ entry, product, chunks }: Bundle): BuildOptions {
  const commands = join(dirname(entry), 'oclif.ts')
  return {
    entryPoints: {
      [basename(product, '.mjs')]: entry,
      ...(existsSync(join(root, commands)) && { [`${chunks}/oclif`]: commands })
    },
    splitting: true,
    outdir: dirname(product),
    chunkNames: `${chunks}/[name]-[hash]`,
    outExtension: { '.js': '.mjs' }
  }
}

/** Compiles ctl to an executable as in releases. Until Bun is installed, the slower Node bundle is used. */
function buildCtl(recipe: string, log: (text: string) => void): void {
  const product = join(root, CTL_EXECUTABLE)
  if (!isStale(product, recipe)) return
  // The launcher would prefer an outdated executable to the current bundle.
  rmSync(product, { force: true })
  if (findBun() === undefined) return
  log(`Compiling ${CTL_EXECUTABLE}`)
  const start = Date.now()
  mkdirSync(dirname(product), { recursive: true })
  const temporary = `${product}.new`
  try {
    compileCtl({ outfile: temporary, metafile: join(root, CTL_METAFILE) })
  } catch (err) {
    rmSync(temporary, { force: true })
    log(`Using the slower Node bundle of ipfs-cluster-ctl. ${String(err)}`)
    return
  }
  // Atomic, and does not affect running processes.
  renameSync(temporary, product)
  const { inputs } = JSON.parse(readFileSync(join(root, CTL_METAFILE), 'utf8')) as { inputs: object }
  writeRecord(product, recipe, Object.keys(inputs), start)
}

/**
 * Compiles ctl to one executable.
 *
 * @throws Error if Bun fails or is missing
 */
export function compileCtl(executable: CtlExecutable): void {
  const bun = findBun()
  if (bun === undefined) throw new Error(`Bun is not available for ${process.platform}-${process.arch}`)
  const script = join(import.meta.dirname, 'compile-ctl.ts')
  const { status, stderr } = spawnSync(bun, [script, JSON.stringify(executable)], { encoding: 'utf8' })
  if (status !== 0) throw new Error(`Bun could not compile ipfs-cluster-ctl: ${stderr}`)
  const file = readFileSync(executable.outfile)
  addCpuCheck(file)
  writeFileSync(executable.outfile, file)
  chmodSync(executable.outfile, 0o755)
}

/** Links to the launchers, or to the executable of ctl, which saves starting a shell. */
function linkPrograms(): void {
  mkdirSync(BIN_DIRECTORY, { recursive: true })
  for (const program of ['service', 'follow', 'ctl']) {
    const name = `ipfs-cluster-${program}`
    const isCompiled = program === 'ctl' && existsSync(join(root, CTL_EXECUTABLE))
    const target = join(root, isCompiled ? CTL_EXECUTABLE : `packages/${program}/bin/${name}`)
    const temporary = `${BIN_DIRECTORY}.${process.pid}`
    symlinkSync(relative(BIN_DIRECTORY, target), temporary)
    renameSync(temporary, join(BIN_DIRECTORY, name))
  }
}
