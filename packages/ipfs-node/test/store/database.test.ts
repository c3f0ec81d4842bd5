import { after, temporaryDirectory, until } from '@ipfs-cluster/testing/ipfs-node/support'
import { describe, expect, it, jest } from '@jest/globals'
import { ClassicLevel } from 'classic-level'
import { join } from 'node:path'
import { Database } from '../../src/store/database.ts'

describe('entries with a prefix', () => {
  it.each([
    ['that ends with the largest byte', '63ff', ['63ff', '63ff00', '63ffff']],
    ['that ends with any other', '63', ['63', '63fe', '63ff', '63ff00', '63ffff']]
  ])('%s are found exactly', async (_, prefix, wanted) => {
    const database = new Database(join(await temporaryDirectory(), 'index'))
    await database.open()
    after(() => database.close())
    const keys = ['62ff', '63', '63fe', '63ff', '63ff00', '63ffff', '64']
    await database.write(keys.map((key) => ({ type: 'put', key: Buffer.from(key, 'hex'), value: Buffer.of(1) })))
    const entries = await Array.fromAsync(database.entries(Buffer.from(prefix, 'hex')))
    expect(entries.map(([key]) => key.toString('hex'))).toEqual(wanted)
  })
})

describe('after a failed write', () => {
  const key = Buffer.of(1)
  const changes = [{ type: 'put' as const, key, value: key }]

  async function failed(): Promise<Database> {
    const database = new Database(join(await temporaryDirectory(), 'index'))
    await database.open()
    after(() => database.close())
    await database.write(changes)
    after(async () => jest.restoreAllMocks())
    jest.spyOn(ClassicLevel.prototype, 'batch').mockRejectedValueOnce(new Error('disk full') as never)
    jest.spyOn(ClassicLevel.prototype, 'open').mockRejectedValueOnce(new Error('cannot open'))
    await expect(database.write(changes)).rejects.toThrow('disk full')
    return database
  }

  it('the database can still be read', async () => {
    expect((await failed()).get(key)).toEqual(key)
  })

  it('a read retries a reopen that has failed', async () => {
    const database = await failed()
    await expect(database.write(changes)).rejects.toThrow('cannot open')
    const read = async (): Promise<Buffer | undefined> => database.get(key)
    await until(async () => (await read().catch(() => undefined)) !== undefined)
    await expect(database.write(changes)).resolves.toBeUndefined()
  })
})
