import { mkdir, readdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, expect, it } from '@jest/globals'
import { defaultServiceConfig, formatServiceConfig } from '@ipfs-cluster/config'
import { levelDatastore } from '@ipfs-cluster/datastore'
import { findStore, storedPinset } from '../../src/pinset/stored.ts'
import { baseConfig } from '../../src/settings.ts'
import { temporaryFollower } from '../temporary.ts'

describe('the datastore of a stopped peer', () => {
  it('is not created if there is none', async () => {
    await using place = await temporaryFollower()
    await mkdir(place.directory.path)
    expect(await findStore(place.directory)).toEqual({})
    expect(await readdir(place.directory.path)).toEqual([])
  })

  it('is found in the configured directory', async () => {
    await using place = await temporaryFollower()
    const location = join(place.directory.path, 'elsewhere')
    await mkdir(place.directory.path)
    const config = baseConfig()
    if (config.datastore.leveldb !== undefined) config.datastore.leveldb.folder = 'elsewhere'
    await writeFile(place.directory.template, formatServiceConfig(config))
    const store = levelDatastore({ location })
    await store.open()
    await store.close()
    expect(await findStore(place.directory)).toEqual({ location })
    expect(await Array.fromAsync(storedPinset(location, ''))).toEqual([])
  })

  it('of a Go peer is reported, unless it is empty', async () => {
    await using place = await temporaryFollower()
    const pebble = join(place.directory.path, 'pebble')
    await mkdir(pebble, { recursive: true })
    expect(await findStore(place.directory)).toEqual({})
    await writeFile(join(pebble, '000001.sst'), '')
    expect(await findStore(place.directory)).toEqual({ goDatastore: pebble })
  })

  it('is not an older one of a Go peer that the configuration does not name', async () => {
    await using place = await temporaryFollower()
    const pebble = join(place.directory.path, 'pebble')
    await mkdir(pebble, { recursive: true })
    await writeFile(join(pebble, '000001.sst'), '')
    await writeFile(
      place.directory.template,
      formatServiceConfig(defaultServiceConfig({ consensus: 'crdt', datastore: 'pebble' }))
    )
    const older = levelDatastore({ location: join(place.directory.path, 'leveldb') })
    await older.open()
    await older.close()
    expect(await findStore(place.directory)).toEqual({ goDatastore: pebble })
  })
})
