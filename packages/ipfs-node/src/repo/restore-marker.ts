import { existsSync } from 'node:fs'
import { readFile, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { shellWord } from '@ipfs-cluster/api'
import { KuboError } from '../errors.ts'
import { writeDurably } from '../store/files.ts'

/** By segment ID, the offset from which the pins of the blocks are unknown. */
export type UnknownBlocks = Map<number, number>

/** The file `restored`, which suspends garbage collection while the index may lack pins. */
export class RestoreMarker {
  readonly #file: string

  constructor(repo: string) {
    this.#file = join(repo, 'restored')
  }

  get isSet(): boolean {
    return existsSync(this.#file)
  }

  /** Adds blocks whose pins are unknown to the marker. Does nothing if the map is empty. */
  async add(unknown: UnknownBlocks): Promise<void> {
    if (unknown.size === 0) return
    const all = new Map([...((await this.read())?.unknown ?? []), ...unknown])
    await writeDurably(this.#file, JSON.stringify([...all]))
  }

  /** @returns the time of the restore in Unix milliseconds, and its blocks; undefined if the marker is not set */
  async read(): Promise<{ at: number; unknown: UnknownBlocks } | undefined> {
    if (!this.isSet) return undefined
    const unknown = JSON.parse((await readFile(this.#file, 'utf8')) || '[]') as [number, number][]
    return { at: (await stat(this.#file)).mtimeMs, unknown: new Map(unknown) }
  }

  async clear(): Promise<void> {
    await rm(this.#file, { force: true })
  }

  /** @throws KuboError while pins may be missing */
  async checkPins(): Promise<void> {
    if (!this.isSet) return
    throw new KuboError(
      'garbage collection refused: the index of this node was rebuilt, so pins may be missing. It resumes when the ' +
        `previous pinset has all its replicas. To give up the missing pins now, run: rm ${shellWord(this.#file)}`
    )
  }
}
