import { OTHER_PEER, PEER } from '@ipfs-cluster/testing/core/tracker/fakes'
import { describe, expect, it } from '@jest/globals'
import { addressesOfInviter, formatInvitation, parseInvitation } from '../../../src/members/trust/invitation-token.ts'

const token = {
  peer: PEER,
  addresses: ['/ip4/10.0.0.1/tcp/9096', '/dns4/node1/tcp/9096'],
  secret: Buffer.alloc(32, 1),
  code: Buffer.alloc(16, 2),
  isFollower: false,
  isPrivate: true
}
const text = formatInvitation(token)

describe('an invitation token', () => {
  it('is one word that keeps its content', () => {
    expect(text).toMatch(/^icj_[\w-]+$/)
    expect(parseInvitation(text)).toEqual(token)
  })

  it('is refused if it was cut or mistyped at any position', () => {
    for (let at = 0; at < text.length - 1; at++) {
      const mistyped = text.slice(0, at) + (text[at] === 'x' ? 'y' : 'x') + text.slice(at + 1)
      for (const bad of [text.slice(0, at), mistyped]) expect(() => parseInvitation(bad)).toThrow('invitation')
    }
  })
})

describe('a further address of the inviting peer', () => {
  const address = '/ip6/2001:db8::1/tcp/9096'

  it('can have its ID', () => {
    expect(addressesOfInviter(PEER, [address, `${address}/p2p/${PEER}`])).toEqual([address, address])
  })

  it.each([
    '203.0.113.4:9096',
    '/ip4/203.0.113.4',
    '/ip4/0.0.0.0/tcp/9096',
    `/p2p/${PEER}`,
    `${address}/p2p/${OTHER_PEER}`
  ])('cannot be %s', (text) =>
    expect(() => addressesOfInviter(PEER, [text])).toThrow('is not an address of the inviting peer')
  )
})
