import { duration, int, text, trustedPeers } from '../schema/kinds.ts'
import { group, option, section } from '../schema/option.ts'
import type { ConfigOf } from '../schema/option.ts'
import { above0, notBelow0 } from './checks.ts'

export type CrdtConfig = ConfigOf<typeof crdtSection>

export const crdtSection = section({
  key: 'crdt',
  env: 'CLUSTER_CRDT',
  goStruct: 'jsonConfig',
  doc: 'Consensus without a leader: every trusted peer can change the pinset, and all peers converge.',
  options: {
    cluster_name: option(text, {
      default: 'ipfs-cluster',
      doc: 'Name of the cluster, which is its pubsub topic. The same on all peers.'
    }),
    trusted_peers: option(trustedPeers, {
      default: '*' as const,
      absent: 'zero',
      failure: (reason) => `error parsing trusted peers: ${reason}`,
      doc: 'Peer IDs that may change the pinset and call this peer. `*`: every peer with the secret.'
    }),
    batching: group({
      max_batch_size: option(int, {
        default: 0,
        absent: 'zero',
        doc: 'Number of changes that commits a batch. 0: no explicit batching. Leave at 0: changes under load are batched anyway.'
      }),
      max_batch_age: option(duration, {
        default: 0,
        unreadable: 'default',
        doc: 'Age that commits a batch. 0: no explicit batching.'
      }),
      max_queue_size: option(int, {
        default: 50_000,
        written: 'changed',
        ...above0('crdt.batching.max_queue_size is invalid'),
        doc: 'Maximum number of changes waiting for a batch. A full queue is committed at once.'
      })
    }),
    repair_interval: option(duration, {
      default: 3_600_000,
      unreadable: 'default',
      ...notBelow0('crdt.repair_interval is invalid'),
      doc: 'Interval at which the datastore is checked for damage and missing changes. 0: never.'
    }),
    rebroadcast_interval: option(duration, {
      default: 60_000,
      written: 'changed',
      unreadable: 'default',
      ...above0('crdt.rebroadcast_interval is invalid'),
      doc: 'Interval at which the heads are broadcast when nothing changes.'
    }),
    peerset_metric: option(text, {
      default: 'ping',
      written: 'changed',
      doc: 'Metric whose senders are the members of the cluster.'
    }),
    datastore_namespace: option(text, {
      default: '/c',
      written: 'changed',
      doc: 'Key prefix in the datastore.'
    })
  }
})
