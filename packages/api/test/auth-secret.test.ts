import { expect, it } from '@jest/globals'
import { authorizationOf } from '../src/auth-secret.ts'

it.each([
  ['token', 'Bearer token'],
  ['bearer:a:b', 'Bearer a:b'],
  ['basic:user:pä:ss', `Basic ${Buffer.from('user:pä:ss').toString('base64')}`],
  ['basic:dTpw', 'Basic dTpw'],
  ['', undefined],
  ['bearer:', undefined],
  ['digest:x', undefined],
  ['bearer:x\r\nHost: other', undefined]
])('converts the secret %j to the header %j', (secret, header) => {
  expect(authorizationOf(secret)).toBe(header)
})
