import { escapeControls } from '@ipfs-cluster/api'

/** Largest number of different reasons to print. */
const MAX_REASONS = 5

/** Counts the different reasons for errors. */
export class Reasons {
  readonly #counts = new Map<string, number>()
  #others = 0

  add(reason: string): void {
    const count = this.#counts.get(reason) ?? 0
    if (count > 0 || this.#counts.size < MAX_REASONS) this.#counts.set(reason, count + 1)
    else this.#others++
  }

  /** Returns a line for each reason. */
  toString(): string {
    if (this.#counts.size === 0) return ''
    const lines = [...this.#counts].map(([reason, count]) => reason + (count > 1 ? `, ${count} times` : ''))
    if (this.#others > 0) lines.push(`and ${this.#others} other failures`)
    return lines.map((line) => `${escapeControls(line)}\n`).join('')
  }
}
