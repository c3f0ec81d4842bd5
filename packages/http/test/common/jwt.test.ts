import { describe, expect, it } from '@jest/globals'
import { signToken, verifyToken } from '../../src/common/jwt.ts'

describe('a token', () => {
  it('is valid for the user whose password signed it', () => {
    const passwords = new Map([
      ['user', 'secret'],
      ['other', 'else']
    ])
    const verify = (token: string): string | undefined => verifyToken(token, (name) => passwords.get(name))?.user
    expect(verify(signToken('user', 'secret'))).toBe('user')
    expect(verify(signToken('other', 'secret'))).toBeUndefined()
    expect(verify(signToken('nobody', 'secret'))).toBeUndefined()
  })

  it('is valid until it expires, if it has a lifetime', () => {
    const token = signToken('user', 'secret', Date.now() / 1000 + 3_600)
    const after = (seconds: number): boolean | undefined =>
      verifyToken(token, () => 'secret', Date.now() / 1000 + seconds)?.isTimely
    expect(after(3_590)).toBe(true)
    expect(after(3_610)).toBe(false)
  })

  it('is never valid for a user without a password, as anyone could sign it', () => {
    expect(verifyToken(signToken('user', ''), () => '')).toBeUndefined()
  })
})
