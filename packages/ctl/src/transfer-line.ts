import { escapeBytes, escapeControls } from '@ipfs-cluster/api'
import type { LiveLine } from '@ipfs-cluster/cli-kit'
import type { TransferProgress } from '@ipfs-cluster/snapshots/writer'
import { sizeOf } from './output/text/humanize.ts'

const BAR_WIDTH = 20

/** Shows the progress of an upload or download, as a percentage if the total size is known. */
export class TransferLine {
  readonly #line: LiveLine
  readonly #total: number | undefined
  readonly #start = performance.now()

  constructor(line: LiveLine, total: number | undefined) {
    this.#line = line
    this.#total = total
  }

  show({ name, bytes, skipped, compressed = 0 }: TransferProgress): void {
    this.#line.show(() => {
      const seconds = (performance.now() - this.#start) / 1000
      const rate = `${sizeOf(seconds === 0 ? 0 : bytes / seconds)}/s`
      const parts = skipped === undefined ? '' : ` (${sizeOf(bytes)} sent, ${sizeOf(skipped)} skipped)`
      return `${this.#barOf(bytes + (skipped ?? 0) + compressed)}${parts} ${rate} ${escapeControls(escapeBytes(name))}`
    })
  }

  #barOf(bytes: number): string {
    if (this.#total === undefined || this.#total === 0) return sizeOf(bytes)
    const part = Math.min(1, bytes / this.#total)
    const bar = '='.repeat(Math.round(part * BAR_WIDTH)).padEnd(BAR_WIDTH)
    return `[${bar}] ${Math.floor(part * 100)}% ${sizeOf(bytes)} of ${sizeOf(this.#total)}`
  }
}
