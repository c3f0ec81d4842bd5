/** Runs `add` and `get` through `ctl` or through the library, and follows their hints. */
import { existsSync } from 'node:fs'
import { parseCid } from '@ipfs-cluster/api'
import { nodeClient } from '@ipfs-cluster/client/node'
import { AliasRecord } from '@ipfs-cluster/snapshots/run'
import { until } from '@ipfs-cluster/testing/until'
import {
  fileRecords,
  readKeyFile,
  restoreSnapshot,
  SnapshotError,
  writeSnapshot
} from '../../../snapshots/src/index.ts'
import type { KeyFile, RecordStore, Remedy, RemedyOptions } from '../../../snapshots/src/index.ts'
import { hintOf } from '../../src/remedies.ts'
import { run } from '../run.ts'
import type { ServedContent } from '../served-content.ts'
import { Machine } from './machine.ts'
import type { Outcome } from './machine.ts'

export interface Options extends Omit<RemedyOptions, 'encrypt' | 'force' | 'allowsUnauthenticated'> {
  readonly force?: boolean
  readonly allowsUnauthenticated?: boolean
  /** @default true */
  readonly encrypt?: boolean
  /** Relative to the home directory. Only `add` takes several. @default ['tree'] */
  readonly paths?: readonly string[]
  /** The root that `get` reads instead of the alias. */
  readonly cid?: string
  /** The number of versions that the alias keeps. @default 50 */
  readonly keep?: number
}

export interface Result {
  readonly isOk: boolean
  /** The exit status. Only `ctl` has one. */
  readonly status?: number
  /** Only the library has one. */
  readonly error?: SnapshotError
  /** The warnings, the notices and the error. */
  readonly messages: string
  readonly hints: readonly string[]
  /** The CID that `add` has stored. */
  readonly root: string
}

export interface Following {
  /** The number of the hint. @default 0 */
  readonly position?: number
  /** The value for FILE or KEY. */
  readonly placeholder?: string | undefined
}

/** A call that is repeated, as by cron. */
export interface Job {
  readonly verb: 'add' | 'get'
  run(): Promise<Result>
  /**
   * Does what a hint advises, and repeats the call. The job keeps a change that applies from now on.
   *
   * @returns the result of the call, or that of an advised command that has failed
   */
  follow(refused: Result, following?: Following): Promise<Result>
}

export interface Login {
  readonly name: string
  /** Absent for the administrator. */
  readonly token?: string | undefined
}

export interface DriverInit {
  readonly served: ServedContent
  /** The name of the home directory. */
  readonly name: string
  /** The alias, as this user names it. */
  readonly alias: string
  readonly login: Login
}

/** A machine that can run the jobs of a user. */
export abstract class Driver extends Machine {
  readonly served: ServedContent
  readonly alias: string
  readonly login: Login

  constructor({ served, name, alias, login }: DriverInit) {
    super(served, name, alias, login.token === undefined ? {} : { CLUSTER_TOKEN: login.token })
    this.served = served
    this.alias = alias
    this.login = login
  }

  abstract job(verb: Job['verb'], options?: Options): Job

  abstract share(user: string, access: 'read' | 'write' | 'none'): Promise<void>

  /** Adds a snapshot, which must succeed. */
  async add(options?: Options): Promise<Result> {
    return succeeded(await this.job('add', options).run())
  }

  /** Restores a snapshot, which must succeed. */
  async get(options?: Options): Promise<Result> {
    return succeeded(await this.job('get', options).run())
  }

  protected pathsOf({ paths = ['tree'] }: Options): string[] {
    return paths.map((path) => this.at(path))
  }
}

export function succeeded(result: Result): Result {
  if (!result.isOk) throw new Error(`the call has failed: ${result.messages}`)
  return result
}

const PLACEHOLDER = /^(FILE|KEY|KEY\.\.\.)$/

function filled(words: readonly string[], placeholder: string | undefined): string[] {
  if (placeholder === undefined && words.some((word) => PLACEHOLDER.test(word)))
    throw new Error(`the hint has an unexpected placeholder: ${words.join(' ')}`)
  return words.map((word) => (PLACEHOLDER.test(word) ? placeholder! : word))
}

