import { globSync, readFileSync } from 'node:fs'
import { SourceMap } from 'node:module'
import type { SourceMapping, SourceMapPayload } from 'node:module'
import { dirname, join, relative, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'

const ROOT = join(import.meta.dirname, '../..')

/** Code that loads code at run time. A method can also have the name `import`. */
const LOADERS = /(?<![\w.#]|async )import\((?:"([^"]+)"\))?|\b_createRequire\d*\(|\bnew _Worker\d*\(/g

/** An import that has run. V8 reports the position of its statement, counted from 1. */
interface Run {
  readonly scriptName: string
  readonly lineNumber: number
  readonly columnNumber: number
  readonly specifier: string
}

/** Environment variables that make Node programs append the imports that they run to a file. */
export function recordImports(log: string): Record<string, string> {
  return {
    IMPORT_LOG: log,
    NODE_OPTIONS: `--import=${new URL('programs/record-imports.mjs', import.meta.url).href}`
  }
}

/**
 * Finds the lazy imports of our sources in all bundles. Imports of one module by one source file count as one. Workers
 * and `createRequire` never count as run, because the bundler does not follow them.
 *
 * @param log - file of {@link recordImports}
 * @returns whether each has run, by a name such as `packages/lib/denylist/src/header.ts: import('yaml')`
 */
export function lazyImports(log: string): Map<string, boolean> {
  const runs = readFileSync(log, 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as Run)
  const byChunk = Map.groupBy(runs, ({ scriptName }) => scriptName)
  const imports = new Map<string, boolean>()
  for (const path of globSync('packages/*/dist/bundle/**/*.mjs', { cwd: ROOT })) {
    const chunk = join(ROOT, path)
    for (const [name, hasRun] of importsIn(chunk, byChunk.get(pathToFileURL(chunk).href) ?? []))
      imports.set(name, hasRun || imports.get(name) === true)
  }
  return imports
}

function* importsIn(chunk: string, runs: readonly Run[]): Generator<[name: string, hasRun: boolean]> {
  const sites = readFileSync(chunk, 'utf8')
    .split('\n')
    .flatMap((text, line) => Array.from(text.matchAll(LOADERS), (match) => ({ line, match })))
  if (sites.length === 0) return
  const payload = JSON.parse(readFileSync(`${chunk}.map`, 'utf8')) as SourceMapPayload
  const map = new SourceMap(payload)
  const originOf = (line: number, column: number): SourceMapping => map.findEntry(line, column) as SourceMapping
  for (const { line, match } of sites) {
    const { originalSource, originalLine, originalColumn } = originOf(line, match.index)
    const source = relative(ROOT, resolve(dirname(chunk), originalSource))
    if (source.includes('node_modules')) continue
    const lines = payload.sourcesContent[payload.sources.indexOf(originalSource)]?.split('\n') ?? []
    const code = lines.slice(originalLine).join('').slice(originalColumn)
    const hasRun = runs.some(
      ({ lineNumber, columnNumber, specifier }) =>
        // A computed specifier matches any.
        (match[0] === 'import(' || match[1] === specifier) &&
        originOf(lineNumber - 1, columnNumber - 1).originalSource === originalSource
    )
    yield [`${source}: ${/^.*?\((?:[^()]|\([^()]*\))*\)/.exec(code)?.[0]}`, hasRun]
  }
}
