import {
  addParamsFromQuery,
  ClusterError,
  givenPinOptionsFromQuery,
  parseCid,
  parsePeerId,
  parsePinTypeFilter,
  parseStatusFilter,
  pinOptionsFromQuery,
  REDUNDANCIES,
  REDUNDANCY_CODES,
  STATUS_FILTER_WORDS
} from '@ipfs-cluster/api'
import type { AddParams, PeerId, PinChanges, PinOptions, StatusFilter } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import { parseArgument } from '../routing/parse-argument.ts'
import { flag } from '../routing/route.ts'
import type { Parameter, PathParameter, QueryGroup } from '../routing/route.ts'
import { importParameters } from './add/import-parameters.ts'

export const cidParameter: PathParameter<CID> = {
  type: 'cid',
  doc: 'A CID of either version, in any base',
  read: readCid
}

export const peerParameter: PathParameter<PeerId> = {
  type: 'peer-id',
  doc: 'ID of a peer',
  read: (text) => parseArgument('error decoding Peer ID', () => parsePeerId(text))
}

export const metricNameParameter: PathParameter<string> = {
  type: 'string',
  doc: 'Name of a metric, such as `freespace` or `tag:group`',
  read: (text) => text
}

export const namespaceParameter: PathParameter<string> = {
  type: 'string',
  doc: 'Namespace of the path',
  choices: ['ipfs', 'ipns', 'ipld'],
  read: (text) => text
}

export const pathParameter: PathParameter<string> = {
  type: 'string',
  doc: 'Rest of the IPFS path: a CID or name, and a path below it',
  read: (text) => text
}

export const localFlag = flag('local', 'Only this peer, without requests to others')

export const explainFlag = flag(
  'explain',
  'Explain the status on each peer and the allocation; sends requests to all peers'
)

/** True unless the client accepts a response before its change is synced to disk. */
export const fsyncFlag: QueryGroup<boolean> = {
  parameters: [
    {
      name: 'fsync',
      type: 'boolean',
      default: true,
      doc:
        'Respond when the change is synced to disk. With the text `false` the response comes earlier, as in the Go ' +
        'release: a power failure may lose the change, a crash of the peer does not. Raft and `batching` always sync'
    }
  ],
  read: (query) => query.get('fsync') !== 'false'
}

/** Items to list the status of. */
export type StatusSelection = { readonly cids: readonly CID[] } | { readonly filter: StatusFilter }

/** CIDs take precedence over a filter, which is then not even parsed. */
export const statusSelection: QueryGroup<StatusSelection> = {
  parameters: [
    {
      name: 'filter',
      type: 'string',
      list: true,
      choices: STATUS_FILTER_WORDS,
      doc: 'Only items that have one of these statuses on some peer'
    },
    { name: 'cids', type: 'cid', list: true, doc: 'CIDs of the items; `filter` is then ignored' }
  ],
  read: (query) => {
    const cids = query.get('cids') ?? ''
    if (cids !== '') return { cids: cids.split(',').map(readCid) }
    return { filter: parseStatusFilter(query.get('filter') ?? '') }
  }
}

export const pinTypeFilter: QueryGroup<number> = {
  parameters: [
    {
      name: 'filter',
      type: 'string',
      list: true,
      choices: ['pin', 'meta-pin', 'clusterdag-pin', 'shard-pin', 'all'],
      default: 'all',
      doc: 'Types of the pins'
    }
  ],
  read: (query) => parsePinTypeFilter(query.get('filter') ?? '')
}

const pinOptionParameters: readonly Parameter[] = [
  { name: 'name', type: 'string', doc: 'Name of the pin' },
  {
    name: 'mode',
    type: 'string',
    choices: ['recursive', 'direct'],
    default: 'recursive',
    doc: 'Pins the whole DAG, or its root block alone'
  },
  { name: 'replication', type: 'integer', doc: 'Overrides both `replication-min` and `replication-max`' },
  {
    name: 'replication-min',
    type: 'integer',
    default: 0,
    doc: 'Smallest number of replicas; -1: on all peers, 0: as configured'
  },
  {
    name: 'replication-max',
    type: 'integer',
    default: 0,
    doc: 'Largest number of replicas; -1: on all peers, 0: as configured'
  },
  { name: 'shard-size', type: 'integer', default: 0, doc: 'Largest size of a shard in bytes' },
  { name: 'user-allocations', type: 'peer-id', list: true, doc: 'Peers to prefer; malformed IDs are ignored' },
  { name: 'expire-at', type: 'time', doc: 'Time at which the pin expires' },
  { name: 'expire-in', type: 'duration', doc: 'Time until the pin expires, such as `24h`; at least `1s`' },
  { name: 'meta-<key>', type: 'string', doc: 'Metadata entry' },
  { name: 'pin-update', type: 'cid', doc: 'Pin whose options and allocations are copied' },
  {
    name: 'origins',
    type: 'multiaddr',
    list: true,
    doc: 'Addresses of IPFS nodes that have the content, each with a peer ID'
  }
]

