import { describe, expect, it } from '@jest/globals'
import { formatInvitation, parseInvitation } from '../../../src/members/trust/invitation-token.ts'
import { PEER } from '../../tracker/fakes.ts'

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
