import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { createServer as createHttpServer } from 'node:http'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { startChild } from '@ipfs-cluster/testing/child'
import { describe, expect, it } from '@jest/globals'
import { emptyPin } from '@ipfs-cluster/api'
import { crdt } from '@ipfs-cluster/core/consensus/crdt'
import { levelDatastore } from '@ipfs-cluster/datastore'
import { nullLogger, startAll, stopAll } from '@ipfs-cluster/runtime'
import { CID } from 'multiformats/cid'
import { identity } from 'multiformats/hashes/identity'
import { SlowSink } from '../../lib/cli-kit/test-suites/slow-sink.ts'
import { API_TIMEOUT } from '../src/api.ts'
import type { FollowerDirectory } from '../src/directory.ts'
import { runFollow } from '../src/run-follow.ts'
import { runHere } from './run-here.ts'
import { temporaryFollower } from './temporary.ts'

const CIDS = [
  'bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku',
  'bafkreifjjcie6lypi6ny7amxnfftagclbuxndqonfipmb64f2km2devei4'
]

async function initialized(): ReturnType<typeof temporaryFollower> {
  const place = await temporaryFollower()
  await runHere(['-c', place.root, 'friends', 'init', 'http://127.0.0.1:1/'], {})
  return place
}

function storeOf({ path }: FollowerDirectory): string {
  return join(path, 'leveldb')
}

async function pinAll(directory: FollowerDirectory, cids = CIDS.map((text): CID => CID.parse(text))): Promise<void> {
  const datastore = levelDatastore({ location: storeOf(directory) })
  const hooks = { onPut: () => {}, onDelete: () => {} }
  const consensus = crdt()({ peerId: '', datastore, hooks, logger: nullLogger })
  await startAll([datastore, consensus])
  await Promise.all(cids.map((cid) => consensus.logPin(emptyPin(cid))))
  await stopAll([datastore, consensus])
}

/** A process that has the datastore open, like a running peer. */
async function holderOf(directory: FollowerDirectory): Promise<AsyncDisposable & { pid: number | undefined }> {
  const holder = startChild(new URL('store-holder.ts', import.meta.url), [storeOf(directory)])
  await holder.lines[Symbol.asyncIterator]().next()
  const stop = async (): Promise<void> => {
    holder.process.kill('SIGKILL')
    await holder.exited
  }
  return { pid: holder.process.pid, [Symbol.asyncDispose]: stop }
}

it('a list applies backpressure', async () => {
  await using place = await initialized()
  const cids = Array.from({ length: 3000 }, (_, n) => CID.createV1(0x55, identity.digest(Buffer.from(`${n}`))))
  await pinAll(place.directory, cids)
  const stdout = new SlowSink()
  const stdin = Object.assign(new PassThrough().end(), { isTTY: false })
  const listed = runFollow(['-c', place.root, 'friends', 'list'], { env: {}, stdin, stdout, stderr: new SlowSink() })
  let shown = 0
  for (let batch = 1; shown < cids.length; batch++) {
    await stdout.isWaitedFor()
    expect(stdout.pieces).toHaveLength(batch)
    shown = stdout.pieces.join('').split('\n').length - 1
    stdout.emit('drain')
  }
  expect(await listed).toBe(0)
  expect(stdout.pieces.length).toBeGreaterThan(1)
  expect(stdout.pieces.join('')).toContain(String(cids[0]))
})

it.each([false, true])('a list warns if a stopped follower had not synced: synced %j', async (isSynced) => {
  await using place = await initialized()
  await pinAll(place.directory)
  await writeFile(place.directory.status, JSON.stringify({ isSynced, lastContact: 0 }))
  const { status, stderr } = await runHere(['-c', place.root, 'friends', 'list'], {})
  expect([status, stderr.includes('the pinset is not synced yet')]).toEqual([0, !isSynced])
})

it('a list warns if a running follower has not synced', async () => {
  await using place = await initialized()
  const bodies: Record<string, object> = {
    '/version': { version: '' },
    '/sync': { state: 'syncing', highest_height: 9 }
  }
  await using api = createHttpServer(({ url = '' }, response) => response.end(JSON.stringify(bodies[url])))
  await once(api.listen(place.directory.socket), 'listening')
  const { status, stderr } = await runHere(['-c', place.root, 'friends', 'list'], {})
  expect([status, stderr]).toEqual([0, expect.stringContaining('the pinset is not synced yet')])
})

describe('a list reports that the datastore is locked and the API does not respond', () => {
  it('if nothing listens at the API', async () => {
    await using place = await initialized()
    await using holder = await holderOf(place.directory)
    const { status, stdout, stderr } = await runHere(['-c', place.root, 'friends', 'list'], {})
    expect({ status, stdout }).toEqual({ status: 1, stdout: '' })
    expect(stderr).toContain('has locked the datastore, and the peer API is unreachable: ')
    expect(stderr).toContain('api-socket: connect: no such file or directory')
    expect(stderr).toContain('Try again in a moment')
    expect(stderr).toContain(process.platform === 'linux' ? `process ${holder.pid} (` : 'another')
  })

  it('if the API times out', async () => {
    await using place = await initialized()
    await using holder = await holderOf(place.directory)
    await using silent = createServer((socket) => socket.resume()).listen(place.directory.socket)
    await once(silent, 'listening')
    const begun = performance.now()
    const { status, stdout, stderr } = await runHere(['-c', place.root, 'friends', 'list'], {})
    expect(performance.now() - begun).toBeGreaterThanOrEqual(API_TIMEOUT - 1)
    expect({ status, stdout }).toEqual({ status: 1, stdout: '' })
    expect(stderr).toContain(process.platform === 'linux' ? `process ${holder.pid} (` : 'another')
    expect(stderr).toContain('is running this peer but is not responding: ')
    expect(stderr).toContain('error obtaining the pinset')
    expect(stderr).not.toContain('--config')
  })
})
