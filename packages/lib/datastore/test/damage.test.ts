import { readdir, readFile, truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { findDamage, levelDatastore } from '../src/index.ts'

const MARK = 'HIGH-WATER-MARK'

let location: string

beforeEach(async () => {
  location = await temporaryDirectory()
})
afterEach(async () => {
  await removeDirectory(location)
})

/** Writes entries to table files. */
async function fill(): Promise<void> {
  const datastore = levelDatastore({ location })
  await datastore.open()
  for (let n = 0; n < 100; n++) await datastore.put(`/key/${n}`, Buffer.alloc(500, n))
  await datastore.close()
}

describe('a store with damaged files', () => {
  it('is not opened, and nothing in it is changed', async () => {
    await fill()
    const [table = ''] = (await readdir(location)).filter((name) => name.endsWith('.ldb'))
    const bytes = await readFile(join(location, table))
    bytes.writeUInt8(bytes.readUInt8(1000) ^ 16, 1000)
    await writeFile(join(location, table), bytes)
    const before = await readdir(location)
    await expect(levelDatastore({ location }).open()).rejects.toMatchObject({
      code: 'ERR_DATASTORE_CORRUPT',
      message: expect.stringContaining(`${table}: `)
    })
    expect(await readdir(location)).toEqual(before)
  })

  it('reports a truncated table on reads', async () => {
    await fill()
    const errors: Error[] = []
    const datastore = levelDatastore({ location, onDamage: (error) => errors.push(error) })
    await datastore.open()
    for (const name of await readdir(location)) if (name.endsWith('.ldb')) await truncate(join(location, name), 0)
    await expect(datastore.get('/key/5')).rejects.toMatchObject({ code: 'ERR_DATASTORE_CORRUPT' })
    expect(errors).toHaveLength(1)
    await datastore.close()
  })

  it('is detected while open at any scan rate', async () => {
    await fill()
    const datastore = levelDatastore({ location })
    await datastore.open()
    expect(await findDamage(location, { share: 0.5 })).toBeUndefined()
    for (const name of await readdir(location)) if (name.endsWith('.ldb')) await truncate(join(location, name), 100)
    expect(await findDamage(location, { share: 0.5 })).toContain('100 bytes instead of')
    await datastore.close()
  })

  it('lets readers and writers wait while its files are replaced', async () => {
    await fill()
    const datastore = levelDatastore({ location })
    await datastore.open()
    let isReplaced = false
    const replaced = datastore.replaceFiles(async () => {
      await new Promise(setImmediate)
      isReplaced = true
    })
    await datastore.put('/key/new', Uint8Array.of(1))
    expect(isReplaced).toBe(true)
    expect(await datastore.get('/key/new')).toEqual(Uint8Array.of(1))
    await replaced
    await datastore.close()
  })
})

describe('the high-water mark', () => {
  it('survives the store object, and is replaced as a whole', async () => {
    await fill()
    const { highWaterMark } = levelDatastore({ location })
    expect(highWaterMark.read()).toBeUndefined()
    highWaterMark.write('400 some-long-name')
    highWaterMark.write('7 short')
    expect(levelDatastore({ location }).highWaterMark.read()).toBe('7 short')
  })

  it('is absent when it is damaged', async () => {
    await fill()
    const { highWaterMark } = levelDatastore({ location })
    highWaterMark.write('400 name')
    const text = await readFile(join(location, MARK), 'utf8')
    await writeFile(join(location, MARK), text.replace('400', '401'))
    expect(highWaterMark.read()).toBeUndefined()
  })
})
