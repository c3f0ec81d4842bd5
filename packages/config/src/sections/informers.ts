import { choice, duration, int, map } from '../schema/kinds.ts'
import { option, section } from '../schema/option.ts'
import { above0, notBelow0 } from './checks.ts'

const TYPE_FAILURE = 'disk.metric_type is invalid'

export const diskSection = section({
  key: 'disk',
  env: 'CLUSTER_DISK',
  goStruct: 'jsonConfig',
  doc: 'Publishes the free space or the repository size of the IPFS node.',
  options: {
    metric_ttl: option(duration, {
      default: 30_000,
      absent: 'zero',
      unreadable: 'zero',
      ...above0('disk.metric_ttl is invalid'),
      doc: 'How long a published value stays valid. The peer publishes a new value after half of this time.'
    }),
    metric_type: option(choice(['freespace', 'reposize'], TYPE_FAILURE), {
      default: 'freespace',
      absent: 'zero',
      failure: (reason) => reason,
      doc:
        'The metric to publish. `freespace` is the free space in the IPFS repository, and `reposize` is the size ' +
        'of the repository.'
    })
  }
})

export const numpinSection = section({
  key: 'numpin',
  env: 'CLUSTER_NUMPIN',
  goStruct: 'jsonConfig',
  byHand: true,
  doc:
    'Publishes the number of pins on the IPFS node. To count the pins, the peer must list them all, which is slow ' +
    'for large pinsets. The Go release ignores this section.',
  options: {
    metric_ttl: option(duration, {
      default: 10_000,
      absent: 'zero',
      unreadable: 'zero',
      ...above0('numpin.metric_ttl is invalid'),
      doc: 'How long a published value stays valid. The peer publishes a new value after half of this time.'
    })
  }
})

export const pinqueueSection = section({
  key: 'pinqueue',
  env: 'CLUSTER_PINQUEUE',
  goStruct: 'jsonConfig',
  doc: 'Publishes the length of the pin queue.',
  options: {
    metric_ttl: option(duration, {
      default: 30_000,
      absent: 'zero',
      unreadable: 'zero',
      ...above0('pinqueue.metric_ttl is invalid'),
      doc: 'How long a published value stays valid. The peer publishes a new value after half of this time.'
    }),
    weight_bucket_size: option(int, {
      default: 100_000,
      absent: 'zero',
      ...notBelow0('pinqueue.WeightBucketSize is invalid'),
      doc:
        'Granularity with which the allocator compares the pin queues of peers. Each queue length is divided by ' +
        'this number, so that small differences do not affect which peer is chosen.'
    })
  }
})

export const tagsSection = section({
  key: 'tags',
  env: 'CLUSTER_TAGS',
  goStruct: 'jsonConfig',
  doc: 'Publishes the tags of this peer, so that the replicas of a pin can be spread over regions or racks.',
  options: {
    metric_ttl: option(duration, {
      default: 30_000,
      ...above0('tags.metric_ttl is invalid'),
      doc: 'How long a published value stays valid. The peer publishes a new value after half of this time.'
    }),
    tags: option(map, {
      default: { group: 'default' },
      absent: 'zero',
      doc:
        'Map of tag names to values that describe this peer, such as its region or rack. Each tag is published as ' +
        'the metric `tag:NAME`.'
    })
  }
})
