import { duration, int, lenientPeers, path, positiveDuration, text, uint } from '../schema/kinds.ts'
import { option, section } from '../schema/option.ts'
import type { ConfigOf } from '../schema/option.ts'
import { above0, notBelow0 } from './checks.ts'

export type RaftConfig = ConfigOf<typeof raftSection>

export const raftSection = section({
  key: 'raft',
  env: 'CLUSTER_RAFT',
  goStruct: 'jsonConfig',
  doc: 'Consensus with an elected leader and a fixed set of peers.',
  options: {
    data_folder: option(path, {
      default: '',
      written: 'filled',
      doc: 'Directory of the log and the snapshots, absolute or relative to the working directory. Empty: `raft` in the peer directory.'
    }),
    init_peerset: option(lenientPeers, {
      default: [],
      absent: 'zero',
      doc: 'Peer IDs of the members of a new cluster.'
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
      doc: 'Number of retries of a failed commit.'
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
      doc: 'Number of backups of the Raft directory that are kept when the state is cleaned.'
    }),
    datastore_namespace: option(text, {
      default: '/r',
      written: 'changed',
      doc: 'Has no effect, as in the Go release.'
    }),
    heartbeat_timeout: option(duration, {
      default: 1000,
      unreadable: 'default',
      doc: 'Time without a message of the leader after which an election starts.'
    }),
    election_timeout: option(duration, {
      default: 1000,
      unreadable: 'default',
      doc: 'Time after which an election without a winner is repeated.'
    }),
    commit_timeout: option(duration, {
      default: 50,
      unreadable: 'default',
      doc: 'Time without changes after which the leader sends its commit index.'
    }),
    max_append_entries: option(int, { default: 64, doc: 'Maximum number of log entries in one message.' }),
    trailing_logs: option(uint, { default: 10_240, doc: 'Number of log entries kept after a snapshot.' }),
    snapshot_interval: option(duration, {
      default: 120_000,
      unreadable: 'default',
      doc: 'Has no effect: `snapshot_threshold` is checked after each change.'
    }),
    snapshot_threshold: option(uint, {
      default: 8192,
      doc: 'Number of new log entries that triggers a snapshot. At least a tenth of the number of pins is used.'
    }),
    leader_lease_timeout: option(duration, {
      default: 500,
      unreadable: 'default',
      doc: 'Time after which a leader without contact to a majority steps down.'
    })
  }
})
