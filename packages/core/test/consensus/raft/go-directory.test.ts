import { join } from 'node:path'
import { Pin } from '@ipfs-cluster/api'
import type { JsonValue } from '@ipfs-cluster/api'
import { levelDatastore } from '@ipfs-cluster/datastore'
import { unpackArchive } from '@ipfs-cluster/testing/archive'
import { collect } from '@ipfs-cluster/testing/core/tracker/fakes'
import { readVectorText } from '@ipfs-cluster/testing/core/vectors'
import { memoryLogger } from '@ipfs-cluster/testing/memory-logger'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { RaftConsensus } from '../../../src/consensus/raft/raft.ts'

let directory = ''

beforeEach(async () => {
  directory = await temporaryDirectory()
})
afterEach(() => removeDirectory(directory))

const textOf = (pins: JsonValue[]): string[] => pins.map((pin) => JSON.stringify(pin)).sort()

it.each([
  ['was stopped', 'raft-stopped-1peer.tar.gz', 'raft-stopped-1peer-export.ndjson'],
  ['imported an export', 'raft-imported.tar.gz', 'state_export.ndjson']
])('reads the pins of a Go peer that %s', async (_, archive, exported) => {
  await unpackArchive(new URL(`../../fixtures/wire/${archive}`, import.meta.url), directory)
  const { logger } = memoryLogger()
  const datastore = levelDatastore({ location: join(directory, 'leveldb') })
  await datastore.open()
  const hooks = { onPut: () => {}, onDelete: () => {} }
  const raft = new RaftConsensus({ peerId: 'a', datastore, logger, hooks }, { dataFolder: join(directory, 'raft') })
  await raft.open()
  const found = await collect(raft.state.list())
  await datastore.close()
  const lines = (await readVectorText(exported)).trim().split('\n')
  const pins = lines.map((line) => Pin.toJSON(Pin.fromJSON(JSON.parse(line) as JsonValue)))
  expect(textOf(found.map(Pin.toJSON))).toEqual(textOf(pins))
})
