import { duration, int, text, trustedPeers } from '../schema/kinds.ts'
import { group, option, section } from '../schema/option.ts'
import { above0, notBelow0 } from './checks.ts'
import { historyOption } from './history.ts'

export const crdtSection = section({
  key: 'crdt',
  env: 'CLUSTER_CRDT',
  goStruct: 'jsonConfig',
  doc:
    'Configures CRDT consensus, which has no leader. Every trusted peer can change the pinset, and all peers ' +
    'eventually converge on the same state.',
  options: {
    cluster_name: option(text, {
      default: 'ipfs-cluster',
      doc: 'Name of the cluster. Peers with different names exchange no state, even if they have the same secret.'
    }),
    trusted_peers: option(trustedPeers, {
      default: '*' as const,
      absent: 'zero',
      failure: (reason) => `error parsing trusted peers: ${reason}`,
      doc:
        'IDs of the peers that may change the pinset and make privileged RPC calls to this peer. Use `*` to trust ' +
        'every peer that has the cluster secret.'
    }),
    batching: group({
      max_batch_size: option(int, {
        default: 0,
        absent: 'zero',
        doc:
          'Number of changes at which a batch is committed. The default, 0, is recommended, because the peer ' +
          'already batches changes automatically under load.'
      }),
      max_batch_age: option(duration, {
        default: 0,
        unreadable: 'default',
        doc:
          'Maximum time that changes wait in a batch before they are committed. If 0, the peer batches changes ' +
          'only when it is under load.'
      }),
      max_queue_size: option(int, {
        default: 50_000,
        written: 'changed',
        ...above0('crdt.batching.max_queue_size is invalid'),
        doc: 'Maximum number of changes that can wait for a batch. A full queue is committed immediately.'
      })
    }),
    repair_interval: option(duration, {
      default: 3_600_000,
      unreadable: 'default',
      ...notBelow0('crdt.repair_interval is invalid'),
      doc: 'How often the peer checks its datastore for corruption and missing changes. Use 0 to disable the check.'
    }),
    rebroadcast_interval: option(duration, {
      default: 60_000,
      written: 'changed',
      unreadable: 'default',
      ...above0('crdt.rebroadcast_interval is invalid'),
      doc:
        'How often an idle peer announces its latest changes (the CRDT heads) again, so that other peers can catch ' +
        'up.'
    }),
    history: historyOption(
      'crdt.history',
      'How long the peer keeps old changes to the pinset and the records. Deleting them saves disk space and does not ' +
        'affect the pins, but Go peers can join only through a peer that keeps `all`. For `ipfs-cluster-follow`, the ' +
        'default is `168h`. The Go release does not have this option.'
    ),
    peerset_metric: option(text, {
      default: 'ping',
      written: 'changed',
      doc: 'Name of the metric that determines cluster membership. Every peer that publishes this metric is a member.'
    }),
    datastore_namespace: option(text, {
      default: '/c',
      written: 'changed',
      doc: 'Prefix of the CRDT keys in the datastore.'
    })
  }
})
