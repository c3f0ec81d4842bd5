import {
  addParamsFromQuery,
  ClusterError,
  getText,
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
import type { AddParams, PeerId, PinChanges, PinOptions, QueryParams, StatusFilter } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import { parseArgument } from '../routing/parse-argument.ts'
import { flag } from '../routing/route.ts'
import type { Parameter, PathParameter, QueryGroup } from '../routing/route.ts'
import { importParameters } from './add/import-parameters.ts'

export const cidParameter: PathParameter<CID> = {
  type: 'cid',
  doc: 'A CIDv0, or a CIDv1 in any base encoding',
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
  doc: 'A CID or IPNS name, optionally followed by a path',
  read: (text) => text
}

export const localFlag = flag('local', 'Apply the request only to the contacted peer', { isGo: true })

export const explainFlag = flag(
  'explain',
  'Explain the allocation and the status on each peer. This option queries all peers'
)

export const countedFlag = flag('counted', 'Also report whose replicas count, and whether the shards are stored')

export const checkRootFlag = flag(
  'check-root',
  'In a private cluster, ask the trusted peers for the root block, for at most a second. Ignored with `explain=true`'
)

/** True unless the client accepts a response before its change is synced to disk. */
export const fsyncFlag: QueryGroup<boolean> = {
  parameters: [
    {
      name: 'fsync',
      type: 'boolean',
      default: true,
      doc:
        'Wait until the change is synced to disk. With `false`, the response is faster, but a power failure can ' +
        'lose the change. The parameter has no effect if the peer uses Raft, or if CRDT `batching` is enabled'
    }
  ],
  read: (query) => query.get('fsync') !== 'false'
}

/** Pins to list the status of. */
export type StatusSelection = { readonly cids: readonly CID[] } | { readonly filter: StatusFilter }

/** CIDs take precedence over a filter, which is then not even parsed. */
export const statusSelection: QueryGroup<StatusSelection> = {
  parameters: [
    {
      name: 'filter',
      type: 'string',
      isGo: true,
      list: true,
      choices: STATUS_FILTER_WORDS,
      doc: 'Return only pins that have one of these statuses on at least one peer'
    },
    { name: 'cids', type: 'cid', isGo: true, list: true, doc: 'Return only these CIDs. If set, `filter` is ignored' }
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
      isGo: true,
      list: true,
      choices: ['pin', 'meta-pin', 'clusterdag-pin', 'shard-pin', 'all'],
      default: 'all',
      doc: 'Return only pins of these types'
    }
  ],
  read: (query) => parsePinTypeFilter(query.get('filter') ?? '')
}

const pinOptionParameters: readonly Parameter[] = ofGo([
  { name: 'name', type: 'string', doc: 'Name of the pin' },
  {
    name: 'mode',
    type: 'string',
    choices: ['recursive', 'direct'],
    default: 'recursive',
    doc: '`recursive` pins the entire DAG, and `direct` pins only its root block'
  },
  { name: 'replication', type: 'integer', doc: 'Overrides both `replication-min` and `replication-max`' },
  {
    name: 'replication-min',
    type: 'integer',
    default: 0,
    doc: 'Minimum number of replicas. Use -1 for every peer, or 0 for the configured default'
  },
  {
    name: 'replication-max',
    type: 'integer',
    default: 0,
    doc: 'Maximum number of replicas. Use -1 for every peer, or 0 for the configured default'
  },
  { name: 'shard-size', type: 'integer', default: 0, doc: 'Maximum size of a shard in bytes' },
  {
    name: 'user-allocations',
    type: 'peer-id',
    list: true,
    doc: 'IDs of the peers that the allocator should prefer. Malformed IDs are ignored'
  },
  { name: 'expire-at', type: 'time', doc: 'Time at which the pin expires' },
  { name: 'expire-in', type: 'duration', doc: 'Time until the pin expires, such as `24h`. The minimum is `1s`' },
  { name: 'meta-<key>', type: 'string', doc: 'Metadata value to store under the given key' },
  {
    name: 'meta-policy',
    type: 'string',
    doc: 'Name of the placement policy. It is ordinary metadata until the first policy is created'
  },
  { name: 'pin-update', type: 'cid', doc: 'CID of an existing pin whose options and allocations are copied' },
  {
    name: 'origins',
    type: 'multiaddr',
    list: true,
    doc: 'Multiaddresses of IPFS nodes that have the content. Each address must include a peer ID'
  }
])

/** Options of a request to pin. */
export type PinRequest =
  | { readonly keep: false; readonly options: PinOptions; readonly supersedes: CID | undefined }
  /** Options that the request omits keep their values from the existing pin. */
  | { readonly keep: true; readonly changes: PinChanges }

