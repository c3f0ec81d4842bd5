import { duration } from '../schema/kinds.ts'
import { option, section } from '../schema/option.ts'
import { above0 } from './checks.ts'

export const pubsubmonSection = section({
  key: 'pubsubmon',
  env: 'CLUSTER_PUBSUBMON',
  goStruct: 'jsonConfig',
  doc: 'Configures the monitor, which collects the metrics that other peers publish.',
  options: {
    check_interval: option(duration, {
      default: 15_000,
      absent: 'zero',
      unreadable: 'zero',
      ...above0('pubsubmon.check_interval too low'),
      doc: 'How often the monitor checks for expired metrics to detect peers that are down.'
    })
  }
})
