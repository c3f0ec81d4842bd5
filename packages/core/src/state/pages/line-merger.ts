import { LineBuffer, putStoredPin } from '../codec/index.ts'
import { keyOfLine, seekPinLine } from './pin-line.ts'
import type { UnreadablePin } from '../interface.ts'
import { storedPinTypeBit } from '../stored-pin.ts'
import { LINE_FEED, PAGE_SIZE } from './page.ts'

/** The number of damaged pins after which a page ends, so that any number of them takes little memory. */
const MAX_UNREADABLE = 100

/** Lines of a range of pins. */
export interface MergedLines {
  readonly lines: Buffer
  readonly unreadable: readonly UnreadablePin[]
}

/** Merges changed pins into existing pin lines. Keys must be passed in ascending order. */
export class LineMerger {
  readonly #output = new LineBuffer()
  #source: Buffer = Buffer.alloc(0)
  /** Offset of the first line that is not copied yet. */
  #at = 0
  #unreadable: UnreadablePin[] = []

  /** True if the output is large enough for a page. */
  get isFull(): boolean {
    return this.#output.length >= PAGE_SIZE || this.#unreadable.length >= MAX_UNREADABLE
  }

  /** Sets the lines into which the next changes are merged. */
  open(lines: Buffer): void {
    this.#source = lines
    this.#at = 0
  }

  /** @param value - the encoded pin; undefined if the pin was removed */
  replace(key: string, value: Uint8Array | undefined): void {
    this.#copyUntil(key)
    this.#skip(key)
    if (value === undefined) return
    const { length } = this.#output
    try {
      putStoredPin(this.#output, key, value)
    } catch (cause) {
      this.#output.truncate(length)
      this.#unreadable.push({ key, type: storedPinTypeBit(value), cause })
    }
  }

  /** Returns the lines and damaged pins below a key that were not returned yet. */
  takeUntil(end: string): MergedLines {
    this.#copyUntil(end)
    const unreadable = this.#unreadable
    this.#unreadable = []
    return { lines: this.#output.takeBytes(), unreadable }
  }

  #copyUntil(end: string): void {
    const start = this.#at
    this.#at = seekPinLine(this.#source, end, start)
    if (this.#at > start) this.#output.put(this.#source.subarray(start, this.#at))
  }

  /** Skips the next line if it has this key. */
  #skip(key: string): void {
    if (this.#at === this.#source.length) return
    const end = this.#source.indexOf(LINE_FEED, this.#at) + 1
    if (keyOfLine(this.#source, end) === key) this.#at = end
  }
}