export const pinRequest: QueryGroup<PinRequest> = {
  parameters: [
    ...pinOptionParameters,
    {
      name: 'keep',
      type: 'boolean',
      default: false,
      doc: 'If the pin already exists, keep the options that the request omits'
    },
    {
      name: 'unpin',
      type: 'boolean',
      default: false,
      doc: 'Remove the old pin, which `pin-update` specifies, when the new pin has its minimum number of replicas'
    }
  ],
  read: (query) => {
    const unpins = query.get('unpin') === 'true'
    if (unpins && !query.get('pin-update'))
      throw new ClusterError('ERR_BAD_REQUEST', 'unpin requires pin-update, which specifies the pin to remove')
    if (query.get('keep') !== 'true') {
      const options = pinOptionsFromQuery(query)
      return { keep: false, options, supersedes: unpins ? (options.pinUpdate ?? undefined) : undefined }
    }
    const { pinUpdate = null, shardSize: _, ...changes } = givenPinOptionsFromQuery(query)
    if (pinUpdate === null) return { keep: true, changes }
    throw new ClusterError('ERR_BAD_REQUEST', 'keep and pin-update cannot be used together')
  }
}

/**
 * Validates pin options on routes that do not use them. The Go release also parses them there, and rejects malformed
 * options.
 */
export const checkedPinOptions: QueryGroup<PinOptions> = { parameters: [], read: pinOptionsFromQuery }

