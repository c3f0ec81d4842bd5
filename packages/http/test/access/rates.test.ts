import { testCid } from '@ipfs-cluster/testing/core/tracker/fakes'
import { ServedPeer } from '@ipfs-cluster/testing/http/access/served-peer'
import { afterEach, beforeEach, expect, it, jest } from '@jest/globals'
import { UserRates } from '../../../core/src/access/index.ts'

const served = new ServedPeer()

let now: number
beforeEach(() => {
  now = Math.ceil(performance.now())
  jest.spyOn(performance, 'now').mockImplementation(() => now)
})
afterEach(() => void jest.restoreAllMocks())

it('limits new tokens, sessions and keys, but neither revocations nor other users', async () => {
  const user = await served.user({ role: 'viewer' })
  const other = await served.user()
  const putKeys = (): Promise<{ status: number }> => user.rest(`PUT /users/${user.name}/keys`, { keys: [] })
  const { id } = (await user.rest('POST /tokens')).lines[0]
  for (let i = 1; i < 200; i++) expect((await putKeys()).status).toBe(204)
  for (const { status } of [await user.rest('POST /token'), await user.rest('POST /tokens'), await putKeys()])
    expect(status).toBe(429)
  expect((await other.rest('POST /tokens')).status).toBe(200)
  expect((await served.root.rest('POST /tokens', { user: user.name })).status).toBe(200)

  expect((await user.rest(`DELETE /tokens/${id}`)).status).toBe(200)
  const entries = async (): Promise<unknown[]> => (await served.root.rest('GET /backup')).lines.slice(1, -1)
  const before = await entries()
  await user.rest(`DELETE /tokens/${id}`)
  expect(await entries()).toEqual(before)
  now += 1000
  expect((await user.rest('POST /token')).status).toBe(200)
})

it('limits the length and the rate of paths on all routes, but not CIDs', async () => {
  const user = await served.user()
  const path = (segments: number): string => `/ipfs/bafkqaalb${'/a'.repeat(segments)}`
  expect((await user.rest(`POST /pins${path(33)}`)).text).toContain('more than 32 segments')
  for (let i = 0; i < 8; i++) expect((await user.rest(`POST /pins${path(25)}`)).status).not.toBe(429)
  for (const request of [`POST /pins${path(1)}`, `DELETE /pins${path(1)}`, 'GET /content/ipns/example.invalid'])
    expect([request, (await user.rest(request)).status]).toEqual([request, 429])
  for (const command of ['pin/add', 'pin/rm', 'pin/ls'])
    expect((await user.proxy(`${command}?arg=${path(1)}`)).text).toContain('too many path segments')
  expect((await user.rest(`POST /pins${path(0)}`)).status).toBe(200)
})

it('delays changes to requests after a burst, and refuses them when too many wait', async () => {
  const rates = new UserRates()
  // Only a change that has to wait notices the signal.
  const options = { signal: AbortSignal.abort() }
  const unpin = async (role: 'user' | 'operator'): Promise<void> =>
    rates.check({ kind: 'unpin', cid: testCid(1) }, { api: 'library', user: 'alice', role }, options)
  await rates.consume('requests', 'alice', 9999, options)
  await unpin('user')
  await expect(rates.consume('requests', 'alice', 1500, options)).rejects.toMatchObject({ name: 'AbortError' })
  await expect(unpin('user')).rejects.toMatchObject({ code: 'ERR_RATE_LIMIT' })
  await unpin('operator')
})
