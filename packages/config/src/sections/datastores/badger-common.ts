import { duration, float, path } from '../../schema/kinds.ts'
import { option } from '../../schema/option.ts'
import type { Option } from '../../schema/option.ts'

const RATIO_FAILURE = 'gc_discard_ratio must be more than 0 and less than 1'

/** Directory option of a Badger datastore. */
export function badgerDirectory(name: string): Option<string> {
  return option(path, { default: name, written: 'changed', doc: 'Directory of the datastore.' })
}

/** Garbage collection options, common to both versions of Badger. */
export const collection = {
  gc_discard_ratio: option(float, {
    default: 0.2,
    check: (value) => (value > 0 && value < 1 ? undefined : RATIO_FAILURE),
    range: 'between 0 and 1',
    doc: 'Fraction of garbage at which a file is rewritten. Kept for the Go release, not used.'
  }),
  gc_interval: option(duration, {
    default: 900_000,
    failure: (reason) => `error parsing badger.gc_interval: ${reason}`,
    doc: 'Interval of garbage collection. Kept for the Go release, not used.'
  }),
  gc_sleep: option(duration, {
    default: 10_000,
    failure: (reason) => `error parsing badger.gc_sleep: ${reason}`,
    doc: 'Pause between two rounds of garbage collection. Kept for the Go release, not used.'
  })
}
