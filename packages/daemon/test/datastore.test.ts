import { cp, link, mkdir, mkdtemp, readdir, readFile, rename, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { RecordingLog } from '@ipfs-cluster/testing/daemon/recording-log'
import { afterAll, afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { defaultServiceConfig, formatServiceConfig, parseServiceConfig, peerDirectory } from '@ipfs-cluster/config'
import type { PeerDirectory, ServiceConfigInit } from '@ipfs-cluster/config'
import { crdt } from '@ipfs-cluster/core/consensus/crdt'
import { exportState } from '@ipfs-cluster/core/internal-do-not-import/state'
import { levelDatastore } from '@ipfs-cluster/datastore'
import { nullLogger } from '@ipfs-cluster/runtime'
import { unpackFixtures } from '../../lib/go-datastores/test-suites/fixtures.ts'
import type { Fixture } from '../../lib/go-datastores/test-suites/fixtures.ts'
import { prepareDatastore } from '../src/datastore/prepare.ts'
import type { PreparedDatastore } from '../src/datastore/prepare.ts'

const fixtures = await unpackFixtures('pebble-24', 'badger3-gc', 'badger-gc', 'pebble-24-minlz-refuse')

let directory: PeerDirectory
let log: RecordingLog

beforeEach(async () => {
  directory = peerDirectory(await mkdtemp(join(tmpdir(), 'datastore-')))
  log = new RecordingLog()
})
afterEach(() => rm(directory.path, { recursive: true }))
afterAll(() => fixtures[Symbol.dispose]())

/** Prepares the datastore of a peer whose configuration names an engine. */
async function prepare(
  datastore: ServiceConfigInit['datastore'],
  init: { consensus?: 'raft'; signal?: AbortSignal; isFollower?: boolean } = {}
): Promise<PreparedDatastore> {
  const config = defaultServiceConfig({ consensus: init.consensus ?? 'crdt', datastore })
  config.cluster.followerMode = init.isFollower ?? false
  return prepareDatastore({ config, directory }, log.forComponent(), init)
}

async function writeService(datastore: ServiceConfigInit['datastore']): Promise<void> {
  await writeFile(directory.service, formatServiceConfig(defaultServiceConfig({ consensus: 'crdt', datastore })))
}

async function namedEngines(): Promise<string[]> {
  return Object.keys(parseServiceConfig(await readFile(directory.service, 'utf8'), '').datastore)
}

/** Copies a fixture to the place where a Go peer has its datastore. */
async function place(name: string): Promise<Fixture & { theirs: string }> {
  const fixture = fixtures.get(name)
  const theirs = join(directory.path, fixture.engine)
  await cp(fixture.location, theirs, { recursive: true })
  await writeService(fixture.engine)
  return { ...fixture, theirs }
}

async function pinsetIn(location: string): Promise<string[]> {
  const datastore = levelDatastore({ location })
  await datastore.open()
  const consensus = crdt()({
    peerId: '',
    datastore,
    logger: nullLogger,
    hooks: { onPut: () => {}, onDelete: () => {} }
  })
  await consensus.start()
  const text = await Array.fromAsync(exportState(consensus.state), ({ bytes }) => bytes)
  await consensus.stop()
  await datastore.close()
  return linesOf(text.join(''))
}

const linesOf = (text: string): string[] => text.trimEnd().split('\n').sort()

/** The files that keep the Go release from opening a datastore. */
async function markersIn(location: string): Promise<string[]> {
  return (await readdir(location)).filter((name) => name.includes('MIGRATED'))
}

async function removeMarkers(location: string): Promise<void> {
  for (const name of await markersIn(location)) await rm(join(location, name))
}

/** Changes a datastore as a start of the Go release does. */
async function change(location: string): Promise<void> {
  await removeMarkers(location)
  await writeFile(join(location, '999999.log'), '')
}

async function createDatabase(location: string): Promise<void> {
  const datastore = levelDatastore({ location })
  await datastore.open()
  await datastore.put('/older', new Uint8Array(1))
  await datastore.close()
}

describe('the datastore of a Go peer', () => {
  it.each(['pebble-24', 'badger3-gc', 'badger-gc'])('is copied, and marked as outdated: %s', async (name) => {
    const { engine, theirs, pinset } = await place(name)
    const before = await readdir(theirs)
    const { location, missing } = await prepare(engine)
    expect(missing).toBeUndefined()
    expect(location).toBe(join(directory.path, 'leveldb'))
    expect(await pinsetIn(location)).toEqual(linesOf(pinset))
    const markers = await markersIn(theirs)
    expect(markers).toHaveLength(2)
    expect((await readdir(theirs)).sort()).toEqual([...before, ...markers].sort())
    expect(await readFile(join(theirs, 'MIGRATED.txt'), 'utf8')).toContain('"datastore": {"leveldb":{}}')
    expect(log.messages.join('\n')).toContain(`${theirs} is no longer used`)
    expect(await namedEngines()).toEqual(['leveldb'])
    log.messages.length = 0
    await prepare('leveldb')
    expect(log.messages[0]).toBe(`${theirs} is not used: the configuration selects a different datastore`)
  })

  it('is copied again after an interruption', async () => {
    const { pinset } = await place('pebble-24')
    const stop = new AbortController()
    const stopped = prepare('pebble', { signal: stop.signal })
    await log.logged(/^copying/)
    stop.abort()
    await expect(stopped).rejects.toThrow()
    expect(await readdir(directory.path)).not.toContain('leveldb')
    // A killed process leaves this behind.
    await mkdir(join(directory.path, 'leveldb.partial'))
    await writeFile(join(directory.path, 'leveldb.partial', '000005.ldb'), 'half')
    expect(await pinsetIn((await prepare('pebble')).location)).toEqual(linesOf(pinset))
    expect(await readdir(directory.path)).not.toContain('leveldb.partial')
  })

  it('is not copied over newer data if service.json is not writable', async () => {
    await place('pebble-24')
    await rm(directory.service)
    const { location } = await prepare('pebble')
    expect(log.messages.join('\n')).toMatch(
      /cannot change the datastore in .*Set "datastore": \{"leveldb":\{\}\} in the configuration/
    )
    const datastore = levelDatastore({ location })
    await datastore.open()
    await datastore.put('/newer', new Uint8Array(1))
    await datastore.close()
    expect((await prepare('pebble')).location).toBe(location)
    await datastore.open()
    expect(await datastore.has('/newer')).toBe(true)
    await datastore.close()
  })

  it('is retried if it cannot be read, until there is a pinset from other peers', async () => {
    const { theirs } = await place('pebble-24-minlz-refuse')
    const { location, missing } = await prepare('pebble')
    expect(missing).toMatchObject({ code: 'ERR_DATASTORE_UNREADABLE' })
    expect(missing?.message).toContain(`${theirs}: 000014.sst: unsupported: a block compressed with MinLZ`)
    expect(missing?.message).toContain(
      `-c ${directory.path} state export -f ${directory.path}/pinset.json" with the Go release`
    )
    expect(await namedEngines()).toEqual(['pebble'])
    const datastore = levelDatastore({ location })
    await datastore.open()
    await datastore.close()
    const again = await prepare('pebble')
    expect(again).toMatchObject({ location, missing: { code: 'ERR_DATASTORE_UNREADABLE' } })
    await again.confirm()
    // A peer that failed to start leaves this behind.
    await mkdir(join(directory.path, 'leveldb'))
    await writeFile(join(directory.path, 'leveldb', 'LOG'), '')
    expect(await prepare('pebble')).toMatchObject({ location: join(directory.path, 'leveldb') })
    expect(await namedEngines()).toEqual(['leveldb'])
  })

  it('is not copied while a Go peer uses it', async () => {
    const { theirs } = await place('pebble-24')
    // Locks the same file in the same way.
    const peer = levelDatastore({ location: join(directory.path, 'other') })
    await peer.open()
    await rm(join(theirs, 'LOCK'))
    await link(join(directory.path, 'other', 'LOCK'), join(theirs, 'LOCK'))
    await expect(prepare('pebble')).rejects.toMatchObject({
      code: 'ERR_DATASTORE_LOCKED',
      message: expect.stringContaining(`process ${process.pid}`)
    })
    await peer.close()
  })

  it('is used in place of an older LevelDB datastore of a Go peer, which is kept', async () => {
    const { theirs, pinset } = await place('pebble-24')
    const stale = join(directory.path, 'leveldb')
    const older = levelDatastore({ location: stale })
    await older.open()
    await older.put('/older', new Uint8Array(1))
    await older.close()
    const { location } = await prepare('pebble')
    expect(location).toBe(`${theirs}.leveldb`)
    expect(await pinsetIn(location)).toEqual(linesOf(pinset))
    expect(log.messages[0]).toBe(`${stale} is not used: the configuration selects a different datastore`)
    await older.open()
    expect(await older.has('/older')).toBe(true)
    await older.close()
    // This simulates a service.json that could not be written.
    await writeService('pebble')
    expect((await prepare('pebble')).location).toBe(location)
  })

  it('on another disk is copied within that disk', async () => {
    const { engine, theirs, pinset } = await place('pebble-24')
    await rename(theirs, join(directory.path, 'disk'))
    const config = defaultServiceConfig({ consensus: 'crdt', datastore: engine })
    if (config.datastore.pebble !== undefined) config.datastore.pebble.folder = 'disk'
    const { location } = await prepareDatastore({ config, directory }, log.forComponent())
    expect(location).toBe(join(directory.path, 'disk/leveldb'))
    expect(await pinsetIn(location)).toEqual(linesOf(pinset))
    const written = parseServiceConfig(await readFile(directory.service, 'utf8'), '')
    expect(written.datastore.leveldb?.folder).toBe('disk/leveldb')
  })
})

describe('a template that selects the former engine again', () => {
  it('is left as it is, with a warning', async () => {
    await place('pebble-24')
    await prepare('pebble')
    await writeService('pebble')
    await prepare('pebble')
    expect(await namedEngines()).toEqual(['pebble'])
    expect(log.messages.join('\n')).toContain('set "datastore": {"leveldb":{}}')
  })

  it.each(['pebble', 'leveldb'] as const)(
    'stops the peer if Go has changed its datastore, and the configuration names %s',
    async (named) => {
      const { theirs } = await place('pebble-24')
      const { location } = await prepare('pebble')
      await change(theirs)
      const error = await prepare(named).catch((err: unknown) => err)
      expect(error).toMatchObject({ code: 'ERR_DATASTORE_OUTDATED' })
      const [, marker = ''] = /"touch ([^"]+)"/.exec(String(error)) ?? []
      await writeFile(marker, '')
      expect((await prepare(named)).location).toBe(location)
    }
  )

  it('does not stop the peer if only the markers or the old files were deleted', async () => {
    const { theirs } = await place('pebble-24')
    await prepare('pebble')
    await removeMarkers(theirs)
    await prepare('leveldb')
    expect(await markersIn(theirs)).toHaveLength(2)
    await rm(theirs, { recursive: true })
    await prepare('leveldb')
    expect(await readdir(directory.path)).not.toContain('pebble')
    await prepare('pebble')
    expect(await markersIn(theirs)).toHaveLength(2)
  })

  it('stops the peer if Go has created a datastore of another engine', async () => {
    await place('pebble-24')
    await prepare('pebble')
    await place('badger3-gc')
    await expect(prepare('badger3')).rejects.toMatchObject({ code: 'ERR_DATASTORE_OUTDATED' })
  })

  it('never leads to an older LevelDB datastore of a Go peer', async () => {
    const { theirs } = await place('pebble-24')
    await createDatabase(join(directory.path, 'leveldb'))
    const { location } = await prepare('pebble')
    await rm(theirs, { recursive: true })
    expect((await prepare('pebble')).location).toBe(location)
    await expect(prepare('leveldb')).rejects.toMatchObject({
      code: 'ERR_DATASTORE_OUTDATED',
      message: expect.stringContaining('{"leveldb":{"folder":"pebble.leveldb"}}')
    })
  })

  it('makes the peer warn before it replaces a lost datastore with the old one', async () => {
    const { pinset } = await place('pebble-24')
    const { location } = await prepare('pebble')
    await rm(location, { recursive: true })
    expect(await pinsetIn((await prepare('pebble')).location)).toEqual(linesOf(pinset))
    expect(log.messages.join('\n')).toContain('lacks all changes since the first migration')
  })

  it('lets a follower switch between the releases, because it fetches what it has missed', async () => {
    const { theirs } = await place('pebble-24')
    await prepare('pebble', { isFollower: true })
    expect(await markersIn(theirs)).toEqual([])
    await change(theirs)
    await prepare('pebble', { isFollower: true })
    await prepare('pebble', { isFollower: true })
    expect(log.messages.filter((message) => message.includes('from its trusted peers'))).toHaveLength(1)
  })
})

