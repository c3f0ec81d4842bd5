import { duration } from '../schema/kinds.ts'
import type { Kind } from '../schema/kinds.ts'
import { option } from '../schema/option.ts'
import type { Option } from '../schema/option.ts'

/** Shortest allowed history, in milliseconds. */
const MIN_HISTORY = 1000

const durationOrAll: Kind<number> = {
  ...duration,
  allowed: '"all", or a duration such as "168h"',
  read: (json) => (json === 'all' ? Infinity : duration.read(json)),
  write: (value) => (value === Infinity ? 'all' : duration.write(value))
}

/** Declares the milliseconds for which a replicated set keeps old changes; `Infinity` stands for `all`. */
export function historyOption(name: string, doc: string): Option<number> {
  return option(durationOrAll, {
    default: Infinity,
    written: 'changed',
    check: (value) => (value < MIN_HISTORY ? `${name} is invalid` : undefined),
    range: 'at least 1s',
    doc
  })
}
