import { mkdir, open, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { FakeIpfsNode } from '@ipfs-cluster/testing/core/peer/fakes'
import { testCid } from '@ipfs-cluster/testing/core/tracker/fakes'
import { memoryLogger } from '@ipfs-cluster/testing/memory-logger'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { defaultPinOptions } from '@ipfs-cluster/api'
import { createIdentity, defaultServiceConfig } from '@ipfs-cluster/config'
import type { Peer } from '../../packages/core/src/peer/index.ts'
import { createPeer, peerInitFromConfig } from '../../packages/core/src/peer/index.ts'

const SECRET = new Uint8Array(32).fill(7)

/** A peer that can be restarted in its directory. */
class TestPeer {
  readonly directory: string
  readonly #identity: Awaited<ReturnType<typeof createIdentity>>
  lines: string[] = []
  peer!: Peer

  constructor(directory: string, identity: Awaited<ReturnType<typeof createIdentity>>) {
    this.directory = directory
    this.#identity = identity
  }

  get store(): string {
    return join(this.directory, 'leveldb')
  }

  async start(bootstrap: string[] = [], repairInterval = 3_600_000): Promise<void> {
    await mkdir(this.directory, { recursive: true })
    const config = defaultServiceConfig({ consensus: 'crdt', datastore: 'leveldb' })
    config.cluster.listenMultiaddress = ['/ip4/127.0.0.1/tcp/0']
    config.cluster.mdnsInterval = 0
    config.cluster.secret = SECRET
    Object.assign(config.consensus.crdt ?? {}, { repairInterval })
    const init = peerInitFromConfig(config, {
      identity: this.#identity,
      location: this.store,
      directory: this.directory,
      bootstrap
    })
    const { logger, lines } = memoryLogger()
    this.lines = lines
    const ipfs = new FakeIpfsNode()
    ipfs.up()
    this.peer = createPeer({ ...init, logger, overrides: { ipfs: () => ipfs } })
    await this.peer.start()
  }

  async pin(from: number, to: number): Promise<void> {
    for (let n = from; n < to; n++) await this.peer.cluster.pin(testCid(n), defaultPinOptions())
  }

  async hasPins(count: number): Promise<void> {
    await until(`it has ${count} pins`, async () => (await this.peer.cluster.state.count()) === count)
  }
}

let directory: string
let healthy: TestPeer
let damaged: TestPeer
let address: string

beforeEach(async () => {
  directory = await temporaryDirectory()
  healthy = new TestPeer(join(directory, 'healthy'), await createIdentity())
  damaged = new TestPeer(join(directory, 'damaged'), await createIdentity())
  await healthy.start()
  await healthy.pin(0, 30)
  const { addresses } = await healthy.peer.cluster.local.id()
  address = addresses?.[0] ?? ''
})
afterEach(async () => {
  await Promise.allSettled([healthy.peer.stop(), damaged.peer.stop()])
  await removeDirectory(directory)
})

const filesOf = async (peer: TestPeer, ending: RegExp): Promise<string[]> =>
  (await readdir(peer.store)).filter((name) => ending.test(name)).map((name) => join(peer.store, name))

async function contentsOf(directory: string): Promise<Map<string, string>> {
  const names = (await readdir(directory)).filter((name) => /\.(ldb|log)$|^MANIFEST|^CURRENT/.test(name)).sort()
  return new Map(
    await Promise.all(names.map(async (name) => [name, await readFile(join(directory, name), 'hex')] as const))
  )
}

/** Overwrites the middle of a file. */
async function corrupt(path: string): Promise<void> {
  await using file = await open(path, 'r+')
  const { size } = await file.stat()
  await file.write(Buffer.alloc(Math.ceil(size / 2), 0xa5), 0, undefined, Math.floor(size / 4))
}

describe('a peer whose datastore is damaged', () => {
  beforeEach(async () => {
    await damaged.start([address])
    await damaged.hasPins(30)
    await damaged.peer.stop()
  })

  it.each([
    ['the manifest is corrupt', /^MANIFEST/],
    ['CURRENT is corrupt', /^CURRENT/]
  ])('restores all pins if %s', async (_, files) => {
    for (const path of await filesOf(damaged, files)) await corrupt(path)
    await damaged.start([address])
    await damaged.hasPins(30)
    expect(damaged.lines.filter((line) => line.includes('THE DATASTORE IS DAMAGED'))).toHaveLength(1)
    const siblings = await readdir(damaged.directory)
    expect(siblings.filter((name) => name.startsWith('leveldb.damaged-'))).toHaveLength(1)
  })

  it('restores all pins if CURRENT is missing, and keeps the other files', async () => {
    for (const path of await filesOf(damaged, /^CURRENT/)) await rm(path)
    await damaged.start([address])
    await damaged.hasPins(30)
    const [aside = ''] = (await readdir(damaged.directory)).filter((name) => name.startsWith('leveldb.damaged-'))
    expect(await readdir(join(damaged.directory, aside))).not.toEqual([])
  })

  it('restores all pins if tables are missing', async () => {
    // A restart converts the log to a table.
    await damaged.start([address])
    await damaged.peer.stop()
    const tables = await filesOf(damaged, /\.ldb$/)
    expect(tables.length).toBeGreaterThan(0)
    for (const path of tables) await rm(path)
    await damaged.start([address])
    await damaged.hasPins(30)
  })

  it('keeps readable pins that no other peer has', async () => {
    await healthy.peer.stop()
    await damaged.start([address])
    await damaged.pin(30, 40)
    await damaged.peer.stop()
    for (const path of await filesOf(damaged, /^MANIFEST/)) await corrupt(path)
    await damaged.start([address])
    await damaged.hasPins(40)
    expect(damaged.lines.some((line) => line.includes('intact changes from the damaged datastore'))).toBe(true)
    await damaged.pin(40, 41)
    await damaged.hasPins(41)
  })

  it('starts with all intact pins if no other peer is known, and keeps the damaged directory unchanged', async () => {
    await rm(join(damaged.directory, 'peerstore'), { force: true })
    for (const path of await filesOf(damaged, /^MANIFEST/)) await corrupt(path)
    const before = await contentsOf(damaged.store)
    await damaged.start()
    expect(await damaged.peer.cluster.state.count()).toBe(30)
    const [aside = ''] = (await readdir(damaged.directory)).filter((name) => name.startsWith('leveldb.damaged-'))
    expect(await contentsOf(join(damaged.directory, aside))).toEqual(before)
  })

  it('logs how many pins are lost if no other peer has them', async () => {
    await rm(join(damaged.directory, 'peerstore'), { force: true })
    for (const path of await filesOf(damaged, /\.(ldb|log)$/)) await rm(path)
    await damaged.start()
    expect(await damaged.peer.cluster.state.count()).toBe(0)
    expect(damaged.lines.some((line) => line.includes('0 of 30 pins are left'))).toBe(true)
  })

  it('is critical after a loss, also after a restart, until the loss is accepted', async () => {
    const lossState = async (): Promise<string | undefined> =>
      (await damaged.peer.cluster.members.healthChecks()).find(({ name }) => name === 'loss')?.state
    await rm(join(damaged.directory, 'peerstore'), { force: true })
    for (const path of await filesOf(damaged, /\.(ldb|log)$/)) await rm(path)
    await damaged.start()
    expect(await lossState()).toBe('critical')
    await damaged.pin(40, 41)
    await damaged.peer.stop()
    await damaged.start()
    expect(await lossState()).toBe('critical')
    await damaged.peer.cluster.consensus.giveUpUnavailable?.()
    expect(await lossState()).toBe('ok')
  })

  it('resumes an interrupted replacement', async () => {
    await rename(damaged.store, `${damaged.store}.new`)
    await damaged.start()
    expect(await damaged.peer.cluster.state.count()).toBe(30)
  })

  it('replaces the datastore at the next start if damage was detected before', async () => {
    await writeFile(`${damaged.store}.damaged`, 'a table is corrupt')
    await damaged.start([address])
    await damaged.hasPins(30)
    expect((await readdir(damaged.directory)).filter((name) => name === 'leveldb.damaged')).toEqual([])
    expect(damaged.lines.some((line) => line.includes('a table is corrupt'))).toBe(true)
  })

  it('replaces the datastore while running if a check detects damage, and continues to pin', async () => {
    await damaged.start([address], 500)
    await damaged.pin(30, 40)
    const hasReplaced = (): boolean => damaged.lines.some((line) => line.includes('rebuilt the datastore'))
    for (const path of await filesOf(damaged, /\.(ldb|log)$/)) await corrupt(path)
    // The datastore is not readable while it is replaced.
    const count = (): Promise<number> => damaged.peer.cluster.state.count().catch(() => 0)
    await until('the datastore is replaced', async () => hasReplaced() && (await count()) === 40)
    await damaged.pin(40, 41)
    await damaged.hasPins(41)
    await healthy.hasPins(41)
  })
})
