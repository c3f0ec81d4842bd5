/** JSON Schema in the dialect of OpenAPI 3.1. */
export type Schema = Readonly<Record<string, unknown>>

const text = { type: 'string' }
const integer = { type: 'integer' }
const number = { type: 'number' }
const boolean = { type: 'boolean' }
const time = { type: 'string', format: 'date-time' }
const cid = { type: 'string', examples: ['bafybeigdyrzt5sfp7udm7hu76uh7y26nf3efuylqabf3oclgtqy55fbzdi'] }
const peerId = { type: 'string', examples: ['12D3KooWMAWNNLgRRsWu5Ah4hd6ecnoWGg78kCGpHaY7UAAJiLrF'] }
const texts = list(text)
const mark = { enum: ['maintenance', 'cordon', 'drain', 'lost'] }
const status = {
  enum: [
    'undefined',
    'cluster_error',
    'pin_error',
    'unpin_error',
    'pinned',
    'pinning',
    'unpinning',
    'unpinned',
    'remote',
    'pin_queued',
    'unpin_queued',
    'sharded',
    'unexpectedly_unpinned'
  ]
}

/** Schema of an object with members that are always there, and others that may be. */
function object(required: Readonly<Record<string, Schema>>, optional: Readonly<Record<string, Schema>> = {}): Schema {
  return {
    type: 'object',
    properties: { ...required, ...optional },
    required: Object.keys(required),
    additionalProperties: false
  }
}

function list(items: Schema): Schema {
  return { type: 'array', items }
}

function map(values: Schema): Schema {
  return { type: 'object', additionalProperties: values }
}

function orNull(schema: Schema): Schema {
  return { anyOf: [schema, { type: 'null' }] }
}

function ref(name: string): Schema {
  return { $ref: `#/components/schemas/${name}` }
}

const pinOptions = {
  replication_factor_min: integer,
  replication_factor_max: integer,
  name: text,
  mode: { enum: ['recursive', 'direct'] },
  shard_size: integer,
  user_allocations: orNull(list(peerId)),
  expire_at: time,
  metadata: orNull(map(text)),
  pin_update: orNull(cid),
  origins: orNull(texts)
}

const { pin_update: _pinUpdate, shard_size: _shardSize, ...changeable } = pinOptions
const pinChanges = {
  ...Object.fromEntries(Object.entries(changeable).map(([key, schema]) => [key, orNull(schema)])),
  metadata: { ...orNull(map(orNull(text))), description: 'Entries to set, or with null to remove; others stay' }
}

const metric = {
  name: text,
  peer: peerId,
  value: text,
  expire: { ...integer, description: 'Unix nanoseconds' },
  valid: boolean,
  weight: integer,
  partitionable: boolean,
  received_at: { ...integer, description: 'Unix nanoseconds' }
}

const pinInfo = { peername: text, status, timestamp: time, error: text, attempt_count: integer, priority_pin: boolean }
const pinInfoOfNode = { ipfs_peer_id: peerId, ipfs_peer_addresses: texts }

const globalPinInfo = {
  cid,
  name: text,
  allocations: orNull(list(peerId)),
  origins: orNull(texts),
  created: time,
  metadata: orNull(map(text)),
  peer_map: map(ref('PinInfo'))
}

const codedItem = {
  cid,
  name: text,
  data: { ...integer, description: 'Data shards of a group' },
  parity: { ...integer, description: 'Parity shards of a group' },
  size: { ...integer, description: 'Bytes of the content' },
  margin: { ...integer, description: 'Shards that may still be lost; below 0 the item cannot be read' },
  tolerated_peers: { ...integer, description: 'Arbitrary peers that may be lost at once' },
  promised_peers: { ...integer, description: 'The same number when the item was added' },
  state: { enum: ['whole', 'crowded', 'repairing', 'endangered', 'lost', 'unknown'] }
}

const shardPlace = { shard: cid, group: integer, index: integer }

const failure = object({ code: integer, message: text })

const byPeer = { ...map(number), description: 'Bytes by peer' }

