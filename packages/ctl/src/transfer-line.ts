import { escapeBytes, escapeControls } from '@ipfs-cluster/api'
import type { LiveLine } from '@ipfs-cluster/cli-kit'
import type { TransferProgress } from '@ipfs-cluster/snapshots/run'
import { sizeOf } from './output/text/humanize.ts'

const BAR_WIDTH = 20

/** Shows the progress of an upload or download, as a percentage if the total size is known. */
export class TransferLine {
  readonly #line: LiveLine
  readonly #start = performance.now()

  constructor(line: LiveLine) {
    this.#line = line
  }

  show({ name, bytes, skipped, compressed = 0, total }: TransferProgress): void {
    this.#line.show(() => {
      const seconds = (performance.now() - this.#start) / 1000
      const rate = `${sizeOf(seconds === 0 ? 0 : bytes / seconds)}/s`
      const parts = skipped === undefined ? '' : ` (${sizeOf(bytes)} sent, ${sizeOf(skipped)} skipped)`
      return `${this.#barOf(bytes + (skipped ?? 0) + compressed, total)}${parts} ${rate} ${escapeControls(escapeBytes(name))}`
    })
  }

  #barOf(bytes: number, total: number | undefined): string {
    if (total === undefined || total === 0) return sizeOf(bytes)
    const part = Math.min(1, bytes / total)
    const bar = '='.repeat(Math.round(part * BAR_WIDTH)).padEnd(BAR_WIDTH)
    return `[${bar}] ${Math.floor(part * 100)}% ${sizeOf(bytes)} of ${sizeOf(total)}`
  }
}
