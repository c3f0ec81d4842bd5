import { defaultPinOptions, parseCid, pinWithOptions, withControl } from '@ipfs-cluster/api'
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
  const cluster = { events: { on: jest.fn() }, state: { get: async () => pin } }
  new NodeLink({ node: { serve }, cluster } as unknown as NodeLinkComponents).start()
  expect(await serve.mock.lastCall?.[0]?.pinScopes([CID])).toEqual([scope])
})
