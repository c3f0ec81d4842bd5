/** Changes by a peer that is partitioned, or whose clock is wrong. */
import { memoryDatastore } from '@ipfs-cluster/datastore'
import { nullLogger, startAll, stopAll } from '@ipfs-cluster/runtime'
import type { Startable } from '@ipfs-cluster/runtime'
import { afterEach, expect, it, jest } from '@jest/globals'
import { Tokens, Users } from '../../src/access/index.ts'
import { Records } from '../../src/consensus/records/index.ts'

const services: Startable[] = []

afterEach(async () => {
  jest.restoreAllMocks()
  await stopAll(services.splice(0))
})

async function replica(): Promise<{ records: Records; users: Users; tokens: Tokens }> {
  const datastore = memoryDatastore()
  const records = new Records({ datastore, logger: nullLogger })
  services.push(datastore, records)
  await startAll([datastore, records])
  const users = new Users(records)
  return { records, users, tokens: new Tokens(records, users) }
}

it('keeps a demotion when a concurrent change of a quota wins', async () => {
  const left = await replica()
  const right = await replica()
  for (const { users } of [left, right]) await users.add('alice', { role: 'admin' })
  const written = jest.spyOn(right.records, 'change')
  await left.users.change('alice', { role: 'user' })
  await right.users.change('alice', { maxBytes: 1 })
  await left.records.change(written.mock.calls.flat(2))
  const expected = { role: 'user', maxBytes: 1 }
  expect(await left.users.get('alice')).toMatchObject(expected)
  expect(await Array.fromAsync(left.users.list())).toMatchObject([expected])
})

it.each([
  [1, true],
  [26, false]
])('with a clock that is %d hours ahead, keeps a token that expires in an hour: %s', async (hours, isKept) => {
  const { users, tokens } = await replica()
  await users.add('ci', {})
  const { id } = await tokens.create('ci', { expiresIn: 3600 })
  const later = Date.now() + hours * 3_600_000
  jest.spyOn(Date, 'now').mockReturnValue(later)
  await tokens.create('ci', {})
  expect((await tokens.list('ci')).some((token) => token.id === id)).toBe(isKept)
})

it('rejects tokens while a history base is partly applied', async () => {
  const { records, tokens } = await replica()
  jest.spyOn(records, 'isJoining', 'get').mockReturnValue(true)
  await expect(tokens.checkRecords()).rejects.toMatchObject({ code: 'ERR_RECORDS_INCOMPLETE' })
})