export const addParams: QueryGroup<AddParams> = {
  parameters: [
    ...pinOptionParameters.filter(({ name }) => name !== 'mode' && name !== 'pin-update'),
    {
      name: 'stream-channels',
      type: 'boolean',
      isGo: true,
      default: true,
      // Generated clients parse neither a stream nor the trailer with its error, so the preset is false.
      preset: false,
      doc: 'Stream results as files are added, instead of returning one array at the end'
    },
    { name: 'alias', type: 'string', doc: 'Make the root a new version of this alias' },
    {
      name: 'keep',
      type: 'integer',
      requires: 'alias',
      doc: 'Number of newest versions that the alias keeps, from 1 to 400'
    },
    {
      name: 'keep-daily',
      type: 'integer',
      requires: 'alias',
      doc: 'Number of days whose newest version it keeps, or 0 for none'
    },
    { name: 'keep-weekly', type: 'integer', requires: 'alias', doc: 'The same for weeks' },
    { name: 'keep-monthly', type: 'integer', requires: 'alias', doc: 'The same for months' },
    { name: 'keep-yearly', type: 'integer', requires: 'alias', doc: 'The same for years' },
    {
      name: 'run',
      type: 'string',
      requires: 'alias',
      doc: 'The value from `POST /aliases/{name}/runs`. By default, the run starts with this request'
    },
    {
      name: 'if-seen',
      type: 'string',
      requires: 'alias',
      doc: 'ID of a version, or `none`. Fail if the alias was edited since, or is shared for writing and has a later version of another user'
    },
    {
      name: 'source',
      type: 'string',
      requires: 'alias',
      doc: 'Identifies the origin of a snapshot. Fail if the newest version that has a source has another one'
    },
    {
      name: 'take-over',
      type: 'string',
      requires: 'source',
      doc: 'Accept another source: `always`, or the ID of a version that must have the newest content'
    },
    {
      name: 'edit',
      type: 'boolean',
      default: false,
      doc: 'The content changes one path of `if-cid`, which is then checked across the peers. Without that, the alias must be new'
    },
    {
      name: 'incomplete',
      type: 'boolean',
      requires: 'alias',
      default: false,
      doc: 'Mark the version as lacking paths that the client could not read'
    },
    {
      name: 'key-ids',
      type: 'string',
      requires: 'alias',
      doc: 'Comma-separated IDs of the keys that write an encrypted version. Fail if a former writer has one of them'
    },
    {
      name: 'refuse-shrink',
      type: 'boolean',
      requires: 'alias',
      default: false,
      doc: 'Fail if the content is under a tenth of the size of the current version, unless that is under 100 kB'
    },
    {
      name: 'if-cid',
      type: 'string',
      requires: 'alias',
      doc: 'Fail unless the alias points to this CID, and no other content is pending'
    },
    {
      name: 'size-hint',
      type: 'integer',
      default: 0,
      doc: 'Expected size of the content in bytes, or 0 if unknown. The add fails at its start if this size does not fit'
    },
    {
      name: 'format',
      type: 'string',
      isGo: true,
      choices: ['unixfs', 'car', 'blocks'],
      default: 'unixfs',
      doc: 'Format of the upload: regular files, a CAR archive, or the blocks that `POST /add/missing` has reported'
    },
    { name: 'holders', type: 'string', list: true, doc: 'Peers from `POST /add/missing`' },
    {
      name: 'layout',
      type: 'string',
      isGo: true,
      choices: ['balanced', 'trickle'],
      default: 'balanced',
      doc: 'Layout of the DAG of a file'
    },
    {
      name: 'chunker',
      type: 'string',
      isGo: true,
      default: 'size-262144',
      doc: 'Algorithm that splits files into blocks: `size-N`, `rabin[-avg]`, `rabin-min-avg-max` or `buzhash`'
    },
    { name: 'hash', type: 'string', isGo: true, default: 'sha2-256', doc: 'Name of a multihash function' },
    {
      name: 'cid-version',
      type: 'integer',
      isGo: true,
      default: 0,
      doc: 'CID version, 0 or 1. Version 1 enables `raw-leaves` by default'
    },
    { name: 'raw-leaves', type: 'boolean', isGo: true, default: false, doc: 'Use raw blocks for leaves' },
    ...importParameters,
    { name: 'wrap-with-directory', type: 'boolean', isGo: true, default: false, doc: 'Wrap the upload in a directory' },
    {
      name: 'recursive',
      type: 'boolean',
      isGo: true,
      default: false,
      doc: 'Has no effect, because the client selects the files to upload'
    },
    {
      name: 'hidden',
      type: 'boolean',
      isGo: true,
      default: false,
      doc: 'Has no effect, because the client selects the files to upload'
    },
    {
      name: 'progress',
      type: 'boolean',
      isGo: true,
      default: false,
      doc: 'Include progress updates with the number of bytes read'
    },
    {
      name: 'local',
      type: 'boolean',
      isGo: true,
      default: false,
      doc: 'Send blocks to this peer only, and allocate the pin to it'
    },
    {
      name: 'shard',
      type: 'boolean',
      isGo: true,
      default: false,
      doc: 'Split the content into shards that are stored on different peers'
    },
    {
      name: 'redundancy',
      type: 'string',
      choices: REDUNDANCIES,
      default: 'none',
      doc:
        'Erasure coding level. `standard` tolerates 2 peer failures, `strong` tolerates 3, and `max` tolerates 4. ' +
        'Small content is replicated instead'
    },
    {
      name: 'erasure',
      type: 'boolean',
      default: false,
      doc:
        'Use erasure coding with the shard counts in `data-shards` and `parity-shards`. The first object in the ' +
        'response describes the failures that the content tolerates'
    },
    {
      name: 'data-shards',
      type: 'integer',
      default: REDUNDANCY_CODES.standard.data,
      doc: 'Number of data shards per group if `erasure` is set. Each shard holds up to `shard-size` bytes'
    },
    {
      name: 'parity-shards',
      type: 'integer',
      default: REDUNDANCY_CODES.standard.parity,
      doc: 'Number of parity shards per group if `erasure` is set. A group can have up to 256 shards in total'
    },
    {
      name: 'nocopy',
      type: 'boolean',
      isGo: true,
      default: false,
      doc:
        'In Kubo, this option references files instead of copying them. The cluster still copies the data into ' +
        'the IPFS repository, but requires an `Abspath` header for each file'
    },
    { name: 'no-pin', type: 'boolean', isGo: true, default: false, doc: 'Store the blocks without pinning them' }
  ],
  read: addParamsFromQuery
}

/** The pin options that an add ignores. Clients send the query of their add to `POST /add/missing`. */
export const ignoredAddParams: QueryGroup<undefined> = {
  parameters: pinOptionParameters.filter(({ name }) => !addParams.parameters.some((each) => each.name === name)),
  read: () => undefined
}

function ofGo(parameters: readonly Parameter[]): Parameter[] {
  return parameters.map((each) => ({ ...each, isGo: true }))
}

function readCid(text: string): CID {
  return parseArgument('error decoding Cid', () => parseCid(text))
}

/** The optional query parameter `peer`. */
export function peerQuery(doc: string): QueryGroup<PeerId | undefined> {
  return {
    parameters: [{ name: 'peer', type: 'peer-id', doc }],
    read: (query) => {
      const text = getText(query, 'peer')
      return text === '' ? undefined : parseArgument('error decoding Peer ID', () => parsePeerId(text))
    }
  }
}

/** Reads one of several values, of which the first is the default. */
export function readChoice<T extends string>(query: QueryParams, name: string, choices: readonly T[]): T {
  const text = getText(query, name)
  const choice = text === '' ? choices[0] : choices.find((each) => each === text)
  if (choice === undefined) {
    throw new ClusterError('ERR_BAD_REQUEST', `parameter ${name} must be one of ${choices.join(', ')}`)
  }
  return choice
}
