import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { memoryDatastore } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'
import { nullLogger } from '@ipfs-cluster/runtime'
import { collect, testCid } from '@ipfs-cluster/testing/core/tracker/fakes'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import type { RaftInit } from '../../../src/consensus/raft/interface.ts'
import { encodeLogOp } from '../../../src/consensus/raft/log-op.ts'
import { RaftDisk } from '../../../src/consensus/raft/raft-disk.ts'
import { SnapshotFiles } from '../../../../lib/raft/src/storage/snapshot-files.ts'
import { Cluster, pin } from './raft-cluster.ts'

let root = ''
let datastore: Datastore
let unpinned: string[]

beforeEach(async () => {
  root = await temporaryDirectory()
  unpinned = []
  await loseCache()
})
afterEach(async () => {
  jest.restoreAllMocks()
  await removeDirectory(root)
})

async function loseCache(): Promise<void> {
  datastore = memoryDatastore()
  await datastore.open()
}

function diskOf(name = 'raft', init: Partial<RaftInit> = {}): RaftDisk {
  const hooks = { onPut: () => {}, onDelete: (cid: unknown) => void unpinned.push(String(cid)) }
  return new RaftDisk({ peerId: 'a', datastore, hooks, logger: nullLogger }, { dataFolder: join(root, name), ...init })
}

/** Opens a directory as a starting peer does. Nothing is closed, so each start follows a crash. */
async function start(...args: Parameters<typeof diskOf>): Promise<RaftDisk> {
  const disk = diskOf(...args)
  await disk.begin()
  await disk.openState()
  return disk
}

/** Appends pins, and unpins for negative numbers. */
async function append({ store }: RaftDisk, ...changes: number[]): Promise<void> {
  const { log } = await store.load()
  const entries = changes.map((n, i) => {
    const data = encodeLogOp({ type: n > 0 ? 'pin' : 'unpin', pin: pin(Math.abs(n)) })
    return { index: log.last.index + 1 + i, term: 1, type: 0, data }
  })
  await store.write([{ type: 'append', entries }])
}

async function commit(disk: RaftDisk, ...changes: number[]): Promise<RaftDisk> {
  await append(disk, ...changes)
  const { log } = await disk.store.load()
  await disk.state.apply(log.slice(1, log.last.index))
  disk.store.setCommit(log.last.index)
  return disk
}

async function compact({ state, snapshots, store }: RaftDisk): Promise<void> {
  const { position } = await state.save(snapshots)
  await store.write([{ type: 'compact', to: position.last.index, snapshot: position }])
}

async function pinsOf({ state }: RaftDisk): Promise<string> {
  return (await collect(state.pins.list()))
    .map(({ name }) => name.replace('pin ', ''))
    .sort()
    .join()
}

const copy = (): void => cpSync(join(root, 'raft'), join(root, 'copy'), { recursive: true })

