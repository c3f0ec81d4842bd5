import { text, unsigned } from '../json/codec.ts'
import { field, optional, storedStruct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'

/** The record that dc76407a wrote when it removed an alias. */
export interface RemovedAlias extends Infer<typeof RemovedAlias> {}
export const RemovedAlias = storedStruct('RemovedAlias', {
  /** Number of its newest version. */
  number: field('number', unsigned),
  /** ID of the pin request of its current version. */
  current: optional('current', text)
})
