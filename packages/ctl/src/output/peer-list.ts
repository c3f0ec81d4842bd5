import { compareText } from '@ipfs-cluster/api'
import type { RichCell } from './printer.ts'

/** A name that ends in a number without leading zeros. */
const NUMBERED = /^(.*?)(0|[1-9]\d{0,8})$/

/** The collator is created on first use, because it loads Unicode data. */
let collator: Intl.Collator | undefined

/** Orders names as people expect: `node2` before `node10`. */
export function compareNames(a: string, b: string): number {
  return (collator ??= new Intl.Collator('en', { numeric: true })).compare(a, b) || compareText(a, b)
}

/** Sorted peer names. A narrow column shows `node[1-3,5]`, as Slurm does, or else `4 peers`. */
export function peerList(names: readonly string[]): RichCell {
  const sorted = names.toSorted(compareNames)
  return {
    text: sorted.join(','),
    shorter: () => (sorted.length < 2 ? [] : [...ranges(sorted), `${sorted.length} peers`])
  }
}

/** The range notation, if the names differ only in their numbers. */
function ranges(names: readonly string[]): string[] {
  const matches = names.map((name) => NUMBERED.exec(name))
  const prefix = matches[0]?.[1]
  if (prefix === undefined || matches.some((match) => match?.[1] !== prefix)) return []
  const numbers = matches.map((match) => Number(match?.[2]))
  const pieces = numbers.map((number, i) => {
    if (numbers[i - 1] !== number - 1) return `,${number}`
    return numbers[i + 1] === number + 1 ? '' : `-${number}`
  })
  return [`${prefix}[${pieces.join('').slice(1)}]`]
}
