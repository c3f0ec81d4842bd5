/** A family of metrics: all series of one name. */
export interface Family {
  readonly type: 'counter' | 'gauge' | 'histogram'
  /** Meaning, for `# HELP` and the reference page. */
  readonly help: string
  /** @default none */
  readonly labels?: readonly string[]
  /** Upper bounds of the buckets of a histogram. */
  readonly buckets?: readonly number[]
  /** The consensus type that the family applies to. @default any */
  readonly consensus?: 'crdt' | 'raft'
}

/** Bucket bounds in seconds, for work that takes between a millisecond and a minute. */
const DURATIONS = [0.001, 0.005, 0.025, 0.1, 0.5, 2.5, 10, 60]

/** Bucket bounds in seconds, for content that may have to be fetched from distant providers. */
const LONG_DURATIONS = [0.1, 1, 10, 60, 600, 3600, 86_400]

/**
 * All families of a peer, grouped by topic. The names that the Go release also exports, which lack `_total`, are a
 * contract.
 */
export const FAMILY_GROUPS: Readonly<Record<string, Readonly<Record<string, Family>>>> = {
  Replication: {
    ipfscluster_pins: { type: 'gauge', help: 'Number of pins in the pinset.' },
    ipfscluster_pins_unavailable: {
      type: 'gauge',
      help: 'Number of stored pins that have no replica, plus erasure-coded pins that cannot be read.'
    },
    ipfscluster_pins_never_stored: {
      type: 'gauge',
      help: 'Number of pins that were requested by CID, and that no peer has fetched yet.'
    },
    ipfscluster_pins_never_stored_errors: {
      type: 'gauge',
      help: 'Number of pins that have failed on this peer, and that no other peer has fetched either.'
    },
    ipfscluster_pins_under_replicated: {
      type: 'gauge',
      help:
        'Number of pins with fewer replicas than their minimum, plus erasure-coded pins that cannot tolerate ' +
        'another peer failure.'
    },
    ipfscluster_pins_accepted_loss: {
      type: 'gauge',
      help: 'Number of pins that have all their replicas, but lack blocks whose loss is accepted.'
    },
    ipfscluster_pins_uncertain: {
      type: 'gauge',
      help:
        'Number of pins that may be under-replicated. Their state is uncertain because some peers have not ' +
        'reported what they store.'
    },
    ipfscluster_pins_untrusted_only: {
      type: 'gauge',
      help: 'Number of pins that have no replica on a trusted peer, but may have one on an untrusted peer.'
    },
    ipfscluster_replicas_untrusted: { type: 'gauge', help: 'Number of replicas that untrusted peers report.' },
    ipfscluster_volunteers: { type: 'gauge', help: 'Number of online followers that have a storage budget.' },
    ipfscluster_volunteer_replicas: {
      type: 'gauge',
      help: 'Expected number of volunteers that store a pin for every peer, based on their unverified reports.'
    },
    ipfscluster_volunteer_coverage_ratio: {
      type: 'gauge',
      help: 'Expected fraction of the pins for every peer that some volunteer stores, based on unverified reports.'
    },
    ipfscluster_erasure_pins: {
      type: 'gauge',
      labels: ['state'],
      help: 'Number of erasure-coded pins that are healthy, reduced, critical (no redundancy left), lost or unknown.'
    },
    ipfscluster_pins_bytes: {
      type: 'gauge',
      help: 'Total size in bytes of the pins whose size is known. Replicas do not count.'
    },
    ipfscluster_pins_sized: {
      type: 'gauge',
      help: 'Number of pins whose size is known, excluding shards. Always 0 on followers.'
    },
    ipfscluster_storage_used_bytes: {
      type: 'gauge',
      help: 'Bytes that the IPFS nodes of all trusted peers store. Updated every 10 minutes. NaN if a peer has not responded, and on followers.'
    },
    ipfscluster_storage_usable_bytes: {
      type: 'gauge',
      help: 'Bytes of new content that fit at the default replication. NaN if unknown or unlimited.'
    },
    ipfscluster_storage_growth_bytes: {
      type: 'gauge',
      help: 'Change of the bytes that the trusted peers store, over up to 30 days. NaN on the first day.'
    },
    ipfscluster_storage_days_until_full: {
      type: 'gauge',
      help: 'Days until the first trusted peer is full. +Inf if none grows, and NaN without the samples of 7 days.'
    },
    ipfscluster_pins_damaged: {
      type: 'gauge',
      help: 'Number of pins and shards on this peer with corrupt or missing blocks that are not repaired yet.'
    },
    ipfscluster_verified_blocks_total: {
      type: 'counter',
      labels: ['result'],
      help: 'Number of blocks that this peer has verified or scrubbed. The result is intact, repaired or unrepaired.'
    },
    ipfscluster_trash_pins: {
      type: 'gauge',
      help: 'Number of removed pins and shards that this peer keeps in its trash.'
    },
    ipfscluster_trash_bytes: {
      type: 'gauge',
      help: 'Sum of the sizes of the pins in the trash of this peer. Blocks that pins share count several times.'
    },
    ipfscluster_pins_retained: {
      type: 'gauge',
      help:
        'Number of pins that have moved to other peers but are still stored on this peer. The peer keeps them ' +
        'until the new replicas are confirmed.'
    },
    ipfscluster_pins_replacing: {
      type: 'gauge',
      help:
        'Number of old pins awaiting removal after "pin update --unpin". This peer removes each old pin when the ' +
        'new pin has enough replicas.'
    },
    ipfscluster_repair_pins: {
      type: 'gauge',
      labels: ['state'],
      help:
        'Number of pins under repair, by state: waiting (a new peer is fetching the content) or failed (the pin ' +
        'could not be reallocated).'
    },
    ipfscluster_repair_moving_bytes: {
      type: 'gauge',
      help: 'Bytes of repairs, drains and rebalancing that count toward repair.max_bytes. Always 0 without that limit.'
    },
    ipfscluster_repair_moves_total: {
      type: 'counter',
      labels: ['kind'],
      help:
        'Total number of pins that this peer repaired, by kind: placed (allocated to a new peer) or trimmed ' +
        '(surplus replicas removed).'
    }
  },
  Aliases: {
    ipfscluster_aliases: {
      type: 'gauge',
      labels: ['state'],
      help: 'Number of aliases that are "current", "updating", or "outdated" because an update has failed or is stuck.'
    }
  },
  Denylists: {
    ipfscluster_denylist_file_rules: {
      type: 'gauge',
      help: 'Number of rules that the peer has loaded from .deny files.'
    },
    ipfscluster_denylist_refusals_total: {
      type: 'counter',
      help: 'Total number of times that the APIs of the peer refused to pin, store or read denied content.'
    }
  },
  'Placement policies': {
    ipfscluster_policy_pins: {
      type: 'gauge',
      labels: ['policy'],
      help: 'Number of pins by policy, excluding shards. The policy "_unknown" counts pins whose policy does not exist.'
    },
    ipfscluster_policy_violations: {
      type: 'gauge',
      labels: ['policy'],
      help: 'Number of pins and shards that violate their policy. NaN until the pinset has been scanned.'
    },
    ipfscluster_policy_pins_unchecked: {
      type: 'gauge',
      labels: ['policy'],
      help: 'Number of pins and shards that cannot be checked, because the tags of one of their peers are unknown.'
    },
    ipfscluster_policy_pins_due: {
      type: 'gauge',
      labels: ['policy'],
      help: 'Number of pins that are old enough for the next policy.'
    },
    ipfscluster_policy_transitions_total: {
      type: 'counter',
      labels: ['result'],
      help: 'Total number of transitions and conversions that this peer attempted, by result: done or failed.'
    }
  },
  Webhooks: {
    ipfscluster_webhook_pending: {
      type: 'gauge',
      labels: ['webhook'],
      help: 'Number of events in the outbox of this peer, by webhook ID.'
    },
    ipfscluster_webhook_deliveries_total: {
      type: 'counter',
      labels: ['webhook', 'result'],
      help: 'Total number of deliveries of this peer, by result: delivered, failed (one attempt) or dropped.'
    }
  },
  Pinning: {
    ipfscluster_pins_by_status: { type: 'gauge', labels: ['status'], help: 'Number of pins on this peer, by status.' },
    ipfscluster_pins_compared_timestamp_seconds: {
      type: 'gauge',
      help: 'Time when the pinset was last compared with the pins on the IPFS node, or 0 before the first comparison.'
    },
    ipfscluster_pins_pin_queued: { type: 'gauge', help: 'Number of pins in the queue of this peer.' },
    ipfscluster_pins_pinning: { type: 'gauge', help: 'Number of pin operations in progress on this peer.' },
    ipfscluster_pins_pin_error: {
      type: 'gauge',
      help: 'Number of pins that have failed on this peer, except for accepted losses.'
    },
    ipfscluster_pins_oldest_queued_timestamp_seconds: {
      type: 'gauge',
      help: 'Time when the oldest pin in the queue was queued, or 0 if the queue is empty.'
    },
    ipfscluster_pins_pin_add: { type: 'counter', help: 'Total number of pin requests sent to the IPFS node.' },
    ipfscluster_pins_pin_add_errors: { type: 'counter', help: 'Total number of failed pin requests to the IPFS node.' },
    ipfscluster_pin_duration_seconds: {
      type: 'histogram',
      labels: ['result'],
      buckets: LONG_DURATIONS,
      help: 'Duration of pin requests to the IPFS node, by result: pinned or failed.'
    },
    ipfscluster_pin_failures_total: {
      type: 'counter',
      labels: ['reason'],
      help:
        'Total number of failed pin requests, by reason: timeout (no content arrived), unavailable (the IPFS node ' +
        'is down), refused or cancelled.'
    },
    ipfscluster_blocks_put: {
      type: 'counter',
      help: 'Total number of block upload requests sent to the IPFS node while adding content.'
    },
    ipfscluster_blocks_put_errors: {
      type: 'counter',
      help: 'Total number of failed block upload requests to the IPFS node.'
    },
    ipfscluster_blocks_added: {
      type: 'counter',
      help: 'Total number of blocks sent to the IPFS node while adding content.'
    },
    ipfscluster_blocks_added_size: {
      type: 'counter',
      help: 'Total number of bytes sent to the IPFS node while adding content.'
    }
  },
  Peers: {
    ipfscluster_build_info: {
      type: 'gauge',
      labels: ['version', 'node', 'consensus', 'peer', 'peername'],
      help: 'Identifies this peer and its version in labels. The value is always 1.'
    },
    ipfscluster_health_check: {
      type: 'gauge',
      labels: ['check', 'state'],
      help: '1 for each check of the cluster or of this peer that is in the state warning or critical.'
    },
    ipfscluster_deadline_timestamp_seconds: {
      type: 'gauge',
      labels: ['kind', 'name'],
      help: 'Time when a certificate or a token in use expires, or when an alias exceeds its maximum age.'
    },
    ipfscluster_deadline_warning_timestamp_seconds: {
      type: 'gauge',
      labels: ['kind', 'name'],
      help: 'Time from which the deadlines check warns.'
    },
    ipfscluster_ready: {
      type: 'gauge',
      help: '1 if this peer has started, reached its IPFS node and caught up with the pinset, otherwise 0.'
    },
    ipfscluster_peers: {
      type: 'gauge',
      labels: ['state'],
      help:
        'Number of members in each state: maintenance, cordon or drain, and otherwise up, down or unknown. A member ' +
        'is unknown while this peer has just started and awaits its ping.'
    },
    ipfscluster_peer_last_seen_timestamp_seconds: {
      type: 'gauge',
      labels: ['peer', 'peername'],
      help: 'Time when this peer last received a ping from each member.'
    }
  },
  Consensus: {
    ipfscluster_crdt_height: {
      type: 'gauge',
      consensus: 'crdt',
      help:
        'Position (height) of this peer in the change history of the pinset, or 0 if unknown. The peer has merged ' +
        'all changes up to this position.'
    },
    ipfscluster_crdt_highest_height: {
      type: 'gauge',
      consensus: 'crdt',
      help: 'Position (height) in the change history of the newest pinset change that this peer knows about.'
    },
    ipfscluster_crdt_merged_total: {
      type: 'counter',
      consensus: 'crdt',
      help: 'Total number of changes that this peer has merged, including its own.'
    },
    ipfscluster_crdt_peer_height: {
      type: 'gauge',
      consensus: 'crdt',
      labels: ['peer', 'peername'],
      help: 'Position (height) in the change history of the newest pinset change that each member has announced.'
    },
    ipfscluster_crdt_missing: {
      type: 'gauge',
      consensus: 'crdt',
      help: 'Number of known changes that this peer has not fetched yet.'
    },
    ipfscluster_history_pruned: {
      type: 'gauge',
      labels: ['set'],
      help: '1 if this peer lacks old changes to the set (pinset or records) because of history compaction, otherwise 0.'
    },
    ipfscluster_history_base_changes: {
      type: 'gauge',
      labels: ['set'],
      help: 'Number of old changes that the history base of the set summarizes.'
    },
    ipfscluster_history_base_bytes: {
      type: 'gauge',
      labels: ['set'],
      help: 'Approximate size of the history base of the set.'
    },
    ipfscluster_history_fault: {
      type: 'gauge',
      labels: ['fault'],
      help: '1 if the history check fails with this fault: stranded, join, salvaged, compaction, held or pruned.'
    },
    ipfscluster_raft_leader: { type: 'gauge', consensus: 'raft', help: '1 if this peer is the leader, otherwise 0.' },
    ipfscluster_raft_has_leader: {
      type: 'gauge',
      consensus: 'raft',
      help: '1 if this peer currently sees a leader, otherwise 0.'
    },
    ipfscluster_raft_term: { type: 'gauge', consensus: 'raft', help: 'Current election term.' },
    ipfscluster_raft_last_index: { type: 'gauge', consensus: 'raft', help: 'Index of the last log entry.' },
    ipfscluster_raft_applied_index: {
      type: 'gauge',
      consensus: 'raft',
      help: 'Index of the last log entry that was applied to the pinset.'
    },
    ipfscluster_raft_snapshot_index: {
      type: 'gauge',
      consensus: 'raft',
      help: 'Index of the last log entry that was compacted into a snapshot.'
    }
  },
  Storage: {
    ipfscluster_informer_disk: {
      type: 'gauge',
      help:
        'Free space of this peer in bytes, which the allocator uses to rank peers. If metric_type is reposize, ' +
        'the value is the repository size as a negative number. The value is 0 if the IPFS node is full or down.'
    },
    ipfscluster_ipfs_up: { type: 'gauge', help: '1 if the IPFS node responded to the last request, otherwise 0.' },
    ipfscluster_ipfs_can_pin: {
      type: 'gauge',
      help: '0 if the IPFS node has been unable to list or change pins for 30 seconds, otherwise 1.'
    },
    ipfscluster_ipfs_full: {
      type: 'gauge',
      help: '1 if the IPFS node has a full disk or has reached its storage limit, otherwise 0.'
    },
    ipfscluster_ipfs_repo_size_bytes: { type: 'gauge', help: 'Size of the IPFS repository in bytes.' },
    ipfscluster_ipfs_storage_max_bytes: { type: 'gauge', help: 'Storage limit of the IPFS node in bytes.' },
    ipfscluster_ipfs_bucket_backlog_bytes: {
      type: 'gauge',
      help: 'Number of bytes that the embedded IPFS node has not yet uploaded to its S3 bucket.'
    },
    ipfscluster_ipfs_cache_hits_total: {
      type: 'counter',
      help: 'Number of block reads that the embedded IPFS node served from its cached or pinned blocks.'
    },
    ipfscluster_ipfs_cache_misses_total: {
      type: 'counter',
      help: 'Number of block reads for which the embedded IPFS node did not have the block. Pinning does not count.'
    },
    ipfscluster_ipfs_cache_evictions_total: {
      type: 'counter',
      help: 'Number of unpinned blocks that automatic garbage collection removed from the embedded IPFS node.'
    },
    ipfscluster_gateway_requests_total: {
      type: 'counter',
      labels: ['code'],
      help:
        'Number of requests to the gateway of the embedded IPFS node, by status. The code is 499 if the client ' +
        'disconnected before the response.'
    },
    ipfscluster_gateway_sent_bytes_total: {
      type: 'counter',
      help: 'Bytes that the gateway of the embedded IPFS node has sent. A response counts when it ends.'
    },
    ipfscluster_pins_ipfs_pins: {
      type: 'gauge',
      help: 'Number of pins on the IPFS node, including pins that the cluster does not manage.'
    },
    ipfscluster_datastore_size_bytes: { type: 'gauge', help: 'Size of the datastore in bytes.' },
    ipfscluster_datastore_free_bytes: {
      type: 'gauge',
      help: 'Free space in bytes on the disk that contains the datastore.'
    }
  },
  'Users and audit log': {
    ipfscluster_users: {
      type: 'gauge',
      labels: ['role'],
      help: 'Number of users, without the administrators in service.json.'
    },
    ipfscluster_records: {
      type: 'gauge',
      help: 'Number of replicated records, such as users, tokens and pin requests.'
    },
    ipfscluster_records_incomplete: {
      type: 'gauge',
      help: '1 if the peer rejects all tokens because it has lost records or cannot fetch or store them, otherwise 0.'
    },
    ipfscluster_access_refusals_total: {
      type: 'counter',
      labels: ['api', 'code'],
      help:
        'Total number of operations that were refused for their credentials (401), for a permission or quota (403), ' +
        'or for a rate limit on logins or changes (429).'
    },
    ipfscluster_audit_dropped_total: {
      type: 'counter',
      labels: ['reason'],
      help: 'Total number of events that are missing from the audit log, by reason (rate_limit, overflow or write_error).'
    }
  },
  'Requests and latency': {
    ipfscluster_http_requests_total: {
      type: 'counter',
      labels: ['api', 'route', 'code'],
      help:
        'Total number of HTTP requests, by API, route and status. The route is "none" if no route matches, for ' +
        'example when the IPFS proxy forwards a request to the IPFS node.'
    },
    ipfscluster_http_request_duration_seconds: {
      type: 'histogram',
      labels: ['api', 'route'],
      buckets: DURATIONS,
      help: 'Duration of HTTP requests, up to the last byte of the response.'
    },
    ipfscluster_rpc_duration_seconds: {
      type: 'histogram',
      labels: ['side', 'method', 'result'],
      buckets: DURATIONS,
      help: 'Duration of RPC calls between peers, by side (client or server), method and result (ok or failed).'
    },
    ipfscluster_datastore_commit_duration_seconds: {
      type: 'histogram',
      buckets: DURATIONS,
      help: 'Duration of synchronous disk writes by the datastore.'
    },
    ipfscluster_network_bytes_total: {
      type: 'counter',
      labels: ['direction', 'protocol'],
      help: 'Total number of bytes exchanged with other peers, by direction (in or out) and libp2p protocol.'
    }
  },
  'Background workers': {
    ipfscluster_worker_queue_length: {
      type: 'gauge',
      labels: ['worker'],
      help: 'Number of keys that are waiting or running, including those that are due later.'
    },
    ipfscluster_worker_failing: {
      type: 'gauge',
      labels: ['worker'],
      help: 'Number of keys or periodic tasks whose last attempt failed.'
    },
    ipfscluster_worker_runs_total: {
      type: 'counter',
      labels: ['worker'],
      help: 'Total number of finished runs, including failed ones.'
    },
    ipfscluster_worker_errors_total: {
      type: 'counter',
      labels: ['worker'],
      help: 'Total number of failed runs.'
    },
    ipfscluster_worker_last_run_timestamp_seconds: {
      type: 'gauge',
      labels: ['worker'],
      help: 'End of the last run in seconds since the Unix epoch, or 0 if there was none.'
    },
    ipfscluster_worker_last_error_timestamp_seconds: {
      type: 'gauge',
      labels: ['worker'],
      help: 'Time of the last error in seconds since the Unix epoch, or 0 if there was none.'
    }
  },
  Process: {
    process_cpu_seconds_total: { type: 'counter', help: 'Total user and system CPU time in seconds.' },
    process_resident_memory_bytes: { type: 'gauge', help: 'Resident memory size in bytes.' },
    process_virtual_memory_bytes: { type: 'gauge', help: 'Virtual memory size in bytes.' },
    process_virtual_memory_max_bytes: { type: 'gauge', help: 'Maximum virtual memory size in bytes.' },
    process_open_fds: { type: 'gauge', help: 'Number of open file descriptors.' },
    process_max_fds: { type: 'gauge', help: 'Maximum number of open file descriptors.' },
    process_start_time_seconds: { type: 'gauge', help: 'Start time of the process in seconds since the Unix epoch.' },
    process_network_receive_bytes_total: {
      type: 'counter',
      help: 'Total number of bytes received in the network namespace of the process.'
    },
    process_network_transmit_bytes_total: {
      type: 'counter',
      help: 'Total number of bytes sent in the network namespace of the process.'
    },
    nodejs_heap_size_used_bytes: { type: 'gauge', help: 'Used JavaScript heap in bytes.' },
    nodejs_eventloop_lag_p99_seconds: {
      type: 'gauge',
      help: '99th percentile of the event loop delay over the last minute.'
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
