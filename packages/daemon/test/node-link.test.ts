import { defaultPinOptions, parseCid, pinWithOptions, Time, withControl } from '@ipfs-cluster/api'
import { expect, it, jest } from '@jest/globals'
import { NodeLink } from '../src/node-link.ts'
import type { NodeLinkComponents } from '../src/node-link.ts'

const CID = 'bafkqaalb'

it.each([
  ['the pin of a user', true, 0, 'dag'],
  ['an expiring pin of the operator', false, 4_000_000_000, 'dag'],
  ['a released pin', true, 4_000_000_000, 'none']
])('reports the scope of %s', async (_name, isRequested, seconds, scope) => {
  const plain = pinWithOptions(parseCid(CID), defaultPinOptions())
  const pin = withControl({ ...plain, expireAt: { seconds } }, { isRequested })
  const serve = jest.fn<NodeLinkComponents['node']['serve']>()
  const events = { on: jest.fn() }
  const cluster = { events, facts: { events }, state: { get: async () => pin } }
  new NodeLink({ node: { serve }, cluster } as unknown as NodeLinkComponents).start()
  expect(await serve.mock.lastCall?.[0]?.pinScopes([CID])).toEqual([scope])
})

it.each([
  [[], [CID]],
  [[{ status: 'unexpectedly_unpinned' }], []],
  [[{ status: 'pin_error', acceptedLoss: 1 }], [CID]]
])('with the local statuses %j, reports the settled pins %j', async (statuses, expected) => {
  const serve = jest.fn<NodeLinkComponents['node']['serve']>()
  const pins = { reduced: 0, underReplicated: 0, unavailable: 0, uncertain: 0 }
  const cluster = {
    events: { on: jest.fn() },
    facts: { events: { on: jest.fn() } },
    waitingFor: jest.fn(),
    members: { safety: async () => ({ pins, erasure: { reduced: 0, critical: 0, lost: 0, unknown: 0 } }) },
    state: { list: () => [{ cid: parseCid(CID), timestamp: new Time(1) }] },
    local: { list: () => [statuses.map((info) => ({ peers: [{ info }] }))] }
  }
  new NodeLink({ node: { serve }, cluster } as unknown as NodeLinkComponents).start()
  expect(await serve.mock.lastCall?.[0]?.settledPins(5000)).toEqual(expected)
})
