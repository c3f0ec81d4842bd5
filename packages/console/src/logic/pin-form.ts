import { clientMetadata, POLICY_KEY, Time } from '@ipfs-cluster/api'
import type { Pin, PinChanges } from '@ipfs-cluster/api'
import { FACTOR_LABELS } from './labels.ts'

const FIELDS = ['name', 'min', 'max', 'expiry', 'metadata'] as const
export type PinField = (typeof FIELDS)[number]

/** Options of a pin as texts, in which they are edited. */
export type PinForm = Readonly<Record<PinField, string>>

export function formOfPin({ name, replicationFactorMin, replicationFactorMax, expireAt, metadata }: Pin): PinForm {
  return {
    name,
    min: String(replicationFactorMin),
    max: String(replicationFactorMax),
    expiry: expireAt.isZero ? '' : localTime(expireAt.toMilliseconds()),
    metadata: Object.entries(clientMetadata(metadata) ?? {})
      .map(([key, value]) => `${quoted(key, /^["\s]|\s$|^$|[=\n\r]/)}=${quoted(value, /^"|[\n\r]/)}`)
      .join('\n')
  }
}

/** Formats a time for a `datetime-local` input: in the time zone of the user, to the minute. */
function localTime(time: number): string {
  const offset = new Date(time).getTimezoneOffset() * 60_000
  return new Date(time - offset).toISOString().slice(0, 'yyyy-mm-ddThh:mm'.length)
}

/**
 * Returns the first field that the user has edited and that another user has meanwhile changed to a different value.
 *
 * @param before - the form when the user began
 * @param current - the form of the pin as it is now
 */
export function clashOf(before: PinForm, edited: PinForm, current: PinForm): PinField | undefined {
  return FIELDS.find(
    (field) => edited[field] !== before[field] && current[field] !== before[field] && current[field] !== edited[field]
  )
}

/** Returns only the edited fields, so that concurrent changes to other fields are kept. */
export function changesOf(before: PinForm, edited: PinForm): PinChanges {
  const has = (field: PinField): boolean => edited[field] !== before[field]
  const { name, min, max, expiry, metadata } = edited
  return {
    ...(has('name') && { name }),
    ...(has('min') && { replicationFactorMin: readFactor(min, FACTOR_LABELS.min) }),
    ...(has('max') && { replicationFactorMax: readFactor(max, FACTOR_LABELS.max) }),
    ...(has('expiry') && { expireAt: expiry === '' ? Time.ZERO : Time.fromDate(new Date(expiry)) }),
    ...(has('metadata') && { metadata: metadataChanges(readEntries(before.metadata), readEntries(metadata)) })
  }
}

/**
 * Returns the changes for several pins. An empty field changes nothing, and metadata is merged into each pin's
 * metadata.
 */
export function bulkChangesOf(read: (field: string) => string): PinChanges {
  const before = { name: '', min: '', max: '', expiry: '', metadata: '' }
  const metadata = [read('metadata'), read('policy') && `${POLICY_KEY}=${read('policy')}`]
    .join('\n')
    .replaceAll('\r', '')
    .trim()
  return changesOf(before, { ...before, min: read('min'), max: read('max'), expiry: read('expiry'), metadata })
}

/** @throws Error for 0, which the API reads as the default of the cluster, and so can mean every peer */
export function readFactor(text: string, label: string): number {
  const factor = Number(text)
  if (!Number.isSafeInteger(factor)) throw new Error(`“${label}” is not a whole number.`)
  if (factor === 0) throw new Error(`“${label}” is ${text.trim() || 'empty'}. Use 1 or more, or -1 for every peer.`)
  return factor
}

/** Returns the metadata entries that differ. A removed entry gets the value null. */
function metadataChanges(
  before: ReadonlyMap<string, string>,
  after: ReadonlyMap<string, string>
): PinChanges['metadata'] {
  const removed = [...before.keys()].filter((key) => !after.has(key)).map((key) => [key, null] as const)
  return Object.fromEntries([...removed, ...[...after].filter(([key, value]) => before.get(key) !== value)])
}

/** Writes a text as a JSON string if it would otherwise be read differently, for example as two entries. */
function quoted(text: string, ambiguous: RegExp): string {
  return ambiguous.test(text) ? JSON.stringify(text) : text
}

function unquoted(text: string): string {
  try {
    return text.startsWith('"') ? String(JSON.parse(text)) : text
  } catch {
    return text
  }
}

/** @throws Error for a line that is not of the form `key=value` */
function readEntries(text: string): ReadonlyMap<string, string> {
  const lines = text.split('\n').filter((line) => line.trim() !== '')
  return new Map(
    lines.map((line) => {
      const [, key, value = ''] = /^\s*("(?:[^"\\]|\\.)*"|[^=\s][^=]*)=(.*)$/s.exec(line) ?? []
      if (key === undefined) throw new Error(`invalid metadata ${JSON.stringify(line)}. Write key=value`)
      return [unquoted(key.trim()), unquoted(value)]
    })
  )
}