/** Options of a request to pin. */
export type PinRequest =
  | { readonly keep: false; readonly options: PinOptions; readonly supersedes: CID | undefined }
  /** Options that the request leaves out are those of the existing pin. */
  | { readonly keep: true; readonly changes: PinChanges }

export const pinRequest: QueryGroup<PinRequest> = {
  parameters: [
    ...pinOptionParameters,
    {
      name: 'keep',
      type: 'boolean',
      default: false,
      doc: 'Keep options of an existing pin that the request leaves out; only the text `true` counts'
    },
    {
      name: 'unpin',
      type: 'boolean',
      default: false,
      doc: 'Remove the pin named by `pin-update` once the new one has its minimum of replicas; only the text `true` counts'
    }
  ],
  read: (query) => {
    const unpins = query.get('unpin') === 'true'
    if (unpins && !query.get('pin-update'))
      throw new ClusterError('ERR_BAD_REQUEST', 'unpin needs pin-update, which names the pin to remove')
    if (query.get('keep') !== 'true') {
      const options = pinOptionsFromQuery(query)
      return { keep: false, options, supersedes: unpins ? (options.pinUpdate ?? undefined) : undefined }
    }
    const { pinUpdate = null, shardSize: _, ...changes } = givenPinOptionsFromQuery(query)
    if (pinUpdate === null) return { keep: true, changes }
    throw new ClusterError('ERR_BAD_REQUEST', 'keep and pin-update exclude each other: they name different pins')
  }
}

/** Pin options of routes that do not use them. The Go release parses them there as well, and refuses malformed ones. */
export const checkedPinOptions: QueryGroup<PinOptions> = { parameters: [], read: pinOptionsFromQuery }

export const addParams: QueryGroup<AddParams> = {
  parameters: [
    ...pinOptionParameters.filter(({ name }) => name !== 'mode' && name !== 'pin-update'),
    {
      name: 'stream-channels',
      type: 'boolean',
      default: true,
      doc: 'Send objects as they are added, instead of one list at the end'
    },
    {
      name: 'format',
      type: 'string',
      choices: ['unixfs', 'car'],
      default: 'unixfs',
      doc: 'Format of the upload: files, or a CAR'
    },
    {
      name: 'layout',
      type: 'string',
      choices: ['balanced', 'trickle'],
      default: 'balanced',
      doc: 'Layout of the DAG of a file'
    },
    {
      name: 'chunker',
      type: 'string',
      default: 'size-262144',
      doc: '`size-N`, `rabin[-avg]`, `rabin-min-avg-max` or `buzhash`'
    },
    { name: 'hash', type: 'string', default: 'sha2-256', doc: 'Name of a multihash function' },
    { name: 'cid-version', type: 'integer', default: 0, doc: '0 or 1; 1 implies `raw-leaves`' },
    { name: 'raw-leaves', type: 'boolean', default: false, doc: 'Use raw blocks for leaves' },
    ...importParameters,
    { name: 'wrap-with-directory', type: 'boolean', default: false, doc: 'Wrap the upload in a directory' },
    { name: 'recursive', type: 'boolean', default: false, doc: 'Ignored: the client selects the files' },
    { name: 'hidden', type: 'boolean', default: false, doc: 'Ignored: the client selects the files' },
    { name: 'progress', type: 'boolean', default: false, doc: 'Send objects with the number of bytes read' },
    {
      name: 'local',
      type: 'boolean',
      default: false,
      doc: 'Send blocks to this peer only, and allocate the pin to it'
    },
    { name: 'shard', type: 'boolean', default: false, doc: 'Distribute the DAG over several peers' },
    {
      name: 'redundancy',
      type: 'string',
      choices: REDUNDANCIES,
      default: 'none',
      doc: 'Use erasure coding, to tolerate the loss of any 2, 3 or 4 peers; small content is replicated instead'
    },
    {
      name: 'erasure',
      type: 'boolean',
      default: false,
      doc: 'Use erasure coding with `data-shards` and `parity-shards`. The first object describes the tolerated losses'
    },
    {
      name: 'data-shards',
      type: 'integer',
      default: REDUNDANCY_CODES.standard.data,
      doc: 'Data shards of a group, for `erasure`; each has up to `shard-size` bytes'
    },
    {
      name: 'parity-shards',
      type: 'integer',
      default: REDUNDANCY_CODES.standard.parity,
      doc: 'Parity shards of a group, for `erasure`; a group has up to 256 shards'
    },
    {
      name: 'nocopy',
      type: 'boolean',
      default: false,
      doc: 'Require the `Abspath` of each file; its blocks are stored nevertheless'
    },
    { name: 'no-pin', type: 'boolean', default: false, doc: 'Store the blocks without a pin' }
  ],
  read: addParamsFromQuery
}

function readCid(text: string): CID {
  return parseArgument('error decoding Cid', () => parseCid(text))
}
