/**
 * Compiles `ipfs-cluster-ctl` to one executable. Bun runs this script, since its command line loads no plugins.
 *
 * @example
 * bun scripts/lib/compile-ctl.ts '{"outfile":"ipfs-cluster-ctl","form":"bytecode"}'
 */
import { writeFileSync } from 'node:fs'
import { lazyBases } from './lazy-bases.ts'
import { noPaths } from './no-paths.ts'
import { root, SOURCE_CONDITION } from './project.ts'

/** Options of the executable, as JSON on the command line. */
export interface CtlExecutable {
  /** Path of the executable. */
  readonly outfile: string
  /**
   * Machine code takes a third less processor time, but Bun makes it only for its own platform, and only of sources without
   * type errors (docs/decisions/0003-ctl-executable.md).
   */
  readonly form: 'machine-code' | 'bytecode'
  /** File for Bun's description of the inputs and chunks. */
  readonly metafile?: string
  /** Platform, in the words of Bun. @default this one */
  readonly target?: string
  /** Bun for that platform. */
  readonly executablePath?: string
}

/** The part of Bun's API that is used here. Its own types would replace those of Node everywhere. */
interface BunBundler {
  build(options: object): Promise<{ readonly metafile: object }>
}

const { form, metafile, ...executable } = JSON.parse(process.argv[2] ?? '') as CtlExecutable
const { Bun } = globalThis as unknown as { Bun: BunBundler }

const { compile, ...options } = {
  // Checks of bounds cost nothing measurable. With `proof-checks` a long list would take 70 % longer.
  'machine-code': { compile: { aot: true, aotHarden: 'bounds-checks' }, plugins: [noPaths] },
  bytecode: {
    // Most runs are too short for compiling code early to pay off.
    compile: { jitPolicy: 100 },
    bytecode: true,
    // Commands load only the chunks that they need. Few large ones, since loading a chunk takes 0.1 ms.
    splitting: true,
    minChunkSize: 16_384,
    plugins: [noPaths, lazyBases]
  }
}[form]

process.chdir(root)
const result = await Bun.build({
  ...options,
  entrypoints: ['packages/ctl/src/main.ts'],
  compile: {
    ...executable,
    ...compile,
    // It must not read configuration files of the current folder.
    autoloadDotenv: false,
    autoloadBunfig: false
  },
  minify: true,
  format: 'esm',
  conditions: [SOURCE_CONDITION],
  // Commands that need libp2p are run by the Node bundle, which the executable starts.
  external: ['@ipfs-cluster/client/libp2p', 'typescript'],
  metafile: true
})
if (metafile !== undefined) writeFileSync(metafile, JSON.stringify(result.metafile))