/** Splits a part of a hint as a shell does. */
function wordsOf(line = ''): string[] {
  return Array.from(line.matchAll(/'([^']*)'|\S+/g), ([word, quoted]) => quoted ?? word)
}

function resultOf({ status, stdout, stderr }: Outcome): Result {
  const hints = stderr.match(/(?<=^hint: ).*/gm) ?? []
  return { isOk: status === 0, status, messages: stderr, hints, root: stdout.trim() }
}

/** Removes each flag with its value. @throws if the command line lacks one */
function without(words: readonly string[], flags: string | undefined): string[] {
  let line = ` ${words.join(' ')} `
  for (const flag of flags?.split(/ (?=--)/) ?? []) {
    if (!line.includes(` ${flag} `)) throw new Error(`the command has no ${flag}`)
    line = line.replace(` ${flag} `, ' ')
  }
  return line.trim().split(' ')
}

/** Knows nothing of a refusal but the text that `ctl` has printed. */
export class CtlDriver extends Driver {
  job(verb: Job['verb'], options: Options = {}): Job {
    let words = this.#commandLine(verb, options)
    const call = async (line: readonly string[]): Promise<Result> => resultOf(await this.run(line.join(' ')))
    return {
      verb,
      run: () => call(words),
      follow: async ({ hints }, { position = 0, placeholder } = {}) => {
        const hint = hints[position] ?? ''
        const [, command] = /, run "ipfs-cluster-ctl ([^"]+)"\. Then (?:repeat|run) this command\b/.exec(hint) ?? []
        const [, version] = /, use "(@[^"]+)"\.$/.exec(hint) ?? []
        const [, omitted] = / this command (?:once )?without "([^"]+)"/.exec(hint) ?? []
        const [, added] = / this command .*with "([^"]+)"/.exec(hint) ?? []
        if (command !== undefined) {
          const result = await this.#runAsPrinted(filled(wordsOf(command), placeholder))
          if (!result.isOk) return result
        }
        if (version !== undefined) return call([...words.slice(0, -1), version])
        const changed = [...without(words, omitted), ...filled(wordsOf(added), placeholder)]
        if (hint.endsWith(' from now on.')) words = changed
        return call(changed)
      }
    }
  }

  async share(user: string, access: 'read' | 'write' | 'none'): Promise<void> {
    await this.succeed(`alias share ${{ read: '', write: '--write', none: '--cancel' }[access]} NAME ${user}`)
  }

  /** Adds only the credentials, so the hint itself must select the peer and the key. */
  async #runAsPrinted(words: readonly string[]): Promise<Result> {
    const { token } = this.login
    if (token === undefined) return resultOf(await run(['--basic-auth', 'root:secret', ...words], { HOME: this.home }))
    return resultOf(await run([...words], { HOME: this.home, CLUSTER_TOKEN: token }))
  }

  #commandLine(verb: Job['verb'], options: Options): string[] {
    const { alias = this.alias, version, cid, encrypt = true, keep = 50, recipients = [] } = options
    const flags = [
      encrypt && '--encrypt',
      options.keyFile && `--key-file ${options.keyFile}`,
      options.sourceName && `--source ${options.sourceName}`,
      options.force && '--force',
      options.allowsUnauthenticated && '--allow-unauthenticated',
      ...recipients.map((name) => `--to ${name}`),
      ...(options.droppedRecipients ?? []).map((name) => `--drop ${name}`)
    ].filter(Boolean)
    const paths = this.pathsOf(options)
    const content = cid ?? (version === undefined ? `@${alias}` : `@${alias}@${version}`)
    const rest = verb === 'add' ? [`-Q --wait --keep ${keep} --alias`, alias, ...paths] : ['-o', ...paths, content]
    return wordsOf([verb, '--archive', ...flags, ...rest].join(' '))
  }
}

/** The options that a program would put into its configuration. */
const LASTING = ['alias', 'keyFile', 'encrypt', 'sourceName']

/** Follows the fields of a remedy. Any failure but a `SnapshotError` fails the test. */
export class LibraryDriver extends Driver {
  /** `key trust` writes to this directory too. */
  readonly #records: RecordStore = fileRecords(this.at('.config/ipfs-cluster-ctl'))

