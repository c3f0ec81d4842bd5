import { expect, it } from '@jest/globals'
import { isOwnAddress } from '../src/own-address.ts'

const LISTEN = ['/ip4/0.0.0.0/udp/9096/quic', '/ip4/0.0.0.0/tcp/9096']

it.each([
  ['/dns4/localhost/tcp/9096', true],
  ['/ip4/127.0.1.1/tcp/9096', true],
  ['/ip4/127.0.0.1/tcp/9097', false],
  ['/ip4/192.0.2.1/tcp/9096', false]
])('detects whether %s is a listen address of this peer', async (address, expected) => {
  expect(await isOwnAddress(address, LISTEN)).toBe(expected)
})
