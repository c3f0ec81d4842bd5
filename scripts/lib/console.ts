import type { BuildOptions } from 'esbuild'
import { build, formatMessages } from 'esbuild'
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { promisify } from 'node:util'
import { brotliCompress, constants } from 'node:zlib'
import { licensesOf, packagesOf } from './licenses.ts'
import { root, SOURCE_CONDITION } from './project.ts'
import { isStale, writeRecord } from './stale.ts'

const SOURCE = join(root, 'packages/console/src')

/** Directory of the built web console: beside the program that serves it, and so in all packages of that. */
export const CONSOLE_DIRECTORY: string = join(root, 'packages/service/dist/bundle/console')

const PAGE = join(CONSOLE_DIRECTORY, 'index.html')

export const CONSOLE_OPTIONS: BuildOptions = {
  absWorkingDir: root,
  entryPoints: { main: join(SOURCE, 'main.tsx') },
  outdir: CONSOLE_DIRECTORY,
  bundle: true,
  format: 'esm',
  // The first with light-dark() of CSS.
  target: ['chrome123', 'firefox120', 'safari17.5'],
  conditions: [SOURCE_CONDITION],
  jsx: 'automatic',
  jsxImportSource: 'preact',
  // One script: all screens together are smaller than what loading them one by one would save.
  // The server lets browsers keep files with a hash in their name.
  entryNames: '[name]-[hash]',
  minify: true,
  legalComments: 'none',
  metafile: true,
  // A failed build throws its first errors. On a full disk, esbuild would log one for each file.
  logLevel: 'silent'
}

/** Builds the web console if it is out of date: the page with its script and style, each also compressed. */
export async function buildConsole(recipe: string, log: (text: string) => void): Promise<void> {
  if (!isStale(PAGE, recipe)) return
  log('Building the web console')
  const start = Date.now()
  rmSync(CONSOLE_DIRECTORY, { recursive: true, force: true })
  mkdirSync(CONSOLE_DIRECTORY, { recursive: true })
  const { metafile, warnings } = await build(CONSOLE_OPTIONS)
  for (const warning of await formatMessages(warnings, { kind: 'warning' })) log(warning)
  const outputs = Object.keys(metafile?.outputs ?? {}).map((path) => basename(path))
  writeFileSync(PAGE, pageWith(outputs))
  writeFileSync(join(CONSOLE_DIRECTORY, 'icon.svg'), readFileSync(join(SOURCE, 'icon.svg')))
  await Promise.all(readdirSync(CONSOLE_DIRECTORY).map((name) => compress(join(CONSOLE_DIRECTORY, name))))
  const inputs = Object.keys(metafile?.inputs ?? {})
  writeFileSync(join(CONSOLE_DIRECTORY, 'LICENSES.txt'), licensesOf(packagesOf(inputs)))
  const others = ['index.html', 'icon.svg'].map((name) => `packages/console/src/${name}`)
  writeRecord(PAGE, recipe, [...inputs, ...others], start)
}

/** The page, with the names of the built files in place of `main.js` and `main.css`. */
function pageWith(outputs: readonly string[]): string {
  const page = readFileSync(join(SOURCE, 'index.html'), 'utf8')
  return page.replace(/main\.(js|css)/g, (name, extension: string) => {
    return outputs.find((output) => output.startsWith('main-') && output.endsWith(`.${extension}`)) ?? name
  })
}

async function compress(path: string): Promise<void> {
  const params = { [constants.BROTLI_PARAM_QUALITY]: constants.BROTLI_MAX_QUALITY }
  writeFileSync(`${path}.br`, await promisify(brotliCompress)(readFileSync(path), { params }))
}
