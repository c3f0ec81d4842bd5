import { bool, duration, int, lenientPeers, path, positiveDuration, text, uint } from '../schema/kinds.ts'
import { option, section } from '../schema/option.ts'
import type { ConfigOf } from '../schema/option.ts'
import { above0, notBelow0 } from './checks.ts'
import { historyOption } from './history.ts'

export type RaftConfig = ConfigOf<typeof raftSection>

export const raftSection = section({
  key: 'raft',
  env: 'CLUSTER_RAFT',
  goStruct: 'jsonConfig',
  doc: 'Configures Raft consensus, which has an elected leader and explicit membership.',
  options: {
    data_folder: option(path, {
      default: '',
      written: 'filled',
      doc:
        'Directory for the Raft log and snapshots. A relative path starts at the working directory, not at the ' +
        'peer directory. If empty, the peer uses `raft` in the peer directory.'
    }),
    init_peerset: option(lenientPeers, {
      default: [],
      absent: 'zero',
      doc: 'Peer IDs of the initial members of a new cluster.'
    }),
    join: option(bool, {
      default: false,
      written: 'changed',
      doc:
        'If true, a peer that is not a member asks the peers in its peerstore to add it, instead of creating a cluster. ' +
        '`init --join` sets this option. The Go release does not have it.'
    }),
    wait_for_leader_timeout: option(positiveDuration, {
      default: 15_000,
      unreadable: 'default',
      ...above0('wait_for_leader_timeout <= 0'),
      doc: 'How long the peer waits for a leader when it starts.'
    }),
    network_timeout: option(positiveDuration, {
      default: 10_000,
      unreadable: 'default',
      ...above0('network_timeout <= 0'),
      doc: 'Timeout for Raft messages.'
    }),
    commit_retries: option(int, {
      default: 1,
      absent: 'zero',
      ...notBelow0('commit_retries is invalid'),
      doc: 'Number of times that the peer retries a failed commit.'
    }),
    commit_retry_delay: option(positiveDuration, {
      default: 200,
      unreadable: 'default',
      ...above0('commit_retry_delay is invalid'),
      doc: 'Delay before a commit is retried.'
    }),
    backups_rotate: option(int, {
      default: 6,
      ...above0('backups_rotate should be larger than 0'),
      doc: 'Number of old Raft directories to keep as backups. Commands such as `state cleanup` create these backups.'
    }),
    datastore_namespace: option(text, {
      default: '/r',
      written: 'changed',
      doc: 'Has no effect, as in the Go release.'
    }),
    heartbeat_timeout: option(duration, {
      default: 1000,
      unreadable: 'default',
      doc: 'How long a peer waits without hearing from the leader before it starts an election.'
    }),
    election_timeout: option(duration, {
      default: 1000,
      unreadable: 'default',
      doc: 'How long a candidate waits for votes before it starts a new election.'
    }),
    commit_timeout: option(duration, {
      default: 50,
      unreadable: 'default',
      doc: 'Has no effect. The option is accepted for compatibility with the Go release.'
    }),
    max_append_entries: option(int, { default: 64, doc: 'Maximum number of log entries in one message.' }),
    trailing_logs: option(uint, { default: 10_240, doc: 'Number of log entries kept after a snapshot.' }),
    snapshot_interval: option(duration, {
      default: 120_000,
      unreadable: 'default',
      doc: 'Has no effect, because the peer checks `snapshot_threshold` after every change.'
    }),
    snapshot_threshold: option(uint, {
      default: 8192,
      doc:
        'Number of new log entries that triggers a snapshot. For large pinsets, the threshold is raised to one ' +
        'tenth of the number of pins.'
    }),
    leader_lease_timeout: option(duration, {
      default: 500,
      unreadable: 'default',
      doc: 'How long a leader can be out of contact with a quorum before it steps down.'
    }),
    records_history: historyOption(
      'raft.records_history',
      'How long the peer keeps old changes to users, tokens and other records, which are not in the Raft log. The Go ' +
        'release does not have this option.'
    )
  }
})
