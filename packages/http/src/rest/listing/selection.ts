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
      doc: `Number of pins per page, from 1 to ${MAX_LIMIT}. By default, the response includes all matching pins`
    },
    { name: 'cursor', type: 'string', doc: 'Value of the `X-Next-Cursor` header from the previous page' },
    { name: 'name', type: 'string', doc: 'Return only pins with this name' },
    {
      name: 'match',
      type: 'string',
      choices: MATCHES,
      default: 'exact',
      doc: 'How to match `name`. `iexact` and `ipartial` ignore case'
    },
    { name: 'meta-<key>', type: 'string', doc: 'Return only pins that have this metadata key and value' },
    {
      name: 'replicas',
      type: 'string',
      list: true,
      choices: REPLICATION_STATES,
      doc: 'Return only pins in one of these replication states'
    },
    {
      name: 'order',
      type: 'string',
      choices: ORDERS,
      default: 'key',
      doc:
        'Sort order. `newest` and `oldest` sort by creation time and require `limit`. If you sort by time and ' +
        'also filter by `name`, `meta-<key>` or `replicas`, the peer scans the entire pinset for each page'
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
    throw new ClusterError('ERR_BAD_REQUEST', `order=${order} requires a limit`)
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
    throw new ClusterError('ERR_BAD_REQUEST', `parameter limit must be between 1 and ${MAX_LIMIT}`)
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
  throw new ClusterError(
    'ERR_BAD_REQUEST',
    `parameter replicas must be one or more of ${REPLICATION_STATES.join(', ')}`
  )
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
