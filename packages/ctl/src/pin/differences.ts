import { clientMetadata, escapeControls, POLICY_KEY } from '@ipfs-cluster/api'
import type { BatchResult, Pin } from '@ipfs-cluster/api'
import { pinLabel } from '../output/pin.ts'
import { shortTime } from '../output/text/humanize.ts'

/** Describes the result of a dry run, such as `would change CID: name "a" to "b"`. Empty for a failure. */
export function previewText({ pin, replaced }: BatchResult): string {
  if (pin === undefined) return ''
  if (replaced === undefined) return `would add ${escapeControls(pinLabel(pin))}\n`
  const differences = differencesBetween(replaced, pin)
  const text = differences.length === 0 ? `would keep ${pinLabel(replaced)}` : `would change ${pinLabel(replaced)}: `
  return `${escapeControls(text + differences.join(', '))}\n`
}

export function differencesBetween(before: Pin, after: Pin): string[] {
  const from = optionsOf(before)
  const to = optionsOf(after)
  const show = (value: string | undefined): string => (value ? JSON.stringify(value) : 'none')
  return [...new Set([...from.keys(), ...to.keys()])]
    .filter((option) => from.get(option) !== to.get(option))
    .map((option) => `${option} from ${show(from.get(option))} to ${show(to.get(option))}`)
}

function optionsOf(pin: Pin): Map<string, string> {
  const entries = Object.entries(clientMetadata(pin.metadata) ?? {})
  return new Map([
    ['name', pin.name],
    ['mode', pin.mode],
    ['rmin', String(pin.replicationFactorMin || 'default')],
    ['rmax', String(pin.replicationFactorMax || 'default')],
    ['preferred peers', pin.userAllocations?.join(' ') ?? ''],
    ['expiry', shortTime(pin.expireAt)],
    ['origins', pin.origins?.join(' ') ?? ''],
    ...entries.map(([key, value]): [string, string] => [key === POLICY_KEY ? key : `metadata.${key}`, value])
  ])
}
