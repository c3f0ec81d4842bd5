import { list } from '../schema/kinds.ts'
import { option, section } from '../schema/option.ts'
import type { ConfigOf } from '../schema/option.ts'

export type BalancedConfig = ConfigOf<typeof balancedSection>

export const balancedSection = section({
  key: 'balanced',
  env: 'CLUSTER_BALANCED',
  goStruct: 'jsonConfig',
  doc: 'Allocation of pins to peers.',
  options: {
    allocate_by: option(list, {
      default: ['tag:group', 'freespace'],
      check: (value) => (value.length === 0 ? 'metricalloc.allocate_by is invalid' : undefined),
      range: 'at least one',
      doc: 'Metrics for choosing peers: the last one ranks them, the ones before it form groups over which replicas are spread.'
    })
  }
})
