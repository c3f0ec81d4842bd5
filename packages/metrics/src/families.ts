/** A family of metrics: all series of one name. */
export interface Family {
  readonly type: 'counter' | 'gauge' | 'histogram'
  /** Meaning, for `# HELP` and the reference page. */
  readonly help: string
  /** @default none */
  readonly labels?: readonly string[]
  /** Upper bounds of the buckets of a histogram. */
  readonly buckets?: readonly number[]
  /** The consensus that it is about. @default any */
  readonly consensus?: 'crdt' | 'raft'
}

/** Seconds, for work that takes between a millisecond and a minute. */
const DURATIONS = [0.001, 0.005, 0.025, 0.1, 0.5, 2.5, 10, 60]

/** Seconds, for content that may have to be fetched from far away. */
const LONG_DURATIONS = [0.1, 1, 10, 60, 600, 3600, 86_400]

/**
 * All families of a peer by the question that they answer. The names that the Go release exports too, which have no
 * `_total`, are a contract.
 */
export const FAMILY_GROUPS: Readonly<Record<string, Readonly<Record<string, Family>>>> = {
  'Are the pins safe?': {
    ipfscluster_pins: { type: 'gauge', help: 'Items in the pinset of the cluster.' },
    ipfscluster_pins_unavailable: {
      type: 'gauge',
      help: 'Pins that no IPFS node holds, and erasure-coded items that cannot be read.'
    },
    ipfscluster_pins_under_replicated: {
      type: 'gauge',
      help: 'Pins with fewer replicas than their minimum, and erasure-coded items that tolerate no lost peer.'
    },
    ipfscluster_pins_uncertain: {
      type: 'gauge',
      help: 'Pins that may be below their minimum of replicas, because the holdings of some peers are unknown.'
    },
    ipfscluster_pins_untrusted_only: { type: 'gauge', help: 'Pins that only untrusted peers hold, or may hold.' },
    ipfscluster_replicas_untrusted: { type: 'gauge', help: 'Replicas that untrusted peers claim to hold.' },
    ipfscluster_erasure_items: {
      type: 'gauge',
      labels: ['state'],
      help: 'Erasure-coded items by redundancy: healthy, reduced, critical (no peer may be lost), lost or unknown.'
    },
    ipfscluster_pins_retained: {
      type: 'gauge',
      help: 'Pins that this peer keeps until the peers that they are allocated to have confirmed their replicas.'
    },
    ipfscluster_pins_replacing: {
      type: 'gauge',
      help: 'Pins that this peer removes once the pins that replace them have their replicas.'
    },
    ipfscluster_repair_pins: {
      type: 'gauge',
      labels: ['state'],
      help: 'Items that lost a copy: allocated to another peer that does not have them yet (waiting), or to none (failed).'
    },
    ipfscluster_repair_moves_total: {
      type: 'counter',
      labels: ['kind'],
      help: 'Items that this peer allocated to other peers (placed), or whose surplus copies it removed (trimmed).'
    }
  },
  'What does this peer do?': {
    ipfscluster_pins_by_status: { type: 'gauge', labels: ['status'], help: 'Items by their status on this peer.' },
    ipfscluster_pins_compared_timestamp_seconds: {
      type: 'gauge',
      help: 'Time of the last comparison of the pinset with the IPFS node; 0 before the first.'
    },
    ipfscluster_pins_pin_queued: { type: 'gauge', help: 'Items that are queued for pinning on this peer.' },
    ipfscluster_pins_pinning: { type: 'gauge', help: 'Items that are being pinned on this peer.' },
    ipfscluster_pins_pin_error: { type: 'gauge', help: 'Items that could not be pinned on this peer.' },
    ipfscluster_pins_oldest_queued_timestamp_seconds: {
      type: 'gauge',
      help: 'Time since which the oldest queued pin has been waiting; 0 if none is queued.'
    },
    ipfscluster_pins_pin_add: { type: 'counter', help: 'Pin requests to the IPFS node.' },
    ipfscluster_pins_pin_add_errors: { type: 'counter', help: 'Pin requests to the IPFS node that failed.' },
    ipfscluster_pin_duration_seconds: {
      type: 'histogram',
      labels: ['result'],
      buckets: LONG_DURATIONS,
      help: 'Duration of pin requests to the IPFS node, by result: pinned or failed.'
    },
    ipfscluster_pin_failures_total: {
      type: 'counter',
      labels: ['reason'],
      help: 'Failed pin requests by reason: timeout (no content arrived), unavailable (the IPFS node), refused or cancelled.'
    },
    ipfscluster_blocks_put: { type: 'counter', help: 'Streams of added blocks to the IPFS node.' },
    ipfscluster_blocks_put_errors: { type: 'counter', help: 'Streams of added blocks that failed.' },
    ipfscluster_blocks_added: { type: 'counter', help: 'Added blocks that were sent to the IPFS node.' },
    ipfscluster_blocks_added_size: { type: 'counter', help: 'Bytes of added blocks that were sent to the IPFS node.' }
  },
  'Who is there?': {
    ipfscluster_build_info: {
      type: 'gauge',
      labels: ['version', 'node', 'consensus', 'peer', 'peername'],
      help: 'Versions and names of this peer. Always 1.'
    },
    ipfscluster_ready: {
      type: 'gauge',
      help: '1 if this peer can serve: consensus and IPFS node are available, and it has the changes that it missed.'
    },
    ipfscluster_peers: {
      type: 'gauge',
      labels: ['state'],
      help: 'Members as this peer sees them: marked (maintenance, cordon, drain), and otherwise up or down.'
    },
    ipfscluster_peer_last_seen_timestamp_seconds: {
      type: 'gauge',
      labels: ['peer', 'peername'],
      help: 'Time of the last ping of a member.'
    }
  },
  'Are the peers in step?': {
    ipfscluster_crdt_height: {
      type: 'gauge',
      consensus: 'crdt',
      help: 'All changes up to this height are merged; 0 if that is unknown.'
    },
    ipfscluster_crdt_highest_height: { type: 'gauge', consensus: 'crdt', help: 'Height of the highest known change.' },
    ipfscluster_crdt_merged_total: {
      type: 'counter',
      consensus: 'crdt',
      help: 'Changes that this peer has merged, its own included.'
    },
    ipfscluster_crdt_peer_height: {
      type: 'gauge',
      consensus: 'crdt',
      labels: ['peer', 'peername'],
      help: 'Height of the last change that a member has announced.'
    },
    ipfscluster_crdt_missing: { type: 'gauge', consensus: 'crdt', help: 'Changes that are known to be missing.' },
    ipfscluster_raft_leader: { type: 'gauge', consensus: 'raft', help: '1 if this peer is the leader.' },
    ipfscluster_raft_has_leader: { type: 'gauge', consensus: 'raft', help: '1 if this peer knows a leader.' },
    ipfscluster_raft_term: { type: 'gauge', consensus: 'raft', help: 'Current term.' },
    ipfscluster_raft_last_index: { type: 'gauge', consensus: 'raft', help: 'Index of the last entry of the log.' },
    ipfscluster_raft_applied_index: { type: 'gauge', consensus: 'raft', help: 'Index of the last applied entry.' },
    ipfscluster_raft_snapshot_index: {
      type: 'gauge',
      consensus: 'raft',
      help: 'Index of the last entry of which the log has been compacted.'
    }
  },
  'Is there room?': {
    ipfscluster_informer_disk: {
      type: 'gauge',
      help: 'What the disk informer tells the allocator: free bytes, or the negative size of the repository; 0 if the IPFS node is full or does not answer.'
    },
    ipfscluster_ipfs_up: { type: 'gauge', help: '1 if the last request to the IPFS node was answered.' },
    ipfscluster_ipfs_full: {
      type: 'gauge',
      help: '1 if the disk of the IPFS node is full, or its storage limit is reached.'
    },
    ipfscluster_ipfs_repo_size_bytes: { type: 'gauge', help: 'Size of the repository of the IPFS node.' },
    ipfscluster_ipfs_storage_max_bytes: { type: 'gauge', help: 'Bytes that the IPFS node may store.' },
    ipfscluster_pins_ipfs_pins: { type: 'gauge', help: 'Pins of the IPFS node, whoever made them.' },
    ipfscluster_datastore_size_bytes: { type: 'gauge', help: 'Size of the datastore.' },
    ipfscluster_datastore_free_bytes: { type: 'gauge', help: 'Free bytes on the disk of the datastore.' }
  },
  'Is it fast?': {
    ipfscluster_http_requests_total: {
      type: 'counter',
      labels: ['api', 'route', 'code'],
      help: 'Answered requests by API, route (none for other paths, such as those that the proxy relays) and status.'
    },
    ipfscluster_http_request_duration_seconds: {
      type: 'histogram',
      labels: ['api', 'route'],
      buckets: DURATIONS,
      help: 'Duration of requests until the last byte of the response.'
    },
    ipfscluster_rpc_duration_seconds: {
      type: 'histogram',
      labels: ['side', 'method', 'result'],
      buckets: DURATIONS,
      help: 'Duration of calls between peers by side (client or server), method and result: ok or failed.'
    },
    ipfscluster_datastore_commit_duration_seconds: {
      type: 'histogram',
      buckets: DURATIONS,
      help: 'Duration of writes to the datastore that are synced to disk.'
    },
    ipfscluster_network_bytes_total: {
      type: 'counter',
      labels: ['direction', 'protocol'],
      help: 'Traffic with other peers by direction (in or out) and libp2p protocol.'
    }
  },
  'Is the process healthy?': {
    process_cpu_seconds_total: { type: 'counter', help: 'Processor time.' },
    process_resident_memory_bytes: { type: 'gauge', help: 'Resident memory.' },
    process_virtual_memory_bytes: { type: 'gauge', help: 'Virtual memory.' },
    process_virtual_memory_max_bytes: { type: 'gauge', help: 'Limit of the virtual memory.' },
    process_open_fds: { type: 'gauge', help: 'Open file descriptors.' },
    process_max_fds: { type: 'gauge', help: 'Limit of the open file descriptors.' },
    process_start_time_seconds: { type: 'gauge', help: 'Time of the start of the process.' },
    process_network_receive_bytes_total: {
      type: 'counter',
      help: 'Bytes that the network namespace of the process has received.'
    },
    process_network_transmit_bytes_total: {
      type: 'counter',
      help: 'Bytes that the network namespace of the process has sent.'
    },
    nodejs_heap_size_used_bytes: { type: 'gauge', help: 'Heap in use by JavaScript.' },
    nodejs_eventloop_lag_p99_seconds: {
      type: 'gauge',
      help: '99th percentile of the delays of the event loop in the last minute.'
    },
    nodejs_gc_duration_seconds: {
      type: 'histogram',
      labels: ['kind'],
      buckets: [0.001, 0.01, 0.1, 1, 2, 5],
      help: 'Duration of garbage collections by kind: major, minor, incremental or weakcb.'
    }
  }
}

/** All families by name. */
export const FAMILIES: ReadonlyMap<string, Family> = new Map(Object.values(FAMILY_GROUPS).flatMap(Object.entries))
