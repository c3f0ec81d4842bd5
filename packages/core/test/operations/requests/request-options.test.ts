import { expect, it } from '@jest/globals'
import { publicOrigins } from '../../../src/operations/requests/index.ts'

const PEER = '/p2p/12D3KooWD3eckifWpRn9wQpMG9R9hX3sD158z7EqHWmweQAJU5SA'

it.each([
  ['/ip4/1.2.3.4/tcp/4001', true],
  ['/ip4/1.2.3.4/udp/4001/quic-v1', true],
  ['/ip4/127.0.0.1/tcp/4001', false],
  ['/dns4/localhost/tcp/4001', false],
  ['/ip4/1.2.3.4/tcp/7000/tls/sni/localhost/ws', false],
  [`/ip4/1.2.3.4/tcp/1${PEER}/p2p-circuit/ip4/127.0.0.1/tcp/1`, false]
])('dials %s for a user: %s', (address, isDialed) => {
  expect(publicOrigins([address + PEER])).toHaveLength(Number(isDialed))
})
