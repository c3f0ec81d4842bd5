import { readdir, readFile, utimes, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, it } from '@jest/globals'
import { levelDatastore } from '@ipfs-cluster/datastore'
import { nullLogger, startAll, stopAll } from '@ipfs-cluster/runtime'
import { crdtSetup } from '../../src/peer/consensus-setup.ts'
import { removeDirectory, temporaryDirectory } from '../../../runtime/test/helpers/temp-directory.ts'
import { until } from '../../../runtime/test/helpers/until.ts'
import { PEER, testCid, testPin } from '../pintracker/fakes.ts'

it('rebuilds a datastore with a damaged old table after the start, even without periodic checks', async () => {
  const directory = await temporaryDirectory()
  const location = join(directory, 'leveldb')
  const datastore = levelDatastore({ location, minDeferredSize: 1 })
  await datastore.open()
  await datastore.put('/unrelated', crypto.getRandomValues(new Uint8Array(3000)))
  await datastore.close()
  const table = join(
    location,
    (await readdir(location)).find((name) => name.endsWith('.ldb'))!
  )
  await utimes(table, 1, 1)
  await datastore.verify()
  await writeFile(table, (await readFile(table)).fill(0, 1000, 1020))
  await utimes(table, 1, 1)
  const { store, consensus } = crdtSetup(
    { crdt: { repairInterval: 0 }, clusterName: 'test', files: { datastore, location } },
    {
      peerId: PEER,
      logger: nullLogger,
      datastore,
      members: () => [],
      isMember: () => true,
      hooks: { onPut: () => {}, onDelete: () => {} }
    }
  )
  try {
    await startAll([store!, consensus])
    expect(datastore.hasUnverifiedTables).toBe(true)
    await consensus.logPin(testPin(testCid(1)))
    await until(async () => (await readdir(directory)).some((name) => name.startsWith('leveldb.damaged-')))
    expect(await consensus.state.has(testCid(1))).toBe(true)
    expect(await datastore.verify()).toBeUndefined()
  } finally {
    await stopAll([store!, consensus])
    await removeDirectory(directory)
  }
})
