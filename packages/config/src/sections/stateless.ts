import { duration, int } from '../schema/kinds.ts'
import { option, section } from '../schema/option.ts'
import { above0, notBelow0 } from './checks.ts'

export const statelessSection = section({
  key: 'stateless',
  env: 'CLUSTER_STATELESS',
  goStruct: 'jsonConfig',
  doc: 'Configures the pin tracker, which queues pin and unpin operations for the IPFS node.',
  options: {
    max_pin_queue_size: option(int, {
      default: 1_000_000,
      written: 'changed',
      ...above0('statelesstracker.max_pin_queue_size too low'),
      doc:
        'Maximum length of the pin queue. If the queue is full, new pins fail. The peer retries them when the ' +
        'queue is half empty. Beyond 200,000 queued pins, pins older than `priority_pin_max_age` wait on disk instead. ' +
        'Beyond 300,000, newer pins do too.'
    }),
    concurrent_pins: option(int, {
      default: 10,
      ...above0('statelesstracker.concurrent_pins is too low'),
      doc:
        'Number of pins that the IPFS node fetches concurrently. Higher values are faster if the IPFS node and the ' +
        'network can keep up. Uploads to this peer need no fetch, and do not count.'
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
      doc:
        'Minimum time between background audits. Each audit checks that a sample of 500 pins is still on the IPFS ' +
        'node. If any are missing, the peer checks all pins and restores the missing pins. Use 0 to disable ' +
        'audits. The peer still checks all pins every `cluster.pin_recover_interval`.'
    })
  }
})
