import { lstat } from 'node:fs/promises'
import type { LiveLine } from '@ipfs-cluster/cli-kit'
import { sizeOf } from './output/text/humanize.ts'
import { isWebUrl } from './add/web.ts'

const BAR_WIDTH = 30

/** Shows the progress of an upload or download, as a percentage if the total size is known. */
export class TransferLine {
  readonly #line: LiveLine
  readonly #total: number | undefined
  readonly #start = performance.now()

  constructor(line: LiveLine, total: number | undefined) {
    this.#line = line
    this.#total = total
  }

  /** @param progress - current file, and the bytes of all files so far */
  show({ name, bytes }: { readonly name: string; readonly bytes: number }): void {
    this.#line.show(() => {
      const seconds = (performance.now() - this.#start) / 1000
      const rate = `${sizeOf(seconds === 0 ? 0 : bytes / seconds)}/s`
      return `${this.#barOf(bytes)} ${rate} ${name}`
    })
  }

  #barOf(bytes: number): string {
    if (this.#total === undefined || this.#total === 0) return sizeOf(bytes)
    const part = Math.min(1, bytes / this.#total)
    const bar = '='.repeat(Math.round(part * BAR_WIDTH)).padEnd(BAR_WIDTH)
    return `[${bar}] ${Math.floor(part * 100)}% ${sizeOf(bytes)} of ${sizeOf(this.#total)}`
  }
}

/** Total size of files in bytes; undefined if there are directories or URLs among them. */
export async function totalSize(paths: readonly string[]): Promise<number | undefined> {
  let total = 0
  for (const path of paths) {
    const stats = isWebUrl(path) ? undefined : await lstat(path).catch(() => undefined)
    if (stats?.isFile() !== true) return undefined
    total += stats.size
  }
  return total
}
