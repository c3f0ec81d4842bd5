import { it } from '@jest/globals'
import { deliverThroughFaults } from './webhooks.shared.ts'

it('delivers each event after a kill and after the loss of the sender', () => deliverThroughFaults('crdt', 0))
