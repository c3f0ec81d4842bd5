import { bool, list } from '../schema/kinds.ts'
import { option, section } from '../schema/option.ts'

export const balancedSection = section({
  key: 'balanced',
  env: 'CLUSTER_BALANCED',
  goStruct: 'jsonConfig',
  doc: 'Configures the default allocator, which chooses the peers that store each pin.',
  options: {
    allocate_by: option(list, {
      default: ['tag:group', 'freespace'],
      check: (value) => (value.length === 0 ? 'metricalloc.allocate_by is invalid' : undefined),
      range: 'not empty',
      doc:
        'Metrics that the allocator uses to choose peers, in order of priority. Tag metrics divide the peers into ' +
        'groups, and each further tag subdivides them. A new replica goes to the group with the fewest replicas of the ' +
        'pin, and a surplus one leaves the group with the most. The last metric ranks the peers within a group.'
    }),
    reserve: option(bool, {
      default: false,
      written: 'changed',
      doc:
        'Subtract recent allocations from the free space of each peer, and skip peers where a pin of known size does ' +
        'not fit. Pins with a placement policy are always allocated this way. With Kubo, first set ' +
        '`Datastore.StorageMax` to fit the disk.'
    })
  }
})
