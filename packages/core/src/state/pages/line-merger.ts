import { LineBuffer, putStoredPin, splitPinLines } from '../../codec/index.ts'
import type { PinLine } from '../../codec/index.ts'
import type { UnreadablePin } from '../interface.ts'
import { storedPinTypeBit } from '../stored-pin.ts'
import { PAGE_SIZE } from './page.ts'

/** Damaged pins after which a page ends, so that any number of them takes little memory. */
const MAX_UNREADABLE = 100

/** Lines of a range of pins. */
export interface MergedLines {
  readonly lines: Buffer
  readonly unreadable: readonly UnreadablePin[]
}

/** Puts changed pins into lines of pins. Keys must be passed in ascending order. */
export class LineMerger {
  readonly #output = new LineBuffer()
  #source: readonly PinLine[] = []
  /** Index of the first line that is not copied yet. */
  #at = 0
  /** Key of that line; undefined behind the last one. */
  #key: string | undefined
  #unreadable: UnreadablePin[] = []

  /** True if there is enough for a page. */
  get isFull(): boolean {
    return this.#output.length >= PAGE_SIZE || this.#unreadable.length >= MAX_UNREADABLE
  }

  /** Continues with other lines. */
  open(lines: Buffer): void {
    this.#source = splitPinLines(lines)
    this.#moveTo(0)
  }

  /** @param value - the encoded pin; undefined if there is none any more */
  replace(key: string, value: Uint8Array | undefined): void {
    this.#copyUntil(key)
    if (this.#key === key) this.#moveTo(this.#at + 1)
    if (value === undefined) return
    const { length } = this.#output
    try {
      putStoredPin(this.#output, key, value)
    } catch (cause) {
      this.#output.truncate(length)
      this.#unreadable.push({ key, type: storedPinTypeBit(value), cause })
    }
  }

  /** Returns everything below a key that was not returned yet. */
  takeUntil(end: string): MergedLines {
    this.#copyUntil(end)
    const unreadable = this.#unreadable
    this.#unreadable = []
    return { lines: this.#output.takeBytes(), unreadable }
  }

  #copyUntil(end: string): void {
    let text = ''
    while (this.#key !== undefined && this.#key < end) {
      text += this.#source[this.#at]?.text ?? ''
      this.#moveTo(this.#at + 1)
    }
    this.#output.latin1(text)
  }

  #moveTo(index: number): void {
    this.#at = index
    this.#key = this.#source[index]?.key()
  }
}
