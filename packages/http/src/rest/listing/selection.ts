import type { Cluster } from '@ipfs-cluster/core'
import { ClusterError, getInteger, getText, REPLICATION_STATES } from '@ipfs-cluster/api'
import type { ReplicationState, QueryParams } from '@ipfs-cluster/api'
import { MATCHES } from '../../pinset/pin-predicate.ts'
import type { PinFilter } from '../../pinset/pin-predicate.ts'
import type { QueryGroup } from '../../routing/route.ts'
import type { SizeRange } from './by-size.ts'
import { ORDERS, parseCursor } from './cursor.ts'
import type { Order, Place } from './cursor.ts'
import { peerQuery, readChoice } from '../parameters.ts'

/** Largest number of pins on a page. */
export const MAX_LIMIT = 1000

/** Pins to list. */
export interface Selection {
  readonly order: Order
  /** Position after which to start. */
  readonly behind?: Place
  /** Number of pins on a page. @default all, as a stream */
  readonly limit?: number
  /** User whose pin requests to list instead of the pinset. @default none */
  readonly owner?: string
  /** Sum of `PinTypeBits`. @default all types */
  readonly types?: number
  /** @default any pin */
  readonly filter?: SelectionFilter
}

/** Selects pins in a scan of the pinset. */
export interface SelectionFilter extends PinFilter {
  /** @default any number of replicas */
  readonly replicas?: ReadonlySet<ReplicationState>
  /** @default any size, even an unknown one */
  readonly sizes?: SizeRange
}

const allocatedPeer = peerQuery('Return only pins that are allocated to this peer, or to every peer')

export const PAGING_PARAMETERS: QueryGroup<unknown>['parameters'] = [
  {
    name: 'limit',
    type: 'integer',
    range: [1, MAX_LIMIT],
    doc: `Number of pins per page, from 1 to ${MAX_LIMIT}. By default, the response includes all matching pins`
  },
  {
    name: 'cursor',
    type: 'string',
    doc: 'Value of the `X-Next-Cursor` header from the previous page',
    empty: 'The first page'
  }
]

/** Query parameters that the Go release does not support. The value is undefined if the request sets none of them. */
export const selection: QueryGroup<Selection | undefined> = {
  parameters: [
    ...PAGING_PARAMETERS,
    {
      name: 'name',
      type: 'string',
      doc: 'Return only pins with this name. A pin without a name from an operator has the names that its owners gave it, and those of its aliases'
    },
    {
      name: 'match',
      type: 'string',
      choices: MATCHES,
      default: 'exact',
      doc: 'How to match `name`. `iexact` and `ipartial` ignore case, and how accents are encoded'
    },
    { name: 'cid-prefix', type: 'string', doc: 'Return only pins whose CID starts with this text' },
    { name: 'meta-<key>', type: 'string', doc: 'Return only pins that have this metadata key and value' },
    {
      name: 'replicas',
      type: 'string',
      list: true,
      choices: REPLICATION_STATES,
      doc: 'Return only pins in one of these replication states'
    },
    ...allocatedPeer.parameters,
    { name: 'min-size', type: 'integer', doc: 'Return only pins with a known size of at least this many bytes' },
    { name: 'max-size', type: 'integer', doc: 'Return only pins with a known size of at most this many bytes' },
    {
      name: 'owner',
      type: 'string',
      doc: 'Return the pins of this user, with the names and metadata that the user gave them. Cannot be combined with `replicas`'
    },
    {
      name: 'order',
      type: 'string',
      choices: ORDERS,
      default: 'key',
      doc:
        'Sort order. `newest` and `oldest` sort by creation time and require `limit`. If you sort by time and ' +
        'also filter by `name`, `cid-prefix`, `meta-<key>`, `peer`, `replicas` or size, the peer scans the entire pinset for each page. ' +
        '`largest` always does, and puts pins of unknown size last. Selecting or sorting by size omits shards'
    }
  ],
  read: (query) =>
    readSelection(query, {
      order: readChoice(query, 'order', ORDERS),
      limit: readLimit(query),
      cursor: getText(query, 'cursor')
    })
}