  job(verb: Job['verb'], initial: Options = {}): Job {
    let options = initial
    return {
      verb,
      run: () => this.#call(verb, options),
      follow: async ({ error }, { position = 0, placeholder } = {}) => {
        const { add = {}, omit, restore, command } = error!.remedies[position]!
        if (command !== undefined) await this.succeed(filled(command, placeholder).join(' '))
        if (restore !== undefined) {
          const { alias, version, cid, target, encrypt, keyFile } = restore
          const result = await this.#call('get', {
            alias,
            version,
            cid: cid?.toString(),
            encrypt,
            keyFile,
            paths: [target.slice(this.home.length + 1)]
          })
          if (!result.isOk) return result
        }
        const changed: Options = {
          ...options,
          recipients: options.recipients?.filter((name) => omit?.recipients?.includes(name) !== true),
          ...(omit?.encrypt && { encrypt: false }),
          ...add,
          ...(add.keyFile === '' && { keyFile: filled(['FILE'], placeholder)[0] })
        }
        const isLasting = omit !== undefined || LASTING.some((option) => option in add)
        if (isLasting && add.version === undefined) options = changed
        return this.#call(verb, changed)
      }
    }
  }

  async share(user: string, access: 'read' | 'write' | 'none'): Promise<void> {
    await using client = connect(this.served, this.login)
    const wasWriter = (await client.aliases.get(this.alias)).writers.includes(user)
    const { name } = await (access === 'none'
      ? client.aliases.unshare(this.alias, user)
      : client.aliases.share(this.alias, user, { write: access === 'write' }))
    await new AliasRecord(this.#records, this.alias, () => {}).share(user, access, name, wasWriter)
  }

  async #call(verb: Job['verb'], options: Options): Promise<Result> {
    const { alias = this.alias, cid, keep = 50, keyFile, paths: _, ...others } = options
    const lines: string[] = []
    const print = (text: string, remedy?: Remedy): void => void lines.push(`${text} ${remedy ? hintOf(remedy) : ''}`)
    const init = {
      ...others,
      keyFile: await this.#keys(keyFile),
      records: this.#records,
      cacheDirectory: this.at('.cache/snapshots'),
      onWarning: print,
      onNotice: print
    }
    const source = this.pathsOf(options)
    await using client = connect(this.served, this.login)
    try {
      let root = ''
      if (verb === 'add') {
        // As for `ctl`, plaintext means that the flag is absent.
        const encrypt = options.encrypt === false ? 'unset' : true
        root = String(await writeSnapshot(client, { ...init, encrypt, alias, source, retention: { keep } }))
        await until(async () => (await client.aliases.get(alias)).versions[0]?.state === 'current')
      } else {
        const content = cid === undefined ? { alias } : { cid: parseCid(cid) }
        await restoreSnapshot(client, { ...init, ...content, target: source[0]!, archive: true })
      }
      return { isOk: true, messages: lines.join('\n'), hints: [], root }
    } catch (error) {
      if (!(error instanceof SnapshotError)) throw error
      const hints = error.remedies.map((remedy) => hintOf(remedy))
      return { isOk: false, error, messages: [...lines, error.message, ...hints].join('\n'), hints, root: '' }
    }
  }

  async #keys(path: string | undefined): Promise<KeyFile | undefined> {
    if (path !== undefined) return readKeyFile(path)
    return existsSync(this.keyFile) ? { ...(await readKeyFile(this.keyFile)), isPersonal: true } : undefined
  }
}

export function connect({ host }: ServedContent, { token }: Login): ReturnType<typeof nodeClient> & AsyncDisposable {
  const auth = token === undefined ? { username: 'root', password: 'secret' } : { token }
  const client = nodeClient({ hosts: [`/ip4/127.0.0.1/tcp/${new URL(host).port}`], auth, https: false })
  return Object.assign(client, { [Symbol.asyncDispose]: () => client.close() })
}

export type DriverClass = new (init: DriverInit) => Driver

export const DRIVERS: [name: string, DriverClass][] = [
  ['ctl', CtlDriver],
  ['the library', LibraryDriver]
]
