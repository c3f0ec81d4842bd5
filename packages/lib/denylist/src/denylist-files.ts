import { existsSync, watch } from 'node:fs'
import type { FSWatcher } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { messageOf, RepeatingTask } from '@ipfs-cluster/runtime'
import type { Startable } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { DenyFile } from './deny-file.ts'
import { EMPTY_BLOCKS, isEmptyBlock } from './empty-blocks.ts'
import type { Denylist, DenylistFilesInit } from './interface.ts'
import { normalizePath, rootOfCid, rootOfMultihash, rootOfName } from './subject.ts'
import type { Root } from './subject.ts'

/** The rules of `.deny` files. Follows files that are added, appended to, replaced or removed. */
export class DenylistFiles implements Denylist, Startable {
  readonly #init: DenylistFilesInit
  readonly #independent: DenyFile | undefined
  readonly #task: RepeatingTask
  readonly #watchers = new Map<string, FSWatcher>()
  /** The files by path, in the order of precedence. */
  #files = new Map<string, DenyFile>()
  #problems: string[] = []

  constructor(init: DenylistFilesInit) {
    this.#init = init
    this.#independent = init.independentFile === undefined ? undefined : new DenyFile(init.independentFile)
    this.#task = new RepeatingTask({
      name: 'denylist-files',
      interval: init.interval ?? 2000,
      run: async (signal) => {
        await this.#refresh(signal)
        if (this.#problems.length > 0) throw new Error(this.#problems[0])
      },
      onError: (err) => {
        const message = messageOf(err)
        if (!this.#problems.includes(message)) init.onProblem?.(`cannot read the denylists: ${message}`)
      }
    })
  }

  /** Number of rules, including negated ones. */
  get size(): number {
    let size = this.#independent?.size ?? 0
    for (const file of this.#files.values()) size += file.size
    return size
  }

  /** One message for each file or directory that is unreadable or contains malformed lines. */
  get problems(): readonly string[] {
    return this.#problems
  }

  /**
   * Resolves when the rules of all files are in force. Reports unusable files in {@link problems} instead of failing.
   */
  async start(): Promise<void> {
    if (this.#init.directories.length === 0 && this.#independent === undefined) return
    await this.#refresh(new AbortController().signal)
    this.#task.start()
  }

  async stop(): Promise<void> {
    await this.#task.stop()
    for (const watcher of this.#watchers.values()) watcher.close()
    this.#watchers.clear()
  }

  denies(cid: CID, path = ''): boolean {
    return this.size > 0 && this.#denies(rootOfCid(cid), normalizePath(path)) && !isEmptyBlock(cid.multihash.bytes)
  }

  deniesMultihash(multihash: Uint8Array): boolean {
    return this.size > 0 && this.#denies(rootOfMultihash(multihash), '') && !isEmptyBlock(multihash)
  }

  /** Like {@link deniesMultihash}, without the independent file. */
  deniesLocally(multihash: Uint8Array): boolean {
    return this.#files.size > 0 && this.#filesDeny(rootOfMultihash(multihash), '') && !isEmptyBlock(multihash)
  }

  deniesName(name: string, path = ''): boolean {
    if (this.size === 0) return false
    const root = rootOfName(name)
    // A denied name is not resolved, so no path below it is available.
    return this.#denies(root, '') || (path !== '' && this.#denies(root, normalizePath(path)))
  }

  #denies(root: Root, path: string): boolean {
    return this.#independent?.match(root, path) === 'deny' || this.#filesDeny(root, path)
  }

  #filesDeny(root: Root, path: string): boolean {
    for (const file of this.#files.values()) {
      const verdict = file.match(root, path)
      if (verdict !== undefined) return verdict === 'deny'
    }
    return false
  }

  async #refresh(signal: AbortSignal): Promise<void> {
    const { independentFile, onChange, onProblem } = this.#init
    if (independentFile !== undefined) this.#watch(dirname(independentFile))
    const { paths, problems } = await this.#findFiles()
    const files = new Map(paths.reverse().map((path) => [path, this.#files.get(path) ?? new DenyFile(path)]))
    let isChanged = this.#files.keys().some((path) => !files.has(path))
    for (const file of [this.#independent, ...files.values()]) {
      if ((await file?.refresh(signal)) === true) isChanged = true
      if (file?.problem !== undefined) problems.push(file.problem)
    }
    // The map is replaced only now, so that the rules of a renamed file apply throughout.
    this.#files = files
    for (const problem of problems) if (!this.#problems.includes(problem)) onProblem?.(problem)
    this.#problems = problems
    if (!isChanged) return
    for (const cid of EMPTY_BLOCKS.filter((each) => this.#filesDeny(rootOfCid(each), ''))) {
      this.#init.onIgnored?.(
        `ignoring the denylist rule for ${cid.toString()}: unrelated content shares this empty block`
      )
    }
    onChange?.()
  }

  async #findFiles(): Promise<{ paths: string[]; problems: string[] }> {
    const paths: string[] = []
    const problems: string[] = []
    for (const directory of this.#init.directories) {
      // This check also skips the home directory of another user, which a service often inherits.
      if (!existsSync(directory)) continue
      this.#watch(directory)
      try {
        const names = await readdir(directory, { recursive: true })
        // A Kubernetes volume repeats each file in directories that start with two dots.
        const lists = names.filter((name) => name.endsWith('.deny') && !name.startsWith('..'))
        paths.push(...lists.sort().map((name) => join(directory, name)))
      } catch (err) {
        problems.push(`cannot list ${directory}: ${messageOf(err)}`)
        paths.push(...[...this.#files.keys()].filter((path) => path.startsWith(join(directory, '/'))).sort())
      }
    }
    return { paths, problems }
  }

  #watch(directory: string): void {
    if (this.#watchers.has(directory)) return
    try {
      const watcher = watch(directory, { persistent: false }, (_event, name) => {
        if (name?.endsWith('.deny') !== false) this.#task.runNow()
      })
      this.#watchers.set(
        directory,
        watcher.on('error', () => this.#watchers.delete(directory))
      )
    } catch {
      // The periodic check finds the changes, so the error is ignored.
    }
  }
}
