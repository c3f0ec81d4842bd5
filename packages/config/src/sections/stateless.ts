import { duration, int } from '../schema/kinds.ts'
import { option, section } from '../schema/option.ts'
import type { ConfigOf } from '../schema/option.ts'
import { above0, notBelow0 } from './checks.ts'

export type StatelessConfig = ConfigOf<typeof statelessSection>

export const statelessSection = section({
  key: 'stateless',
  env: 'CLUSTER_STATELESS',
  goStruct: 'jsonConfig',
  doc: 'The pin tracker, which pins content on the IPFS node.',
  options: {
    max_pin_queue_size: option(int, {
      default: 1_000_000,
      written: 'changed',
      ...above0('statelesstracker.max_pin_queue_size too low'),
      doc: 'Maximum length of the pin queue. Further pins fail, and are retried when half of the queue is free.'
    }),
    concurrent_pins: option(int, {
      default: 10,
      ...above0('statelesstracker.concurrent_pins is too low'),
      doc: 'Number of pins at the same time. Higher is faster if the IPFS node and the network can keep up.'
    }),
    priority_pin_max_age: option(duration, {
      default: 86_400_000,
      ...above0('statelesstracker.priority_pin_max_age is too low'),
      doc: 'Age after which a pin is queued with low priority.'
    }),
    priority_pin_max_retries: option(int, {
      default: 5,
      ...above0('statelesstracker.priority_pin_max_retries is too low'),
      doc: 'Number of failures after which a pin is queued with low priority.'
    }),
    audit_interval: option(duration, {
      default: 10_000,
      written: 'changed',
      ...notBelow0('statelesstracker.audit_interval is invalid'),
      doc: 'Minimum time between two comparisons of 500 pins with the IPFS node. If one is missing, all missing pins are queued. 0: only `cluster.pin_recover_interval` finds them.'
    })
  }
})
