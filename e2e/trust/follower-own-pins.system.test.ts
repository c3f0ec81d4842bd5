/** A follower shares Kubo with its user, and removes only the pins that it has created. */
import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { randomBytes } from 'node:crypto'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { Follower } from '../harness/follower.ts'
import { startKubo } from '../harness/ipfs.ts'
import type { Kubo } from '../harness/ipfs.ts'
import { Namespace } from '../harness/namespace.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { pin, unpin } from '../harness/pins.ts'
import { call } from '../harness/public-network.ts'
import { Publisher, templateOf } from '../harness/publisher.ts'
import { NO_TRASH } from '../harness/safeguards.ts'
import { until } from '../harness/until.ts'

const BUDGET = ['--storage', '1GB']

needs('kubo', 'namespaces').describe('a follower that shares Kubo', () => {
  let stack: AsyncDisposableStack
  let kubo: Kubo
  let organizer: Peer
  let follower: Follower
  let url: string

  beforeEach(async () => {
    stack = new AsyncDisposableStack()
    const { path } = stack.use(temporaryDirectory())
    const namespace = stack.use(await Namespace.open())
    const publisher = stack.use(await Publisher.start(join(path, 'published'), namespace))
    kubo = stack.adopt(await startKubo(pathOf('kubo'), path, namespace), (each) => each.kill())
    organizer = await stack.use(new TestCluster({ namespace, env: NO_TRASH })).add(OUR_BINS)
    url = publisher.publish('service.json', templateOf(organizer))
    const options = { directory: join(path, 'follower'), ipfsPort: kubo.port, namespace }
    follower = stack.adopt(new Follower(options), (each) => each.dispose())
  })
  afterEach(() => stack.disposeAsync())

  /** Stores a file in Kubo, and pins it if there are options for `pin/add`. */
  async function store(pinOptions?: string): Promise<string> {
    const body = new FormData()
    body.set('file', new Blob([randomBytes(100)]))
    const response = await fetch(`${kubo.rpc}/add?pin=false`, { method: 'POST', body })
    const { Hash: cid } = (await response.json()) as { Hash: string }
    if (pinOptions !== undefined) await call(kubo.rpc, `pin/add?arg=${cid}&${pinOptions}`)
    return cid
  }

  /** The type and the name of each pin in Kubo. */
  async function held(cids: readonly string[]): Promise<(string | undefined)[]> {
    const response = await fetch(`${kubo.rpc}/pin/ls?names=true`, { method: 'POST' })
    const { Keys = {} } = (await response.json()) as { Keys?: Record<string, { Type: string; Name?: string }> }
    return cids.map((cid) => Keys[cid] && `${Keys[cid].Type} ${Keys[cid].Name ?? ''}`.trim())
  }

  async function pinAll(cids: readonly string[]): Promise<void> {
    for (const cid of cids) await pin(organizer, cid)
    await until(async () => (await follower.pinned()).filter((cid) => cids.includes(cid)).length === cids.length)
  }

  /** Removes pins from the cluster, and waits until the follower has also removed a later pin of its own. */
  async function unpinAll(cids: readonly string[]): Promise<void> {
    const last = await store()
    await pinAll([last])
    for (const cid of [...cids, last]) await unpin(organizer, cid)
    await until(async () => (await held([last]))[0] === undefined && (await follower.command('list')).stdout === '')
  }

  it.each([
    { flags: [], direct: 'recursive root' },
    { flags: BUDGET, direct: 'direct root' }
  ])('keeps the pins that Kubo had before it, with $flags', async ({ flags, direct }) => {
    const cids = [await store('name=mine'), await store(''), await store('name=root&recursive=false'), await store()]
    await follower.run('--init', url, ...flags)
    await pinAll(cids)
    await follower.stop('SIGKILL')
    await follower.run()
    for (let round = 0; round < 2; round++) {
      await pinAll(cids)
      await unpinAll(cids)
      expect(await held(cids)).toEqual(['recursive mine', 'recursive', direct, undefined])
    }
  })

  it.each([
    { flags: [], inherited: undefined },
    { flags: BUDGET, inherited: 'recursive' }
  ])('removes the unnamed pins of a Go follower only without a budget, with $flags', async ({ flags, inherited }) => {
    const named = await store('name=mine')
    const unnamed = await store('')
    const later = await store('')
    await follower.run('--init', url)
    await pinAll([named, unnamed])
    await follower.stop()
    // A follower of the Go release has neither file.
    for (const name of ['cluster.json', 'template.json']) rmSync(join(follower.home, name))
    await follower.run(...flags)
    await pinAll([later])
    await follower.stop('SIGKILL')
    await follower.run()
    await unpinAll([named, unnamed, later])
    expect(await held([named, unnamed, later])).toEqual(['recursive mine', inherited, 'recursive'])

    await call(kubo.rpc, `pin/add?arg=${unnamed}`)
    await pinAll([unnamed])
    await unpinAll([unnamed])
    expect(await held([unnamed])).toEqual(['recursive'])
  })
})