/** Schemas of the documents of the REST API, by the names that routes refer to. */
export const SCHEMAS: Readonly<Record<string, Schema>> = {
  string: text,
  Error: failure,
  OpenApi: { type: 'object' },
  Version: object({ version: text }),
  Token: object({ token: text }),
  ID: object({
    id: peerId,
    addresses: orNull(texts),
    cluster_peers: orNull(list(peerId)),
    cluster_peers_addresses: orNull(texts),
    version: text,
    commit: text,
    rpc_protocol_version: text,
    error: text,
    ipfs: ref('IPFSID'),
    peername: text
  }),
  IPFSID: object({ addresses: orNull(texts), error: text }, { id: peerId }),
  PeerRequest: object({ peer_id: peerId }),
  Pin: object({
    ...pinOptions,
    cid,
    type: { enum: ['bad-type', 'pin', 'meta-pin', 'clusterdag-pin', 'shard-pin'] },
    allocations: orNull(list(peerId)),
    max_depth: integer,
    reference: orNull(cid),
    timestamp: time
  }),
  PinChanges: { type: 'object', properties: pinChanges, additionalProperties: false },
  BatchChange: {
    oneOf: [
      {
        type: 'object',
        properties: { op: { const: 'add' }, cid, keep: { const: false }, ...pinOptions },
        required: ['cid'],
        description: 'Pins a CID; options that are left out have their defaults'
      },
      {
        ...object({ cid, keep: { const: true } }, { op: { const: 'add' }, ...pinChanges }),
        description: 'Pins a CID; options that are left out are those of the existing pin'
      },
      { ...object({ op: { const: 'set' }, cid }, pinChanges), description: 'Changes options of a pin' },
      {
        type: 'object',
        properties: { op: { const: 'rm' }, cid },
        required: ['op', 'cid'],
        description: 'Removes a pin'
      }
    ]
  },
  BatchResult: {
    ...object(
      { line: { ...integer, minimum: 1 } },
      {
        pin: { ...ref('Pin'), description: 'The current pin, or the removed one' },
        replaced: { ...ref('Pin'), description: 'The pin whose options were overwritten' },
        error: ref('Error')
      }
    ),
    oneOf: [{ required: ['pin'] }, { required: ['error'] }]
  },
  GlobalPinInfo: object(globalPinInfo),
  ExplainedPinInfo: object(
    { ...globalPinInfo, peer_map: map(ref('ExplainedPeerPinInfo')) },
    { allocation: ref('Allocation') }
  ),
  PinInfo: object(pinInfo, pinInfoOfNode),
  ExplainedPeerPinInfo: object(pinInfo, { ...pinInfoOfNode, detail: ref('PinDetail') }),
  PinDetail: object(
    { reason: text },
    {
      queue_place: integer,
      queue_length: integer,
      blocks: integer,
      last_progress: time,
      last_error: text,
      next_try: time
    }
  ),
  Allocation: object(
    {
      outcome: { enum: ['kept', 'reduced', 'extended', 'short'] },
      allocations: list(peerId),
      allocate_by: texts,
      peers: list(ref('PeerVerdict'))
    },
    { error: text }
  ),
  PeerVerdict: object(
    { peer: peerId, chosen: boolean, reason: text, values: map(text), text },
    { rank: integer, of: integer, metric: text }
  ),
  Bytes: { description: 'Content of a file, or an archive' },
  ContentEntry: object({ name: text, cid, size: { ...integer, description: 'Size of all blocks in bytes' } }),
  AddedOutput: object(
    { name: text, cid: orNull(cid) },
    { bytes: integer, size: integer, allocations: list(peerId), redundancy: text }
  ),
  GlobalRepoGC: object({ peer_map: map(ref('RepoGC')) }),
  RepoGC: object(
    { peer: peerId, peername: text, keys: orNull(list(object({ key: orNull(cid) }, { error: text }))) },
    { error: text }
  ),
  ConnectGraph: object({
    cluster_id: peerId,
    id_to_peername: map(text),
    ipfs_links: map(list(peerId)),
    cluster_links: map(list(peerId)),
    cluster_trust_links: map(boolean),
    cluster_to_ipfs: map(peerId)
  }),
  Metric: object(metric),
  Alert: object({ ...metric, triggered_at: time }),
  Bandwidth: object({ total_in: integer, total_out: integer, rate_in: number, rate_out: number }),
  LogLine: object({ level: text, ts: time, logger: text, msg: text }, { trace_id: text, span_id: text }),
  LogLevels: map({ enum: ['debug', 'info', 'warn', 'error'] }),
  KnownPeer: object({ id: peerId, peername: text, gone: boolean, last_seen: time, pins: integer }, { mark }),
  PeerMark: object({ peer: peerId, kind: mark, at: time }, { until: time, to_minimum: boolean }),
  DrainProgress: object(
    { peer: peerId, total: integer, left: integer, moving: integer, everywhere: integer },
    {
      reasons: texts,
      blocking: { ...list(object({ cid, reason: text })), description: 'The first pins that are left' },
      never_held: { ...list(cid), description: 'The first pins that were moved although no peer has their content' }
    }
  ),
  RetainedPin: object({ cid, peer: peerId }),
  Released: object({ released: integer }),
  Replacement: object(
    { from: cid, to: cid },
    { reason: { ...text, description: 'Why the new pin is not confirmed yet' } }
  ),
  RepairProgress: object({
    gone: list(peerId),
    placed: integer,
    trimmed: integer,
    waiting: integer,
    failed: integer,
    reasons: texts
  }),
  RebalancePlan: {
    type: 'object',
    properties: {
      moves: list(object({ cid, from: peerId, to: peerId })),
      before: byPeer,
      after: byPeer,
      capacity: byPeer,
      is_complete: boolean
    },
    required: ['moves']
  },
  RebalanceProgress: object({
    state: { enum: ['idle', 'running', 'stopping'] },
    total: integer,
    done: integer,
    moving: integer,
    failed: integer,
    reasons: texts
  }),
  CodedItem: object(codedItem),
  CodedStatus: object({ ...codedItem, shards: list(ref('CodedShard')) }, { tolerated_domains: integer }),
  CodedShard: object({
    ...shardPlace,
    kind: { enum: ['data', 'parity', 'index'] },
    size: integer,
    state: { enum: ['whole', 'repairing', 'suspect', 'reduced', 'lost'] },
    holders: list(
      object({ peer: peerId, peername: text, status: text }, { domain: text, detail: text, damaged: integer })
    )
  }),
  ShardCheck: object(
    {
      cid,
      ...shardPlace,
      peer: peerId,
      peername: text,
      blocks: integer,
      size: integer,
      damaged: list(object({ cid, state: { enum: ['missing', 'rotten'] } }))
    },
    { error: text }
  ),
  ShardRepair: object(
    {
      cid,
      ...shardPlace,
      reason: { enum: ['lost', 'damaged'] },
      peer: peerId,
      peername: text,
      read: { ...integer, description: 'Bytes to read from other peers' },
      written: { ...integer, description: 'Bytes to rebuild' },
      state: { enum: ['planned', 'started', 'repaired', 'waiting', 'failed'] }
    },
    { error: text }
  ),
  SyncProgress: object(
    {
      state: { enum: ['complete', 'syncing', 'incomplete', 'repairing'] },
      height: integer,
      reached: integer,
      highest_height: integer,
      merged: integer,
      missing: integer,
      unavailable: integer,
      rate: number
    },
    { no_leader_since: time, missing_peers: list(peerId) }
  ),
  Setting: object({ key: text, origin: text, doc: text }, { value: { ...text, description: 'JSON' } }),
  PinCounts: object({ peer: peerId, statuses: map(integer), compared_at: time }),
  Overview: object(
    {
      peer: peerId,
      cluster: text,
      repinning: boolean,
      pins: ref('PinsOverview'),
      peers: list(ref('PeerOverview')),
      next: list(object({ reason: text, text }))
    },
    {
      quorum: { ...integer, description: 'Peers that have to be up for any change of the pinset' },
      erasure: ref('CodedOverview')
    }
  ),
  Safety: object(
    {
      peer: { ...peerId, description: 'The peer that counted' },
      without: { ...list(peerId), description: 'Peers that were counted as offline on request' },
      unavailable: { ...integer, description: 'Pins without a replica, and erasure-coded items that cannot be read' },
      already_unavailable: {
        ...integer,
        description: 'Those of them that are unavailable with the peers of `without`, too'
      },
      possibly_unavailable: {
        ...integer,
        description: 'Upper bound of further ones, where the holdings of peers are unknown'
      },
      under_replicated: {
        ...integer,
        description:
          'Available pins below their minimum of replicas, and erasure-coded items that tolerate no lost peer'
      },
      pins: ref('PinsOverview')
    },
    { erasure: ref('CodedOverview') }
  ),
  CodedOverview: object({ total: integer, reduced: integer, critical: integer, lost: integer, unknown: integer }),
  PinsOverview: object({
    total: integer,
    allocated_everywhere: { ...integer, description: 'Pins for every peer, whatever their replicas are' },
    everywhere: { ...integer, description: 'Those of them that all trusted peers hold' },
    complete: integer,
    reduced: integer,
    under_replicated: integer,
    unavailable: integer,
    uncertain: integer,
    retained: integer,
    by_copies: { ...map(integer), description: 'Pins by number of replicas that IPFS nodes hold' },
    untrusted: object({
      replicas: { ...integer, description: 'Replicas that untrusted peers claim to hold' },
      only: { ...integer, description: 'Pins without a replica on a trusted peer' },
      counted: { type: 'boolean', description: 'True if the other figures count these claims as replicas' }
    })
  }),
  PeerOverview: object(
    {
      id: peerId,
      peername: text,
      state: { enum: ['up', 'silent', 'gone'] },
      version: text,
      ipfs_agent: text,
      allocated: integer,
      distrusts: list(peerId)
    },
    {
      last_seen: time,
      error: text,
      ipfs_error: text,
      under_way: integer,
      failed: integer,
      retained: integer,
      repo_size: integer,
      storage_max: integer,
      mark: text,
      height: { ...integer, description: 'Height of the highest change that it has merged' },
      problems: { ...map(time), description: 'Start of its problems by the name of the health check' }
    }
  ),
  HealthCheck: object(
    { name: text, state: { enum: ['ok', 'warning', 'critical', 'unknown'] }, text },
    {
      advice: { ...text, description: 'What to do' },
      since: { ...time, description: 'Start of the state' },
      peers: { ...list(peerId), description: 'Peers that have the problem' }
    }
  ),
  Event: {
    oneOf: [
      { ...ref('Pin'), description: 'pin:put' },
      { ...object({ cid }), description: 'pin:delete' },
      { ...object({ cid, status, error: text, attempt_count: integer }), description: 'pin:status' },
      { ...object({ peer: peerId, peername: text }), description: 'peer:joined, peer:left' },
      { ...ref('Alert'), description: 'alert' },
      {
        ...object({ cid, margin: integer, state: text }),
        description: 'erasure:critical: no further shard may be lost; erasure:whole: all shards are available again'
      },
      { ...object({ reason: text }), description: 'reset' }
    ]
  }
}
