import { cpSync, globSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { levelDatastore } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'
import { nullLogger, startAll, stopAll } from '@ipfs-cluster/runtime'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { createPeer } from '../../../src/peer/index.ts'
import type { IdentityGrant, Peer, PeerInit } from '../../../src/peer/index.ts'
import { POLICIES, Records, SIZES, WEBHOOKS } from '../../../src/consensus/records/index.ts'

const INCOMPLETE = { code: 'ERR_RECORDS_INCOMPLETE' }

let directory: string
let location: string
let peer: Peer
let errors: string[]

beforeEach(async () => {
  directory = await temporaryDirectory()
  location = join(directory, 'records')
})
afterEach(async () => {
  await peer.stop()
  await removeDirectory(directory)
})

async function start(init: Partial<PeerInit> = {}): Promise<void> {
  errors = []
  const error = (message: string): void => void errors.push(message)
  peer = createPeer({
    peerId: '12D3KooWKewdAMAU3WjYHm8qkAJc5eW6KHbHWNigWraXXtE1UCng',
    cluster: { peername: 'peer0' },
    ipfsHttp: { nodeMultiaddress: '/unix/absent' },
    datastore: { location: join(directory, 'leveldb') },
    recordsLocation: location,
    logger: { forComponent: (name) => ({ ...nullLogger.forComponent(name), error }) },
    ...init
  })
  await peer.start()
}

async function restart(fault?: () => void, init?: Partial<PeerInit>): Promise<void> {
  await peer.stop()
  fault?.()
  await start(init)
}

function logIn(subject: string): Promise<{ user: string; token: string }> {
  const account = { label: subject, maxBytes: 0 }
  const grant: IdentityGrant = { issuer: 'https://id', subject, account, role: 'user', scope: 'full', expiresIn: 3600 }
  return peer.cluster.access.logIn(grant)
}

async function stateOf(check: string): Promise<string | undefined> {
  return (await peer.cluster.members.healthChecks()).find(({ name }) => name === check)?.state
}

const newest = (pattern: string): string => globSync(join(location, pattern)).sort().at(-1)!
const remove = (): void => rmSync(location, { recursive: true })
const damage = (): void =>
  writeFileSync(newest('*.ldb'), readFileSync(newest('*.ldb')).fill(255, 9, 20), { flag: 'r+' })
const save = (name: string): void => cpSync(location, join(directory, name), { recursive: true })

function restore(name: string): void {
  remove()
  cpSync(join(directory, name), location, { recursive: true })
}

it.each<[string, (logSize: number) => void]>([
  ['deleted', remove],
  ['damaged', damage],
  ['an older copy', () => restore('older')],
  [
    'truncated',
    (logSize) => {
      restore('killed')
      truncateSync(newest('*.log'), logSize)
    }
  ]
])('admits nobody if the database is %s, until an administrator accepts the loss', async (_name, fault) => {
  await start()
  const { user, token } = await logIn('mallory')
  const { size } = statSync(newest('*.log'))
  save('older')
  await peer.cluster.access.removeUser(user)
  save('killed')
  await restart(() => fault(size))
  await peer.cluster.access.addUser('later', {})
  await restart()

  await expect(logIn('mallory')).rejects.toMatchObject(INCOMPLETE)
  await expect(peer.cluster.access.authenticate(token)).rejects.toMatchObject(INCOMPLETE)
  await expect(Array.fromAsync(peer.cluster.backup.create())).rejects.toMatchObject({ code: 'ERR_NOT_SYNCED' })
  expect(await stateOf('records')).toBe('critical')
  expect(errors.join()).toContain('has lost records')
  expect(peer.cluster.waitingFor()).toContain('records')

  await peer.cluster.consensus.giveUpUnavailable?.()
  expect(await stateOf('records')).toBe('ok')
  expect(peer.cluster.waitingFor()).not.toContain('records')
  await restart()
  expect(await peer.cluster.access.authenticate((await logIn('alice')).token)).toMatchObject({ role: 'user' })
})

it('accepts tokens again when the lost changes return', async () => {
  await start()
  const { token } = await logIn('alice')
  save('complete')
  await restart(remove)
  await restart(() => restore('complete'))
  expect(await peer.cluster.access.authenticate(token)).toMatchObject({ role: 'user' })
})

it('rejects tokens when the database is damaged while the peer runs', async () => {
  await start()
  const { token } = await logIn('alice')
  await restart(undefined, { crdt: { repairInterval: 100 } })
  damage()
  await until(async () => (await stateOf('records')) === 'critical')
  expect(peer.cluster.waitingFor()).toContain('records')
  await expect(peer.cluster.access.authenticate(token)).rejects.toMatchObject(INCOMPLETE)
})

it('reports no loss if the records share the database of the pinset', async () => {
  await start({ recordsLocation: undefined })
  const { token } = await logIn('alice')
  await restart(undefined, { recordsLocation: undefined })
  expect(errors.join()).not.toContain('lost')
  expect(await peer.cluster.access.authenticate(token)).toMatchObject({ role: 'user' })
})

/** Works on the records of the stopped peer. */
async function offline(work: (records: Records, datastore: Datastore) => Promise<void>): Promise<void> {
  await peer.stop()
  const datastore = levelDatastore({ location })
  const records = new Records({ datastore, logger: nullLogger, history: 3_600_000 })
  await startAll([datastore, records])
  await work(records, datastore).finally(() => stopAll([datastore, records]))
}

it.each([
  [POLICIES.prefix, 'critical'],
  [WEBHOOKS.prefix, 'critical'],
  [SIZES.prefix, 'ok']
])('reports the loss of only %s records as %s', async (prefix, state) => {
  await start()
  await offline((records) => records.change([{ type: 'put', key: `${prefix}A`, value: Uint8Array.of(1) }]))
  await start()
  await restart(remove)
  expect(await stateOf('records')).toBe(state)
})

it.each(['root', 'base/0/r/a/'])('moves a pruned database aside if its history base lacks %s', async (part) => {
  await start()
  const { token } = await logIn('alice')
  await offline(async (records, datastore) => {
    await records.compact()
    await datastore.deleteRange({ prefix: `/ts/crdt/records/${part}` })
    // The dirty flag starts a check of the store.
    await datastore.put('/records/d', new Uint8Array(0))
  })
  await start()
  if (part !== 'root') {
    await until(async () => (await stateOf('records')) === 'critical')
    await expect(peer.cluster.access.authenticate(token)).rejects.toMatchObject(INCOMPLETE)
    await restart()
  }
  expect(await stateOf('records')).toBe('critical')
  await restart()
  expect(globSync(`${location}.damaged-*`)).toHaveLength(1)
})
