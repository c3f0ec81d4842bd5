/**
 * Reads an ignore rule as a path, as a shell would, and translates it to patterns that are anchored at a source.
 *
 * Paths are joined as text, because `node:path` of Bun replaces the bytes of a name that are not UTF-8.
 */
import { lstatSync, readdirSync, realpathSync } from 'node:fs'
import { normalize } from 'node:path/posix'
import { nameFromBytes, nameToBytes } from '@ipfs-cluster/api'

const SPECIAL = /[*?[\\]/
const CONTROLS: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t' }

export interface RulePathsInit {
  /** Absolute path of the source. */
  readonly source: string
  /** The directory that `~/` stands for. */
  readonly home: string | undefined
  /** Returns a test for the names that one step of a pattern matches. */
  readonly matcherOf: (step: string) => (name: string) => boolean
}

/** The part of a rule that is still to be followed. */
interface Rest {
  readonly steps: readonly string[]
  /** `/` if the rule ends with a slash, and otherwise empty. */
  readonly slash: string
  /** True if an earlier pattern has the same effect here, so that only symbolic links can add to it. */
  readonly isCovered: boolean
}

/** The paths that rules name below one source. Here, the root directory is the empty text. */
export class RulePaths {
  readonly #init: RulePathsInit
  readonly #root: string
  /** The real directories from the root directory to the source: along its path as typed, and along its real path. */
  readonly #routes: readonly (readonly string[])[]

  constructor(init: RulePathsInit) {
    this.#init = init
    this.#root = realPath(init.source)
    this.#routes = [init.source, this.#root].map((path) =>
      path.split('/').map((_, i, names) => realPath(names.slice(0, i + 1).join('/')))
    )
  }

  /** Returns patterns for the paths that a rule without its `!` names. None if it names nothing below the source. */
  patternsOf(rule: string): string[] {
    const { home } = this.#init
    // A source loses its `..` steps before any link is followed, so a rule that repeats its path must lose them too.
    const texts = [rule, rule.replace(/(?<!\\)\s+$/, '')].flatMap((text) => (text ? [text, normalize(text)] : []))
    const paths = texts.flatMap((text) => (home && text.startsWith('~/') ? [text, home + text.slice(1)] : [text]))
    const patterns = [...new Set(paths)].flatMap((path) => {
      const steps = path.split('/').filter((step) => step !== '' && step !== '.')
      const rest = { steps, slash: /\/\.?$/.test(path) ? '/' : '', isCovered: false }
      return [...this.#follow(path.startsWith('/') ? '' : realPath('.'), rest)]
    })
    return [...new Set(patterns)]
  }

  /** @param directory - a path without symbolic links */
  *#follow(directory: string, rest: Rest): Generator<string, void, void> {
    const [step, ...steps] = rest.steps
    if (step === undefined) return yield* this.#anchored(directory, '')
    if (step === '..')
      return yield* this.#follow(directory.replace(/\/[^/]*$/, ''), { ...rest, steps, isCovered: false })
    if (!SPECIAL.test(step)) return yield* this.#enter(`${directory}/${step}`, { ...rest, steps })
    const named = [...new Set([step, unescaped(step)])].map((name) => `${directory}/${name}`).filter(exists)
    for (const path of named) yield* this.#enter(path, { ...rest, steps, isCovered: false })
    // The name of an existing file, such as `photo[1].jpg`, does not also stand for `photo1.jpg`.
    if (named.length === 0 || step.includes('*')) yield* this.#expand(directory, step, rest)
  }

  /** Follows a step that has wildcards. Below the source, they stay in the pattern, which then matches new files too. */
  *#expand(directory: string, step: string, rest: Rest): Generator<string, void, void> {
    const isInside = this.#contains(directory)
    if (isInside && !rest.isCovered) yield `${this.#patternOf(directory)}/${rest.steps.join('/')}${rest.slash}`
    const next = { ...rest, steps: rest.steps.slice(1), isCovered: isInside }
    const ahead = this.#routes.flatMap((route) =>
      route.includes(directory) ? route.slice(route.indexOf(directory)) : []
    )
    if (step === '**') {
      if (next.steps.length > 0) for (const each of new Set([directory, ...ahead])) yield* this.#follow(each, next)
      if (!isInside && ahead.length > 0) yield* this.#follow(this.#root, rest)
    } else if (next.steps.length > 0) {
      // A directory above the source may forbid a listing.
      const names = new Set([...namesIn(directory), ...this.#init.source.split('/'), ...this.#root.split('/')])
      const matches = this.#init.matcherOf(step)
      for (const name of names)
        if (name !== '' && matches(name) && exists(`${directory}/${name}`))
          yield* this.#enter(`${directory}/${name}`, next)
    }
  }

  /** Continues at an entry of a directory, which may be a symbolic link. */
  *#enter(path: string, rest: Rest): Generator<string, void, void> {
    const target = realPath(path)
    const isLink = target !== path
    if (rest.steps.length > 0) return yield* this.#follow(target, { ...rest, isCovered: rest.isCovered && !isLink })
    if (!rest.isCovered) yield* this.#anchored(path, isLink ? '' : rest.slash)
    // A link in the source is an entry of its own. Only with a slash does its name also stand for the target.
    if (isLink && (rest.slash !== '' || !this.#contains(path))) yield* this.#anchored(target, rest.slash)
  }

  *#anchored(path: string, slash: string): Generator<string, void, void> {
    if (path !== this.#root && this.#contains(path)) yield this.#patternOf(path) + slash
  }

  #contains(path: string): boolean {
    return `${path}/`.startsWith(`${this.#root}/`)
  }

  #patternOf(path: string): string {
    return path
      .slice(this.#root.length)
      .replaceAll(/[*?[\\]/g, '\\$&')
      .replace(/\s$/, '[$&]')
  }
}

/** Reverses the escapes with which a warning prints control characters and bytes that are not UTF-8. */
function unescaped(step: string): string {
  return step
    .replaceAll(/\\x([89a-f][\da-f])/g, String.raw`\udc$1`)
    .replaceAll(/\\u([\da-f]{4})/g, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)))
    .replaceAll(/\\([nrt])/g, (all, letter: string) => CONTROLS[letter] ?? all)
}

/** Resolves the symbolic links in a path. A path that cannot be resolved stays as it is. */
function realPath(path: string): string {
  return attempt(path, (bytes) => nameFromBytes(realpathSync.native(bytes, 'buffer')))?.replace(/^\/$/, '') ?? path
}

function exists(path: string): boolean {
  return attempt(path, (bytes) => lstatSync(bytes)) !== undefined
}

function namesIn(directory: string): string[] {
  return attempt(directory, (bytes) => readdirSync(bytes, 'buffer').map(nameFromBytes)) ?? []
}

/** Most rules name no path, so a failed call of the system is no error. */
function attempt<T>(path: string, call: (bytes: Buffer) => T): T | undefined {
  try {
    return call(Buffer.from(nameToBytes(path || '/')))
  } catch {
    return undefined
  }
}
