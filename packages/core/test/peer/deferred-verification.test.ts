import { readdir, readFile, utimes, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { FakeIpfsNode } from '@ipfs-cluster/testing/core/peer/fakes'
import { PEER, testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { until } from '@ipfs-cluster/testing/until'
import { expect, it, jest } from '@jest/globals'
import { createIdentity, defaultServiceConfig } from '@ipfs-cluster/config'
import { levelDatastore } from '@ipfs-cluster/datastore'
import type { FileDatastore } from '@ipfs-cluster/datastore'
import { nullLogger, startAll, stopAll } from '@ipfs-cluster/runtime'
import { crdtSetup } from '../../src/peer/consensus-setup.ts'
import { createPeer, peerInitFromConfig } from '../../src/peer/index.ts'

/** A closed datastore with a table that was damaged after its last verification. */
async function damagedDatastore(location: string): Promise<FileDatastore> {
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
  return datastore
}

it('rebuilds a datastore with a damaged old table after the start, even without periodic checks', async () => {
  const directory = await temporaryDirectory()
  const location = join(directory, 'leveldb')
  const datastore = await damagedDatastore(location)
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

it('is not healthy until the old tables are verified and the damage is repaired', async () => {
  await using cleanup = new AsyncDisposableStack()
  const directory = cleanup.adopt(await temporaryDirectory(), removeDirectory)
  const location = join(directory, 'leveldb')
  const prototype = Object.getPrototypeOf(await damagedDatastore(location)) as FileDatastore
  const config = defaultServiceConfig({ consensus: 'crdt', datastore: 'leveldb' })
  const init = peerInitFromConfig(config, { identity: await createIdentity(), location, directory })
  const ipfs = new FakeIpfsNode()
  ipfs.up()
  const peer = createPeer({
    ...init,
    connections: undefined,
    datastore: { location, minDeferredSize: 1 },
    overrides: { ipfs: () => ipfs }
  })
  cleanup.defer(() => peer.stop())
  /** Delays the calls of a method on this datastore until the returned function is called. */
  const pause = (method: 'verify' | 'replaceFiles'): (() => void) => {
    const { promise, resolve } = Promise.withResolvers<void>()
    const original = prototype[method]
    const spy = jest.spyOn(prototype, method).mockImplementation(async function (this: object, ...args: unknown[]) {
      if (Reflect.get(this, 'location') === location) await promise
      return Reflect.apply(original, this, args) as undefined
    })
    cleanup.defer(() => spy.mockRestore())
    cleanup.defer(resolve)
    return resolve
  }
  const states = async (): Promise<string> => {
    const checks = await peer.cluster.members.healthChecks()
    return ['checksums', 'datastore'].map((wanted) => checks.find(({ name }) => name === wanted)?.state).join()
  }
  const verify = pause('verify')
  const rebuild = pause('replaceFiles')
  await peer.start()
  await peer.cluster.ready()
  expect(await states()).toBe('unknown,ok')
  verify()
  await until(async () => (await states()) === 'ok,critical')
  rebuild()
  await until(async () => (await states()) === 'ok,ok')
})
