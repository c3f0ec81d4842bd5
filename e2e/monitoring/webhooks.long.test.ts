import { it } from '@jest/globals'
import { deliverThroughFaults } from './webhooks.shared.ts'

const OUTAGE = 10 * 60_000

it(
  'delivers each event after the receiver was down for ten minutes',
  () => deliverThroughFaults('crdt', OUTAGE),
  3 * OUTAGE
)

it('delivers each event with Raft', () => deliverThroughFaults('raft', 0))
