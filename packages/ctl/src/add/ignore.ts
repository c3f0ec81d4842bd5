import { existsSync, lstatSync } from 'node:fs'
import { basename, dirname, resolve } from 'node:path'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { Io } from '@ipfs-cluster/cli-kit'
import { explainSystemError } from '@ipfs-cluster/api'
import { readUserText } from '@ipfs-cluster/runtime'
import type { WalkOptions } from '@ipfs-cluster/snapshots/files'
import type { Ignore } from 'ignore'
import { RulePaths } from './rule-paths.ts'

/**
 * LF, CRLF or CR, and the byte order mark of a file that was appended. macOS ends the name of its `Icon` file with CR,
 * so a CR within brackets or before CRLF belongs to the rule.
 */
const LINE_END = /(?:\r?\n|\r(?!\r\n|\]))\uFEFF?/

interface IgnoreFlags {
  readonly ignore: readonly string[]
  /** File with further rules; empty for none. */
  readonly 'ignore-rules-path': string
}

/**
 * Compiles rules in the format of `.gitignore`. Each rule also applies to the path that it names below a source. The
 * last rule that matches a path decides, in either meaning.
 *
 * @param sources - the arguments of the command
 * @throws ExitError if the file cannot be read, or a rule names one of several sources
 */
export async function ignoreRules(
  { ignore: typed, 'ignore-rules-path': file }: IgnoreFlags,
  sources: readonly string[],
  { env }: Pick<Io, 'env'>
): Promise<WalkOptions['ignores']> {
  if (typed.length === 0 && file === '') return undefined
  const { default: ignore } = await import('ignore')
  const rules = [...(file === '' ? [] : await readRules(file)), ...typed]
  const compile = (patterns: readonly string[]): Ignore =>
    ignore({ ignorecase: false, allowRelativePaths: true }).add(patterns)
  const matcherOf = (step: string): ((name: string) => boolean) => {
    const matcher = compile([`/${step}/`])
    return (name) => matcher.ignores(`${name}/`)
  }
  const pathsBelow = (source: string): ((rule: string) => string[]) => {
    const paths = new RulePaths({ source, home: env.HOME, matcherOf })
    return (rule) => {
      if (!rule.startsWith('!')) return paths.patternsOf(rule)
      const negations = paths.patternsOf(rule.slice(1)).map((pattern) => `!${pattern}`)
      // The name of a file can start with `!` too.
      return existsSync(rule.replace(/\/.*/s, '')) ? [...negations, ...paths.patternsOf(rule)] : negations
    }
  }
  if (sources.length > 1)
    refuseIgnoredSources(sources, rules, (parent, some) => compile(some.flatMap(pathsBelow(parent))))
  const bySource = new Map<string, Ignore>()
  const compileFor = (source: string): Ignore => {
    const patternsOf = pathsBelow(source)
    return compile(rules.flatMap((rule) => [rule, ...patternsOf(rule)]))
  }
  return (below, source) => bySource.getOrInsertComputed(source, compileFor).ignores(below)
}

/** A source is always added, so in `--ignore site/drafts site/*`, the rule would have no effect. */
function refuseIgnoredSources(
  sources: readonly string[],
  rules: readonly string[],
  compile: (parent: string, rules: readonly string[]) => Ignore
): void {
  // A wildcard without a path, such as `*`, is meant for the entries of a directory.
  const directoryRules = rules.filter((rule) => !rule.includes('*') || /\/./.test(rule))
  for (const [parent, paths] of Map.groupBy(sources, (path) => dirname(resolve(path)))) {
    const files = compile(parent, rules)
    const directories = compile(parent, directoryRules)
    const ignored = paths.find((path) => {
      const name = basename(resolve(path))
      if (!files.ignores(name) && !directories.ignores(`${name}/`)) return false
      return lstatSync(path, { throwIfNoEntry: false })?.isDirectory() === true
        ? directories.ignores(`${name}/`)
        : files.ignores(name)
    })
    if (ignored === undefined) continue
    throw new ExitError(`error : ${ignored} is a source, but an ignore rule names it`, 1, {
      hints: ['Omit that source, or add its parent directory instead.']
    })
  }
}

async function readRules(file: string): Promise<string[]> {
  const text = await readUserText(file, { keepsLineEnds: true }).catch((error: unknown) => {
    throw ExitError.during('reading --ignore-rules-path', explainSystemError(error, 'open', file))
  })
  const lines = text.split(LINE_END)
  return lines.filter((line) => line.trim() !== '' && !line.startsWith('#'))
}
