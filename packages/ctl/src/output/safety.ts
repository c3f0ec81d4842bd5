import { Safety } from '@ipfs-cluster/api'
import type { NameOf } from '../peer-names.ts'
import { wrap } from './text/columns.ts'
import { codedItemsText, countOf, pinsText } from './replicas.ts'
import type { Printer } from './printer.ts'

/** Prints the number of pins by available replicas, now or after the loss of peers. */
export function safetyPrinter(nameOf: NameOf): Printer<Safety> {
  return {
    text: (safety) => {
      const { without, pins, erasure } = safety
      const replicas = Object.entries(pins.byReplicas).map(([number, count]) => {
        return `${countOf(count)} ${count === 1 ? 'has' : 'have'} ${number}`
      })
      return [
        without.length === 0 ? '' : wrap(`Without ${without.map(nameOf).join(', ')}:`),
        pinsText(pins),
        codedItemsText(erasure),
        replicas.length === 0 ? '' : wrap(`Replicas left: ${replicas.join(', ')}`),
        ...verdicts(safety).map((line) => wrap(line))
      ].join('')
    },
    json: Safety.toJSON,
    table: {
      head: ['PINS', 'EVERYWHERE', 'COMPLETE', 'REDUCED', 'TOO FEW', 'NONE', 'UNCERTAIN'],
      rows: ({ pins }) => [
        [
          pins.total,
          pins.everywhere,
          pins.complete,
          pins.reduced,
          pins.underReplicated,
          pins.unavailable,
          pins.uncertain
        ].map(String)
      ]
    }
  }
}

/** True if content is unavailable, or may be. With lost peers, content that is unavailable already does not count. */
export function isUnsafe(safety: Safety): boolean {
  const { without, unavailable, alreadyUnavailable, possiblyUnavailable, erasure } = safety
  return (
    unavailable - (without.length === 0 ? 0 : alreadyUnavailable) + possiblyUnavailable > 0 || erasure === undefined
  )
}

function verdicts(safety: Safety): string[] {
  const { without, unavailable, alreadyUnavailable: already, possiblyUnavailable: possibly, erasure } = safety
  const isLoss = without.length > 0
  const lines = [
    isLoss && unavailable > already && `Not safe: ${countOf(unavailable - already)} would become unavailable.`,
    possibly > 0 &&
      `Unknown: up to ${countOf(possibly)} may ${isLoss ? 'become' : 'be'} unavailable; "overview" shows the peers that do not respond or are busy.`,
    erasure === undefined && 'Unknown: this peer has not read the erasure-coded items yet.',
    isLoss && !isUnsafe(safety) && 'Safe: no readable content would become unavailable.',
    isLoss && already > 0 && `Already unavailable: ${countOf(already)}.`
  ]
  return lines.filter((line) => line !== false)
}
