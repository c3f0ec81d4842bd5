import { mkdir, open, rm, stat } from 'node:fs/promises'
import type { FileHandle } from 'node:fs/promises'
import { dirname } from 'node:path'
import { KeyedQueue, messageOf, RepeatingTask, replaceFile } from '@ipfs-cluster/runtime'
import type { Logger, Startable } from '@ipfs-cluster/runtime'
import { DENIALS } from '../../consensus/records/index.ts'
import type { Records } from '../../consensus/records/index.ts'

/** Milliseconds between checks that the file is intact, which also retry a failed write. */
const INTERVAL = 2000
/** The maximum number of changes that wait in memory. Beyond it, the entire file is rewritten. */
const MAX_PENDING = 50_000
const FILE_MODE = 0o600

type Texts = AsyncIterable<string> | Iterable<string>

/**
 * Keeps a `.deny` file equal to the replicated denylist. The embedded node starts before the peer, and loads the file before
 * it listens. Changes are appended, which is cheap for both processes, and each start compacts the file.
 */
export class Mirror implements Startable {
  readonly #records: Records
  readonly #log: Logger
  readonly #path: string
  readonly #task: RepeatingTask
  readonly #writes = new KeyedQueue<string>()
  /** The unwritten changes by record ID: true for a denial, false for a removal. */
  readonly #pending = new Map<string, boolean>()
  /** Bytes of the file after the last write; undefined if the file can lack entries that are not pending. */
  #size: number | undefined
  /** True if the file can contain entries that the records lack. */
  #hasLostEntries = false
  #isFailing = false
  #unsubscribe: (() => void) | undefined

  constructor({ records, log }: { records: Records; log: Logger }, path: string) {
    this.#records = records
    this.#log = log
    this.#path = path
    this.#task = new RepeatingTask({
      name: 'denylist-mirror',
      interval: INTERVAL,
      queue: () => ({ queued: this.#pending.size, failing: Number(this.#isFailing) }),
      run: () => this.flush(),
      onError: (err) => this.#onFailure(err)
    })
  }

  get isFailing(): boolean {
    return this.#isFailing
  }

  async start(): Promise<void> {
    this.#unsubscribe = this.#records.events.on('change', ({ key, after }) => {
      const id = DENIALS.idOf(key)
      if (id === undefined) return
      this.#pending.set(id, after !== undefined)
      if (this.#pending.size === 1) this.#task.runNow()
      if (this.#pending.size > MAX_PENDING) this.#pending.delete(id)
    })
    await this.flush()
    this.#task.start()
  }

  async stop(): Promise<void> {
    if (this.#unsubscribe === undefined) return
    this.#unsubscribe()
    this.#unsubscribe = undefined
    await this.#task.stop()
    await this.flush()
  }

  /** Writes the changes so far to disk. Never rejects: a failure sets {@link isFailing}, and is retried. */
  flush(): Promise<void> {
    return this.#writes.run(this.#path, async () => {
      try {
        await this.#update()
        this.#isFailing = false
      } catch (err) {
        this.#onFailure(err)
      }
    })
  }

  #onFailure(err: unknown): void {
    if (!this.#isFailing)
      this.#log.error(
        `cannot write ${this.#path}, so the IPFS node can serve denied content. Retrying: ${messageOf(err)}`
      )
    this.#isFailing = true
    this.#size = undefined
  }

  async #update(): Promise<void> {
    const hasLoss = await this.#records.hasLoss()
    const isIntact = this.#size === (await sizeOf(this.#path)) && this.#pending.size < MAX_PENDING
    const changes = Array.from(this.#pending, ([id, isDenied]) => `${isDenied ? '' : '!'}${ruleOf(id)}`).join('')
    this.#pending.clear()
    if (!hasLoss && (!isIntact || this.#hasLostEntries)) await this.#replace()
    // Lost records must not lift a denial, so the old lines stay. The newline ends a line that a crash has cut off.
    else if (!isIntact) this.#size = await append(this.#path, this.#allRules(`\n${changes}`))
    else if (changes !== '') this.#size = await append(this.#path, [changes])
    this.#hasLostEntries = hasLoss
  }

  async #replace(): Promise<void> {
    if (!this.#records.hasDenials) {
      await rm(this.#path, { force: true })
      this.#size = 0
      return
    }
    const writeAll = async (file: FileHandle): Promise<void> => {
      this.#size = await write(file, this.#allRules(''))
    }
    await mkdir(dirname(this.#path), { recursive: true })
    await replaceFile(this.#path, writeAll, { mode: FILE_MODE, suffix: '.new' })
  }

  async *#allRules(preamble: string): AsyncGenerator<string> {
    yield preamble
    for await (const ids of this.#records.ids(DENIALS)) yield ids.map(ruleOf).join('')
  }
}

/**
 * Formats a record ID as a rule. The prefix turns the ID into a raw CID in base16, so no record needs to be decoded.
 */
function ruleOf(id: string): string {
  return `/ipfs/f0155${id}\n`
}

/** @returns the size of the file in bytes */
async function append(path: string, texts: Texts): Promise<number> {
  await mkdir(dirname(path), { recursive: true })
  await using file = await open(path, 'a', FILE_MODE)
  const size = await write(file, texts)
  await file.sync()
  return size
}

/** @returns the size of the file in bytes */
async function write(file: FileHandle, texts: Texts): Promise<number> {
  for await (const text of texts) await file.writeFile(text)
  return (await file.stat()).size
}

function sizeOf(path: string): Promise<number> {
  return stat(path).then(
    ({ size }) => size,
    () => 0
  )
}
