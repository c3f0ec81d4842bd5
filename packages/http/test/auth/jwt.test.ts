import { createHmac } from 'node:crypto'
import { describe, expect, it } from '@jest/globals'
import { signToken, verifyToken } from '../../src/auth/jwt.ts'

/** Signs a token without the library. */
function forge(alg: string, password: string): string {
  const parts = [{ alg, typ: 'JWT' }, { iss: 'user' }]
  const content = parts.map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.')
  const hash = alg.startsWith('HS') ? `sha${alg.slice(2)}` : 'sha256'
  return `${content}.${createHmac(hash, password).update(content).digest('base64url')}`
}

describe('a token', () => {
  it('is valid for the user whose password signed it', async () => {
    const passwords = new Map([
      ['user', 'secret'],
      ['other', 'else']
    ])
    const verify = async (token: string): Promise<string | undefined> =>
      (await verifyToken(token, (name) => passwords.get(name)))?.user
    expect(await verify(await signToken('user', 'secret'))).toBe('user')
    expect(await verify(await signToken('other', 'secret'))).toBeUndefined()
    expect(await verify(await signToken('nobody', 'secret'))).toBeUndefined()
  })

  it('is valid until it expires, if it has a lifetime', async () => {
    const token = await signToken('user', 'secret', Date.now() / 1000 + 3_600)
    const after = async (seconds: number): Promise<boolean | undefined> =>
      (await verifyToken(token, () => 'secret', Date.now() / 1000 + seconds))?.isTimely
    expect(await after(3_590)).toBe(true)
    expect(await after(3_610)).toBe(false)
  })

  it('is never valid for a user without a password, as anyone could sign it', async () => {
    expect(await verifyToken(forge('HS256', ''), () => '')).toBeUndefined()
  })

  it('has the same bytes as a token of the Go release', async () => {
    expect(await signToken('user', 's')).toBe(forge('HS256', 's'))
  })

  it('may be signed with any HMAC, but not be unsigned', async () => {
    for (const alg of ['HS384', 'HS512'])
      expect(await verifyToken(forge(alg, 's'), () => 's')).toMatchObject({ user: 'user' })
    expect(await verifyToken(forge('none', 's').replace(/[^.]*$/, ''), () => 's')).toBeUndefined()
  })
})