describe('a datastore on a volume, with a configuration that is created at each start', () => {
  it.each(['pebble-24', 'badger3-gc', 'badger-gc'])('stays on the volume: %s', async (name) => {
    const { engine, theirs, pinset } = await place(name)
    await rename(theirs, join(directory.path, 'volume'))
    await symlink('volume', theirs)
    for (const named of [engine, engine]) expect((await prepare(named)).location).toBe(join(theirs, 'leveldb'))
    expect(await pinsetIn(join(directory.path, 'volume/leveldb'))).toEqual(linesOf(pinset))
    expect(log.messages.filter((message) => message.startsWith('copying'))).toHaveLength(1)
  })

  it.each(['leveldb', 'badger3'] as const)('is found although the configuration names %s', async (named) => {
    const { theirs, pinset } = await place('pebble-24')
    await rename(theirs, join(directory.path, 'volume'))
    await symlink('volume', theirs)
    for (let start = 0; start < 2; start++) {
      await writeService(named)
      expect(await pinsetIn((await prepare(named)).location)).toEqual(linesOf(pinset))
    }
    expect(log.messages.filter((message) => message.startsWith('copying'))).toHaveLength(1)
  })

  it('is not guessed if two datastores have data', async () => {
    await Promise.all([place('pebble-24'), place('badger3-gc')])
    await expect(prepare('leveldb')).rejects.toThrow(/both .*pebble and .*badger3 have data/)
  })

  it('is created on a newly formatted volume', async () => {
    await mkdir(join(directory.path, 'volume/lost+found'), { recursive: true })
    await symlink('volume', join(directory.path, 'pebble'))
    expect((await prepare('pebble')).location).toBe(join(directory.path, 'pebble/leveldb'))
  })
})

describe('the datastore of a new peer', () => {
  it('is LevelDB in the configured directory', async () => {
    expect((await prepare('leveldb')).location).toBe(join(directory.path, 'leveldb'))
    const config = defaultServiceConfig({ consensus: 'crdt', datastore: 'leveldb' })
    if (config.datastore.leveldb !== undefined) config.datastore.leveldb.folder = 'elsewhere'
    const { location } = await prepareDatastore({ config, directory }, log.forComponent())
    expect(location).toBe(join(directory.path, 'elsewhere'))
  })

  it('is LevelDB in place of another engine, and service.json is updated', async () => {
    await writeService('badger3')
    expect((await prepare('badger3')).location).toBe(join(directory.path, 'leveldb'))
    expect(log.messages.join('\n')).toContain('from badger3 to leveldb')
    expect(await namedEngines()).toEqual(['leveldb'])
  })

  it('is LevelDB for Raft as well, unlike in the Go release', async () => {
    expect((await prepare('pebble', { consensus: 'raft' })).location).toBe(join(directory.path, 'leveldb'))
  })
})
