import { cp, mkdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { defaultServiceConfig, peerDirectory } from '@ipfs-cluster/config'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { chooseConsensus, StoreGuard } from '../src/datastore/store-guard.ts'

const NO_LOSS = { datastore: false, raft: false }

let path: string

const open = (consensus: 'crdt' | 'raft' = 'crdt'): Promise<StoreGuard> =>
  StoreGuard.open({ config: defaultServiceConfig({ consensus, datastore: 'leveldb' }), directory: peerDirectory(path) })
const renew = async (): Promise<void> => (await open()).renew()
const checkAlone = async (): Promise<unknown> => (await open()).check(false)
const copy = (from: string, to: string): Promise<void> => cp(join(path, from), join(path, to), { recursive: true })

beforeEach(async () => {
  path = await temporaryDirectory()
  await mkdir(join(path, 'leveldb'))
  await writeFile(join(path, 'leveldb/000001.log'), '')
  await renew()
})
afterEach(() => removeDirectory(path))

it('detects a copy from an earlier generation of the same run', async () => {
  await copy('leveldb', 'copy')
  await renew()
  await copy('copy', 'leveldb')
  await expect(checkAlone()).rejects.toThrow('is older than')
  expect(await (await open()).check(true)).toEqual({ datastore: true, raft: false })
})

it('accepts a crash between the stamp of a store and its copy', async () => {
  await copy('stores.json', 'before')
  await renew()
  await copy('before', 'stores.json')
  expect(await checkAlone()).toEqual(NO_LOSS)
})

it.each(['leveldb/STAMP', 'stores.json'])('takes a damaged or missing %s for no evidence', async (name) => {
  await writeFile(join(path, name), '{"pins')
  expect(await checkAlone()).toEqual(NO_LOSS)
  await rm(join(path, name))
  expect(await checkAlone()).toEqual(NO_LOSS)
})

it('still expects a store that vanished while the peer was running, until the loss is accepted', async () => {
  const guard = await open()
  await rm(join(path, 'leveldb'), { recursive: true })
  await guard.renew()
  await expect(checkAlone()).rejects.toThrow('state cleanup')
  await guard.forgetPinset()
  expect(await checkAlone()).toEqual(NO_LOSS)
})

it('refuses a configuration that would hide the pinset behind the other consensus', async () => {
  await expect((await open('raft')).check(false)).rejects.toThrow('is stored for CRDT')
})

async function switchToRaft(): Promise<void> {
  await chooseConsensus(peerDirectory(path), 'raft')
  await mkdir(join(path, 'raft/snapshots'), { recursive: true })
  await (await open('raft')).renew()
}

it('accepts a consensus that the operator has chosen, and warns until the peer has started', async () => {
  expect(await chooseConsensus(peerDirectory(path), 'crdt')).toBeUndefined()
  expect(await chooseConsensus(peerDirectory(path), 'raft')).toContain('state export --consensus crdt')
  const guard = await open('raft')
  expect(await guard.check(false)).toEqual(NO_LOSS)
  expect(guard.switchWarning).toContain('state export --consensus crdt')
  await guard.renew()
  expect((await open('raft')).switchWarning).toBeUndefined()
})

it('requires another choice to switch back', async () => {
  await switchToRaft()
  await expect(checkAlone()).rejects.toThrow('is stored for Raft')
  await chooseConsensus(peerDirectory(path), 'crdt')
  expect(await checkAlone()).toEqual(NO_LOSS)
})

it('still detects the loss of a store that was unused in between', async () => {
  await switchToRaft()
  await chooseConsensus(peerDirectory(path), 'crdt')
  await renew()
  await rm(join(path, 'raft'), { recursive: true })
  await chooseConsensus(peerDirectory(path), 'raft')
  await expect((await open('raft')).check(false)).rejects.toThrow('is missing or empty')
})
