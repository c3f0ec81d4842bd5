import { parseByteSize, parseDuration, parsePolicy } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import { z } from 'zod'

/** A duration such as `90s`, which is parsed to milliseconds. */
export function duration(min = '0s', max = '365d'): z.ZodType<number, string> {
  return quantity(parseDuration, min, max, 'a duration')
}

/** A size such as `10GB`, which is parsed to bytes. */
export function size(min = '1B', max = '1PB'): z.ZodType<number, string> {
  return quantity(parseByteSize, min, max, 'a size')
}

function quantity(parse: (text: string) => number, min: string, max: string, kind: string): z.ZodType<number, string> {
  const error = `expected ${kind} from ${min} to ${max}, with a unit`
  const parseOrNaN = (text: string): number => {
    try {
      return parse(text)
    } catch {
      return Number.NaN
    }
  }
  return z
    .string(error)
    .transform(parseOrNaN)
    .pipe(z.number(error).min(parse(min), error).max(parse(max), error))
}

/** How long a peer keeps old changes, which is parsed to milliseconds. `all` is parsed to `Infinity`. */
export const history = z.union(
  [z.literal('all').transform(() => Infinity), duration('1s')],
  'expected "all", or a duration from 1s to 365d'
)

/** A replication factor. -1 stands for all peers. */
export const replicationFactor = z
  .int()
  .refine((factor) => factor === -1 || factor > 0, 'expected a positive number, or -1 for all peers')

/** An erasure code such as `4+2`: the numbers of data shards and parity shards. */
export const erasureCode = z
  .string()
  .regex(/^([2-9]|10)\+[1-4]$/, 'expected 2 to 10 data shards and 1 to 4 parity shards, such as 4+2')
  .transform((text) => {
    const [data = 0, parity = 0] = text.split('+').map(Number)
    return { data, parity }
  })

/** A placement policy, with the keys of its JSON form. */
export const policy = z.record(z.string(), z.unknown()).transform((json, context) => {
  try {
    return parsePolicy(json)
  } catch (error) {
    context.addIssue(messageOf(error))
    return z.NEVER
  }
})
