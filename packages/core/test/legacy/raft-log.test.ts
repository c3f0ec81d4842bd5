import { join } from 'node:path'
import type { Datastore } from '@ipfs-cluster/datastore'
import { EntryType } from '@ipfs-cluster/raft'
import { nullLogger } from '@ipfs-cluster/runtime'
import { scratchDatastore } from '@ipfs-cluster/testing/core/datastore'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { encodeEntry } from '../../../lib/raft/src/storage/log-codec.ts'
import { encodeLogOp } from '../../src/consensus/raft/log-op.ts'
import { RaftDisk } from '../../src/consensus/raft/raft-disk.ts'
import { pin } from '../consensus/raft/raft-cluster.ts'
import { killedAfter } from './interrupted.ts'

let root = ''
let datastore: Datastore

beforeEach(async () => {
  root = await temporaryDirectory()
  datastore = scratchDatastore()
  await datastore.open()
})
afterEach(() => removeDirectory(root))

/** Writes a log with a number of pins to the datastore. */
async function writeEarlierLog(pins: number): Promise<void> {
  const configuration = { voters: ['a'], learners: [] }
  const entries = [
    { type: EntryType.configuration, data: new Uint8Array(0), configuration },
    ...Array.from({ length: pins }, (_, i) => ({ type: 0, data: encodeLogOp({ type: 'pin', pin: pin(i + 1) }) }))
  ]
  for (const [i, entry] of entries.entries())
    await datastore.put(
      `/ts/raft/log/${String(i + 1).padStart(16, '0')}`,
      encodeEntry({ ...entry, index: i + 1, term: 1 })
    )
  await datastore.put('/ts/raft/ballot', Buffer.from('{"term":3,"vote":"a"}'))
}

async function start(store = datastore): Promise<RaftDisk> {
  const hooks = { onPut: () => {}, onDelete: () => {} }
  const components = { peerId: 'a', datastore: store, hooks, logger: nullLogger }
  const disk = new RaftDisk(components, { dataFolder: join(root, 'raft') })
  await disk.begin()
  await disk.openState()
  return disk
}

it.each([0, 1, 2, 3, 4, 5, 6])('keeps the log and the vote if it is killed after %d writes', async (writes) => {
  await writeEarlierLog(2)
  await start(killedAfter(writes, datastore)).catch(() => {})
  const disk = await start()
  expect([disk.state.size, (await disk.load()).ballot]).toEqual([2, { term: 3, vote: 'a' }])
})

it('ignores the log in the datastore once a later main has run', async () => {
  await start()
  await writeEarlierLog(2)
  expect((await start()).state.size).toBe(0)
})

it('does not bring the pins back after a cleanup', async () => {
  await writeEarlierLog(2)
  await (await start()).clean()
  expect((await start()).state.size).toBe(0)
})