describe('the cached pinset', () => {
  it('is kept after a crash', async () => {
    await compact(await commit(await start(), 1, 2))
    const written = jest.spyOn(datastore, 'deleteRange')
    expect(await pinsOf(await start())).toBe('1,2')
    expect(written).not.toHaveBeenCalled()
  })

  it('is rebuilt from snapshot and log, with the unpins that may be pending', async () => {
    const disk = await commit(await start(), 1, 2)
    await compact(disk)
    await append(disk, -1, 3)
    await loseCache()
    expect(await pinsOf(await start())).toBe('2,3')
    expect(unpinned).toEqual([testCid(1).toString()])
  })

  it('is discarded without unpins if it is newer than the log, or the log is missing', async () => {
    const disk = await commit(await start(), 1)
    copy()
    await commit(disk, 2)
    expect(await pinsOf(await start('copy'))).toBe('1')
    expect(await pinsOf(await start('missing'))).toBe('')
    expect(unpinned).toEqual([])
  })

  it.each(['copy', 'other'])('is discarded if it has the same index and term from another log: %s', async (name) => {
    const disk = await start()
    copy()
    await commit(disk, 1)
    await commit(await start(name), 2)
    expect(await pinsOf(await start())).toBe('1')
  })

  it('catches up with a snapshot whose restore was interrupted', async () => {
    const other = await commit(await start('other'), 1, 2, -1, 3)
    const { position, read } = await other.state.save(other.snapshots)
    const disk = await commit(await start(), 1, 2)
    const file = await disk.snapshots.write(position, read())
    async function* failing(): AsyncGenerator<Uint8Array> {
      yield* read()
      throw new Error('interrupted')
    }
    await expect(disk.state.restore({ ...file, read: failing })).rejects.toThrow('interrupted')
    await expect(disk.state.save(disk.snapshots)).rejects.toThrow('being restored')
    await commit(await start(), 4)
    expect(await pinsOf(await start())).toBe('2,3,4')
    expect(unpinned).toEqual([testCid(1).toString()])
  })

  it('has entries that may be uncommitted only for an export', async () => {
    await append(await commit(await start('raft', { initPeerset: ['b'] }), 1), 2)
    const stopped = diskOf()
    await stopped.open()
    expect(await pinsOf(stopped)).toBe('1,2')
    expect(await pinsOf(await start())).toBe('1')
  })

  it('does not skip an unpin that could not be written', async () => {
    const disk = await commit(await start(), 1)
    await append(disk, -1, 2)
    const { log } = await disk.store.load()
    await expect(disk.state.apply(log.slice(4, 4))).rejects.toThrow('entry 3 of the log has not been applied')
  })
})

describe('a damaged directory', () => {
  it('gets a lost snapshot from the cache, and is refused without that', async () => {
    await compact(await commit(await start(), 1))
    rmSync(join(root, 'raft/snapshots'), { recursive: true })
    copy()
    await start()
    await loseCache()
    await expect(start('copy')).rejects.toThrow('is missing or damaged')
    expect(await pinsOf(await start())).toBe('1')
  })

  it('is refused for a changed byte, while the cached pins can be exported', async () => {
    await commit(await start(), 1)
    const path = join(root, 'raft/raft.db')
    writeFileSync(path, readFileSync(path, 'latin1').replaceAll('pin 1', 'pin 7'), 'latin1')
    await expect(start()).rejects.toThrow(/does not match its checksum.*"ipfs-cluster-service state export"/)
    const stopped = diskOf()
    await stopped.open()
    expect(await pinsOf(stopped)).toBe('1')
  })
})

it('a cleanup backs up a log without snapshots, and keeps a linked directory in place', async () => {
  mkdirSync(join(root, 'volume'))
  symlinkSync('volume', join(root, 'raft'))
  await commit(await start(), 1)
  await loseCache()
  await diskOf().clean()
  expect(readdirSync(join(root, 'raft'))).toEqual([])
  expect(await pinsOf(await start('raft.old.0'))).toBe('1')
})

it.each([
  ['the peerstore of a new peer', [], ['b', 'c'], 'a,b,c'],
  ['no other peers of the peerstore than members', ['b'], ['b', 'stranger'], 'a,b'],
  ['only this peer after the peerstore was emptied', ['b'], [], 'a']
])('an import sets the members to %s', async (_, initPeerset, importPeerset, members) => {
  await start('raft', { initPeerset })
  const stopped = diskOf('raft', { importPeerset })
  await stopped.open()
  await stopped.replaceAll(Readable.from([]))
  const { log } = await diskOf().load()
  expect(log.configuration.configuration.voters.toSorted().join()).toBe(members)
})

it('the log is not compacted while snapshots fail', async () => {
  jest.spyOn(SnapshotFiles.prototype, 'write').mockRejectedValue(new Error('disk full'))
  await using cluster = new Cluster()
  const server = await cluster.add('a', { snapshotThreshold: 2, trailingLogs: 0 })
  for (const n of [1, 2, 3]) await server.raft.logPin(pin(n))
  await until('it is logged', () => server.lines.some((line) => line.includes('the log keeps growing')))
  await cluster.stop('a')
  rmSync(join(server.directory, 'leveldb'), { recursive: true })
  expect(await (await cluster.restart(server)).names()).toBe('pin 1,pin 2,pin 3')
})
