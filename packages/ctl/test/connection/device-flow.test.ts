import { ERROR_CODE_HEADER } from '@ipfs-cluster/api'
import type { ErrorCode } from '@ipfs-cluster/api'
import { cannedPeer } from '@ipfs-cluster/testing/ctl/canned-peer'
import type { CannedResponse } from '@ipfs-cluster/testing/ctl/canned-peer'
import { expect, it } from '@jest/globals'
import { run } from '../run.ts'

const ISSUER = 'https://id.example.org'

/** Logs in to a peer that responds to each attempt with the next response. */
async function logIn(expiresIn: number, ...attempts: CannedResponse[]): ReturnType<typeof run> {
  const login = { issuer: ISSUER, url: `${ISSUER}/\u001b[2J`, user_code: 'ABCD', interval: 1, expires_in: expiresIn }
  await using peer = await cannedPeer((request) => {
    if (request.endsWith('/providers')) return { document: [{ issuer: ISSUER }] }
    return request.endsWith('/authorize') ? { document: login } : attempts.shift()!
  })
  return await run(['--host', peer.host, 'login', '--print-only'])
}

function failure(code: number, errorCode: ErrorCode, message: string): CannedResponse {
  return (_request, response) => {
    response.writeHead(code, { 'Content-Type': 'application/json', [ERROR_CODE_HEADER]: errorCode })
    response.end(JSON.stringify({ code, message }))
  }
}

it('polls until the person confirms, and escapes the text of the provider', async () => {
  const { status, stdout, stderr } = await logIn(60, { status: 202, document: null }, { document: { token: 'ict_a' } })
  expect([status, stdout]).toEqual([0, 'ict_a\n'])
  expect(stderr).toContain('ABCD')
  expect(stderr).not.toContain('\u001b')
})

it('does not fail on a request to slow down, and ends when the code expires', async () => {
  const { stderr } = await logIn(2, failure(429, 'ERR_RATE_LIMIT', 'slow down'), { status: 202, document: null })
  expect(stderr).toContain('the code expired')
})

it('prints a refusal without the advice to pass credentials', async () => {
  const { status, stderr } = await logIn(
    60,
    failure(401, 'ERR_LOGIN_FAILED', 'unauthorized: the provider refused the login')
  )
  expect([status, stderr]).toEqual([2, expect.stringContaining('the provider refused')])
  expect(stderr).not.toContain('hint')
})
