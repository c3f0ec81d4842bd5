import { mkdir, readdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, expect, it } from '@jest/globals'
import { parseCid } from '@ipfs-cluster/api'
import { defaultServiceConfig, formatServiceConfig } from '@ipfs-cluster/config'
import { pinKey } from '@ipfs-cluster/core/internal-do-not-import/state/codec'
import { levelDatastore } from '@ipfs-cluster/datastore'
import { findStore, offlinePinset, storedPinset } from '../../src/pinset/stored.ts'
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

  it('lists a pin that cannot be read', async () => {
    await using place = await temporaryFollower()
    const location = join(place.directory.path, 'leveldb')
    const cid = 'QmUziqrwUSLDmuMXZtZTRxdaMy5DcueT39tjiE8zXejjUd'
    const store = levelDatastore({ location })
    await store.open()
    await store.put(`/c/s/k/${pinKey(parseCid(cid))}/v`, Uint8Array.of(255))
    await store.close()
    expect((await Array.fromAsync(offlinePinset(location, ''))).flat()).toMatchObject([
      { cid, status: 'cluster_error' }
    ])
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
