/** The columns of a list of pins as CSV, for reading and for writing (docs/reference/pin-lists.md#csv). */
import { cidToText, clientMetadata, POLICY_KEY, Time } from '@ipfs-cluster/api'
import type { PinChanges, SizedPin } from '@ipfs-cluster/api'
import { inlineJson } from '../output/form.ts'
import { shortTime } from '../output/text/humanize.ts'
import { quoted } from './row.ts'

interface Column {
  readonly write: (pin: SizedPin) => string | number
  /** Absent for a column that sets no option. @throws Error with the allowed values */
  readonly read?: (text: string) => PinChanges
}

/** The prefix of a column with the values of one metadata key. */
const METADATA = /^metadata\.(.+)$/is

const COLUMNS: Readonly<Record<string, Column>> = {
  cid: { write: ({ cid }) => cidToText(cid) },
  name: { write: ({ name }) => name, read: (name) => ({ name }) },
  mode: {
    write: ({ type, mode }) => (type === 'meta-pin' ? 'recursive' : mode),
    read(text) {
      const mode = text.toLowerCase()
      if (mode === 'recursive' || mode === 'direct') return { mode }
      if (mode === '') return {}
      throw new Error('Use "recursive" or "direct"')
    }
  },
  type: { write: ({ type }) => type },
  size: { write: ({ size }) => size ?? '' },
  replication_factor_min: factor('replicationFactorMin'),
  replication_factor_max: factor('replicationFactorMax'),
  policy: {
    write: ({ metadata }) => metadata?.[POLICY_KEY] ?? '',
    read: (name) => ({ metadata: { [POLICY_KEY]: name || null } })
  },
  expire_at: {
    write: ({ expireAt }) => shortTime(expireAt),
    read(text) {
      try {
        return { expireAt: text === '' ? Time.ZERO : Time.parse(text.replace(' ', 'T')) }
      } catch (cause) {
        throw new Error('Use a time with its zone, such as 2030-01-31T12:00:00Z', { cause })
      }
    }
  },
  metadata: {
    write({ metadata }) {
      const { [POLICY_KEY]: _, ...entries } = clientMetadata(metadata) ?? {}
      return Object.keys(entries).length === 0 ? '' : inlineJson(entries)
    },
    read: (text) => (text === '' ? {} : { metadata: readMetadata(text) })
  }
}

/** The cells of a pin, for a printer. */
export const CELLS: Readonly<Record<string, Column['write']>> = Object.fromEntries(
  Object.entries(COLUMNS).map(([header, { write }]) => [header, write])
)

/** Returns the name under which a header counts; undefined for an unknown column. Only a metadata key keeps its case. */
export function columnName(header: string): string | undefined {
  const [, key] = METADATA.exec(header) ?? []
  if (key !== undefined) return `metadata.${key}`
  const name = header.toLowerCase().replaceAll(/[ -]/g, '_')
  return Object.hasOwn(COLUMNS, name) ? name : undefined
}

/** @param column - a result of {@link columnName} @throws Error if the text is invalid in this column */
export function readOption(column: string, text: string): PinChanges {
  const [, key] = METADATA.exec(column) ?? []
  if (key !== undefined) return { metadata: { [key]: text || null } }
  try {
    return COLUMNS[column]?.read?.(text) ?? {}
  } catch (cause) {
    throw new Error(`invalid ${column} ${quoted(text)}. ${(cause as Error).message}`, { cause })
  }
}

function factor(option: 'replicationFactorMin' | 'replicationFactorMax'): Column {
  return {
    write: (pin) => pin[option],
    read(text) {
      if (text === '') return {}
      // A spreadsheet can format a whole number with decimals, but "1,000" and "1.000" are ambiguous.
      if (/^(?:-1|\d{1,4})(?:[.,]00?)?(?:e\+0+)?$/i.test(text)) return { [option]: Number.parseInt(text) }
      throw new Error('Use a whole number, or -1 for every peer')
    }
  }
}

function readMetadata(text: string): Record<string, string | null> {
  const advice = 'Use a JSON object with texts, such as {"collection":"maps"}, or a column such as metadata.collection'
  let entries: unknown
  try {
    entries = JSON.parse(text)
  } catch (cause) {
    throw new Error(advice, { cause })
  }
  const isValue = (value: unknown): boolean => value === null || typeof value === 'string'
  if (!text.startsWith('{') || !Object.values(entries as object).every(isValue)) throw new Error(advice)
  return clientMetadata(entries as Record<string, string | null>)
}
