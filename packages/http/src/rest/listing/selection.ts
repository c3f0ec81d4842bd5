import { ClusterError, REPLICATION_STATES, getInteger, getText } from '@ipfs-cluster/api'
import type { ReplicationState, QueryParams } from '@ipfs-cluster/api'
import { MATCHES } from '../../pinset/pin-predicate.ts'
import type { PinFilter } from '../../pinset/pin-predicate.ts'
import type { QueryGroup } from '../../routing/route.ts'
import { ORDERS, parseCursor } from './cursor.ts'
import type { Order, Place } from './cursor.ts'

/** Largest number of pins on a page. */
export const MAX_LIMIT = 1000

/** Pins to list. */
export interface Selection {
  readonly order: Order
  /** Position after which to start. */
  readonly behind?: Place
  /** Number of pins on a page. @default all, as a stream */
  readonly limit?: number
  /** @default any pin */
  readonly filter?: SelectionFilter
}

/** Selects pins in a scan of the pinset. */
export interface SelectionFilter extends PinFilter {
  /** @default any number of replicas */
  readonly replicas?: ReadonlySet<ReplicationState>
}

/** Query parameters that the Go release does not have; undefined if there are none. */
export const selection: QueryGroup<Selection | undefined> = {
  parameters: [
    {
      name: 'limit',
      type: 'integer',
      range: [1, MAX_LIMIT],
      doc: `Number of pins on a page, 1 to ${MAX_LIMIT}; the header \`X-Next-Cursor\` has the cursor of the next page`
    },
    { name: 'cursor', type: 'string', doc: 'Value of the header `X-Next-Cursor` of the previous page' },
    { name: 'name', type: 'string', doc: 'Name of the pins' },
    {
      name: 'match',
      type: 'string',
      choices: MATCHES,
      default: 'exact',
      doc: 'Comparison of the name: `exact` or `partial`, with `i` for any case'
    },
    { name: 'meta-<key>', type: 'string', doc: 'Metadata entry of the pins' },
    {
      name: 'replicas',
      type: 'string',
      list: true,
      choices: REPLICATION_STATES,
      doc: 'Only pins that lack replicas, or may, as `GET /safety` counts them'
    },
    {
      name: 'order',
      type: 'string',
      choices: ORDERS,
      default: 'key',
      doc: 'By key, or by creation time, which needs a `limit`. With `name`, `meta-<key>` or `replicas` each page scans the whole pinset'
    }
  ],
  read: readSelection
}

function readSelection(query: QueryParams): Selection | undefined {
  const order = readChoice(query, 'order', ORDERS)
  const limit = readLimit(query)
  const cursor = getText(query, 'cursor')
  const filter = readFilter(query)
  if (order !== 'key' && limit === undefined) {
    throw new ClusterError('ERR_BAD_REQUEST', `order=${order} needs a limit`)
  }
  if (limit === undefined && cursor === '' && filter === undefined) return undefined
  return {
    order,
    ...(cursor !== '' && { behind: parseCursor(cursor, order) }),
    ...(limit !== undefined && { limit }),
    ...(filter !== undefined && { filter })
  }
}

function readLimit(query: QueryParams): number | undefined {
  const limit = getInteger(query, 'limit', 0)
  if (getText(query, 'limit') === '') return undefined
  if (limit < 1 || limit > MAX_LIMIT) {
    throw new ClusterError('ERR_BAD_REQUEST', `parameter limit must be 1 to ${MAX_LIMIT}`)
  }
  return limit
}

function readFilter(query: QueryParams): SelectionFilter | undefined {
  const name = getText(query, 'name')
  const match = readChoice(query, 'match', MATCHES)
  const metadata = new Map<string, string>()
  for (const each of query.keys()) {
    if (each.startsWith('meta-') && each !== 'meta-') metadata.set(each.slice('meta-'.length), getText(query, each))
  }
  const replicas = readReplicas(query)
  if (name === '' && metadata.size === 0 && replicas === undefined) return undefined
  return { name, match, metadata, before: Infinity, after: -Infinity, ...(replicas && { replicas }) }
}

function readReplicas(query: QueryParams): ReadonlySet<ReplicationState> | undefined {
  const text = getText(query, 'replicas')
  if (text === '') return undefined
  const words = text.split(',')
  const states = new Set(REPLICATION_STATES.filter((state) => words.includes(state)))
  if (states.size === new Set(words).size) return states
  throw new ClusterError('ERR_BAD_REQUEST', `parameter replicas must be some of ${REPLICATION_STATES.join(', ')}`)
}

/** Reads one of several values, of which the first is the default. */
function readChoice<T extends string>(query: QueryParams, name: string, choices: readonly T[]): T {
  const text = getText(query, name)
  const choice = text === '' ? choices[0] : choices.find((each) => each === text)
  if (choice === undefined) {
    throw new ClusterError('ERR_BAD_REQUEST', `parameter ${name} must be one of ${choices.join(', ')}`)
  }
  return choice
}
