/** A follower whose Kubo starts later than it does. */
import { afterAll, afterEach, beforeAll, expect, it } from '@jest/globals'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { Follower } from '../harness/follower.ts'
import { startKubo } from '../harness/ipfs.ts'
import type { Kubo } from '../harness/ipfs.ts'
import { Namespace } from '../harness/namespace.ts'
import { Peer } from '../harness/peer.ts'
import { Publisher, templateOf } from '../harness/publisher.ts'

const KUBO = '/ip4/127.0.0.1/tcp/5001'
const KEPT = 'this follower keeps its embedded IPFS node'

needs('kubo').describe('a follower that starts before Kubo', () => {
  const stack = new AsyncDisposableStack()
  let root: string
  let namespace: Namespace
  let kubo: Kubo
  const urls = { public: '', private: '' }
  let follower: Follower

  beforeAll(async () => {
    root = stack.use(temporaryDirectory()).path
    namespace = stack.use(await Namespace.open())
    kubo = await startKubo(pathOf('kubo'), root, namespace, { 'Addresses.API': KUBO })
    await kubo.stop()
    const organizer = await Peer.init({ directory: join(root, 'organizer'), namespace })
    const publisher = stack.use(await Publisher.start(join(root, 'published'), namespace))
    const template = templateOf(organizer)
    template.ipfs_connector.ipfshttp['node_multiaddress'] = KUBO
    urls.public = publisher.publish('public.json', Object.assign(template, { ipfs_node: undefined }))
    urls.private = publisher.publish('private.json', Object.assign(template, { ipfs_node: { profile: 'private' } }))
  })
  afterEach(async () => {
    await follower.dispose()
    await kubo.kill()
  })
  afterAll(() => stack.disposeAsync())

  function create(name: string, env: Record<string, string> = {}): void {
    follower = new Follower({ directory: join(root, name), namespace, env })
  }

  async function restart(): Promise<void> {
    await follower.program.stop()
    await follower.run()
  }

  async function usesKubo(): Promise<boolean> {
    const config = JSON.parse(readFileSync(join(root, 'ipfs/config'), 'utf8')) as { Identity: { PeerID: string } }
    return (await follower.ctl('id')).stdout.includes(config.Identity.PeerID)
  }

  it('waits for it in a container', async () => {
    create('container', { container: 'oci' })
    const ready = follower.run('--init', urls.public)
    await follower.program.waitFor(/waiting for IPFS/)
    await kubo.start()
    await ready
    expect(await usesKubo()).toBe(true)
  })

  it('neither waits for it nor changes to it if the cluster is private', async () => {
    create('private', { container: 'oci' })
    await follower.run('--init', urls.private)
    await kubo.start()
    await restart()
    await follower.program.waitFor(new RegExp(`${KEPT}, because the content is private`))
    expect(await usesKubo()).toBe(false)
  })

  it('changes to it while the embedded node has no pins', async () => {
    create('empty')
    await follower.run('--init', urls.public)
    await kubo.start()
    await restart()
    expect(await usesKubo()).toBe(true)
  })

  it('keeps an embedded node with pins, and says how to switch', async () => {
    create('pinned')
    await follower.run('--init', urls.public)
    const body = new FormData()
    body.set('file', new Blob(['content']))
    await (await follower.callNode('add', body)).text()
    await kubo.start()
    await restart()
    await follower.program.waitFor(new RegExp(`${KEPT}, because that node has pins.*ipfs_node.enabled to false`))
    expect(await usesKubo()).toBe(false)

    await follower.program.stop()
    const service = join(follower.home, 'service.json')
    const settings = JSON.parse(readFileSync(service, 'utf8')) as { ipfs_node: object }
    writeFileSync(service, JSON.stringify({ ...settings, ipfs_node: { ...settings.ipfs_node, enabled: false } }))
    await follower.run()
    expect(await usesKubo()).toBe(true)
  })

  it('keeps an embedded node that was requested, or that an earlier version has saved', async () => {
    create('requested', { container: 'oci' })
    await follower.run('--embedded-ipfs', '--init', urls.public)
    await kubo.start()
    await restart()
    expect(await usesKubo()).toBe(false)
    rmSync(join(follower.home, 'node-origin'))
    await restart()
    await follower.program.waitFor(new RegExp(KEPT))
    expect(await usesKubo()).toBe(false)
  })
})
