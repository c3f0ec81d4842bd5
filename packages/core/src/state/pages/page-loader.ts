import type { Write } from '@ipfs-cluster/datastore'
import type { StoredPin } from '../interface.ts'
import { LineMerger } from './line-merger.ts'
import { behind } from './page.ts'
import { PageWriter } from './page-writer.ts'
import type { PinPages } from './pin-pages.ts'

/**
 * Makes the pages of a pinset that is loaded into an empty one, so that the first list does not have to read pin by pin.
 * Works as long as the keys are ascending, as in an exported file; the next compaction makes the other pages.
 */
export class PageLoader {
  readonly #pages: PinPages
  readonly #writer: PageWriter
  readonly #merger = new LineMerger()
  /** Where the complete pages end, and the next one begins. */
  #first = ''
  /** Where that one ends so far. */
  #end = ''
  #isSorted = true

  constructor(pages: PinPages) {
    this.#pages = pages
    this.#writer = new PageWriter(pages)
  }

  /** Writes for the batch of these pins, with the pages that they complete. */
  add(pins: readonly StoredPin[]): readonly Write[] {
    const changed: string[] = []
    for (const { key, value } of pins) {
      this.#isSorted &&= key >= this.#end
      if (this.#isSorted) this.#append(key, value)
      else if (key < this.#first) changed.push(key)
    }
    return [...this.#writer.take(), ...this.#pages.changeWrites(changed)]
  }

  /** Writes of the incomplete page. Others may follow it. */
  flush(): readonly Write[] {
    if (this.#isSorted) this.#endPage()
    else this.#pages.hasGaps = true
    return this.#writer.take()
  }

  #append(key: string, value: Uint8Array): void {
    this.#merger.replace(key, value)
    this.#end = behind(key)
    if (this.#merger.isFull) this.#endPage()
  }

  #endPage(): void {
    const first = this.#first
    const end = this.#end
    if (first === end) return
    this.#writer.add({ first, end, ...this.#merger.takeUntil(end), origin: 'missing' })
    this.#first = end
  }
}
