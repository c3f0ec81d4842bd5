import type { Write } from '@ipfs-cluster/datastore'
import type { StoredPin } from '../interface.ts'
import { LineMerger } from './line-merger.ts'
import { behind } from './page.ts'
import { PageWriter } from './page-writer.ts'
import type { PinPages } from './pin-pages.ts'

/**
 * Builds pages while pins are loaded into an empty pinset, so that the first listing does not have to read pin by pin.
 * Works as long as the keys are ascending, as in an exported file. The next compaction builds the remaining pages.
 */
export class PageLoader {
  readonly #pages: PinPages
  readonly #writer: PageWriter
  readonly #merger = new LineMerger()
  /** The key at which the complete pages end, and the current page begins. */
  #first = ''
  /** The key at which the current page ends so far. */
  #end = ''
  #isSorted = true

  constructor(pages: PinPages) {
    this.#pages = pages
    this.#writer = new PageWriter(pages)
  }

  /** Adds pins, and returns the writes for their batch, including the pages that they complete. */
  add(pins: readonly StoredPin[]): readonly Write[] {
    const changed: string[] = []
    for (const { key, value } of pins) {
      this.#isSorted &&= key >= this.#end
      if (this.#isSorted) this.#append(key, value)
      else if (key < this.#first) changed.push(key)
    }
    return [...this.#writer.take(), ...this.#pages.changeWrites(changed)]
  }

  /** Returns the writes for the incomplete page. More pages may follow it. */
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