const PAGING = ['limit', 'cursor', 'order']

/** Like {@link selection}, for a route that has neither pages nor an order. */
export const unpagedSelection: QueryGroup<Selection | undefined> = {
  parameters: selection.parameters.filter(({ name }) => !PAGING.includes(name)),
  read: (query) => readSelection(query, { order: 'key', limit: undefined, cursor: '' })
}

/**
 * Returns the view of the cluster whose pins a selection lists. Every role except `user` may read the pin requests of
 * all users.
 *
 * @throws ClusterError `ERR_FORBIDDEN` if a user names another user
 */
export function viewFor(cluster: Cluster, { owner }: Pick<Selection, 'owner'> = {}): Cluster {
  if (owner === undefined || owner === cluster.requests?.owner) return cluster
  if (cluster.requests === undefined) return cluster.as({ api: 'restapi', role: 'user', user: owner })
  throw new ClusterError('ERR_FORBIDDEN', 'the role "user" can access only its own pins. Omit the parameter owner')
}

function readSelection(
  query: QueryParams,
  { order, limit, cursor }: { order: Order; limit: number | undefined; cursor: string }
): Selection | undefined {
  const filter = readFilter(query, order === 'largest')
  if (order !== 'key' && order !== 'largest' && limit === undefined) {
    throw new ClusterError('ERR_BAD_REQUEST', `order=${order} requires a limit`)
  }
  const owner = getText(query, 'owner')
  if (owner !== '' && filter?.replicas !== undefined) {
    throw new ClusterError('ERR_BAD_REQUEST', 'parameters owner and replicas cannot be combined')
  }
  if (limit === undefined && cursor === '' && owner === '' && filter === undefined) return undefined
  return {
    order,
    ...(owner !== '' && { owner }),
    ...(cursor !== '' && { behind: parseCursor(cursor, order) }),
    ...(limit !== undefined && { limit }),
    ...(filter !== undefined && { filter })
  }
}

export function readLimit(query: QueryParams): number | undefined {
  const limit = getInteger(query, 'limit', 0)
  if (getText(query, 'limit') === '') return undefined
  if (limit < 1 || limit > MAX_LIMIT) {
    throw new ClusterError('ERR_BAD_REQUEST', `parameter limit must be between 1 and ${MAX_LIMIT}`)
  }
  return limit
}

function readFilter(query: QueryParams, needsScan: boolean): SelectionFilter | undefined {
  const name = getText(query, 'name')
  const match = readChoice(query, 'match', MATCHES)
  const metadata = new Map<string, string>()
  for (const each of query.keys()) {
    if (each.startsWith('meta-') && each !== 'meta-') metadata.set(each.slice('meta-'.length), getText(query, each))
  }
  const replicas = readReplicas(query)
  const peer = allocatedPeer.read(query)
  const sizes = readSizes(query)
  const cidPrefix = getText(query, 'cid-prefix')
  const hasText = name !== '' || cidPrefix !== '' || metadata.size > 0
  if (!needsScan && !hasText && (replicas ?? peer ?? sizes) === undefined) return undefined
  return {
    name,
    match,
    metadata,
    before: Infinity,
    after: -Infinity,
    ...(cidPrefix !== '' && { cidPrefix }),
    ...(replicas && { replicas }),
    ...(sizes && { sizes }),
    ...(peer !== undefined && { peer })
  }
}

function readSizes(query: QueryParams): SizeRange | undefined {
  if (getText(query, 'min-size') + getText(query, 'max-size') === '') return undefined
  const range = { min: getInteger(query, 'min-size', 0), max: getInteger(query, 'max-size', Infinity) }
  if (range.min >= 0 && range.min <= range.max) return range
  throw new ClusterError('ERR_BAD_REQUEST', 'parameter min-size must be between 0 and max-size')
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
