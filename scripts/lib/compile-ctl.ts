/**
 * Compiles `ipfs-cluster-ctl` to one executable. Bun runs this script.
 *
 * @example
 * bun scripts/lib/compile-ctl.ts '{"outfile":"ipfs-cluster-ctl"}'
 */
import { writeFileSync } from 'node:fs'
import { root, SOURCE_CONDITION } from './project.ts'

/** Options of the executable, as JSON on the command line. */
export interface CtlExecutable {
  /** Path of the executable. */
  readonly outfile: string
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

const { metafile, ...executable } = JSON.parse(process.argv[2] ?? '') as CtlExecutable
const { Bun } = globalThis as unknown as { Bun: BunBundler }

process.chdir(root)
const result = await Bun.build({
  entrypoints: ['packages/ctl/src/main.ts'],
  compile: {
    ...executable,
    // It must not read configuration files of the current directory.
    autoloadDotenv: false,
    autoloadBunfig: false
  },
  bytecode: true,
  // Commands load only the chunks that they need.
  splitting: true,
  // oclif uses these to find plugins on disk, and ctl has none. Bun would replace them with paths of the checkout, so
  // releases would not be reproducible.
  define: { __dirname: '"/"', 'require.resolve': 'undefined' },
  minify: true,
  format: 'esm',
  conditions: [SOURCE_CONDITION],
  // Commands that need libp2p are run by the Node bundle, which the executable starts.
  external: ['@ipfs-cluster/client/libp2p', 'typescript'],
  metafile: true
})
if (metafile !== undefined) writeFileSync(metafile, JSON.stringify(result.metafile))
