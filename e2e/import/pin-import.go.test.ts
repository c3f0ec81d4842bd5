import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { startKubo } from '../harness/ipfs.ts'
import type { Kubo } from '../harness/ipfs.ts'
import { Namespace } from '../harness/namespace.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { files, objectsOf, rpc, store } from '../interop/kubo-rpc.shared.ts'
import { importInto, killImport, local, namesIn, serviceOf, storedText } from './pin-import.shared.ts'

const PINS = 10_000
const TIMEOUT = 20 * 60_000

needs('go-release', 'kubo').describe('pin import', () => {
  let stack: AsyncDisposableStack
  let namespace: Namespace
  let kubo: Kubo
  let go: Peer

  /** Starts a cluster of one peer. */
  const start = (bins = OUR_BINS, ipfsPort?: number): Promise<Peer> =>
    stack.use(new TestCluster({ namespace, intervals: 'default' })).add(bins, { ipfsPort })

  beforeEach(async () => {
    stack = new AsyncDisposableStack()
    namespace = stack.use(await Namespace.open())
    kubo = await startKubo(pathOf('kubo'), stack.use(temporaryDirectory()).path, namespace)
    stack.defer(() => kubo.kill())
    go = await start(pathOf('go-release'), kubo.port)
  })
  afterEach(() => stack.disposeAsync())

  it('imports from an erasure-coded cluster into a Go peer, and prunes there', async () => {
    const source = stack.use(new TestCluster({ namespace }))
    for (let i = 0; i < 3; i++) await source.add(OUR_BINS, { ipfsPort: undefined })
    await source.settled()
    const ours = source.at(0)
    const file = Array.from({ length: 400_000 }, (_, i) => i).join()
    const query = 'name=coded&erasure=true&data-shards=2&parity-shards=1'
    await (await fetch(`${ours.rest}/add?${query}`, { method: 'POST', body: files({ file }) })).text()
    expect(await importInto(go, '--from', `cluster=${local(ours.restPort)}`)).toMatchObject({ added: 1, complete: 1 })
    const [coded = ''] = Object.keys(await namesIn(go))

    const a = await store(ours.ipfsRpc, files({ a: 'a' }))
    const b = await store(ours.ipfsRpc, files({ b: 'b' }))
    const path = join(go.directory, 'pins')
    const mirror = async (...lines: string[]): Promise<object> => {
      await writeFile(path, lines.join('\n'))
      return importInto(go, '--from', path, '--gateway', local(ours.gatewayPort), '--prune', '--force')
    }
    const pin = async (): Promise<unknown> => (await fetch(`${go.rest}/allocations/${b}`)).json()
    expect(await mirror(a, `${b} direct bee`)).toMatchObject({ added: 2, complete: 2 })
    expect(await mirror(a)).toMatchObject({ pruned: 1 })
    expect(await pin()).toMatchObject({ name: 'bee', mode: 'direct', expire_at: expect.stringMatching(/^2/) })
    expect(await mirror(a, `${b} direct`)).toMatchObject({ updated: 1 })
    expect(await pin()).toMatchObject({ name: 'bee', expire_at: expect.stringMatching(/^0001/) })
    expect((await storedText(go, [coded, a, b])) === `${file}ab`).toBe(true)
  })

  it(
    `moves ${PINS} named pins from a Kubo, a Go cluster and a pinning service`,
    async () => {
      const names: Record<string, string> = {}
      const contents: string[] = []
      // A new repository pins the empty directory.
      for (const { Cid } of objectsOf<{ Cid: string }>(await rpc(kubo.rpc, 'pin/ls?type=recursive&stream=true')))
        await rpc(kubo.rpc, `pin/rm?arg=${Cid}`)
      for (let first = 0; first < PINS; first += 100) {
        const texts = Array.from({ length: 100 }, (_, i) => `file ${first + i}`)
        const added = await rpc(
          kubo.rpc,
          'add?pin=false&cid-version=1',
          files(Object.fromEntries(texts.map((text) => [text, text])))
        )
        for (const { Hash, Name } of objectsOf<{ Hash: string; Name: string }>(added)) {
          names[Hash] = `batch${first}`
          contents.push(Name)
        }
        await rpc(kubo.rpc, `pin/add?name=batch${first}&arg=${Object.keys(names).slice(first).join('&arg=')}`)
      }
      const all = { listed: PINS, complete: PINS }
      expect(await importInto(go, '--from', `kubo=${local(kubo.port)}`)).toMatchObject({ ...all, added: PINS })

      const first = await start()
      const flags = ['--from', `cluster=${local(go.restPort)}`]
      await killImport(first, flags, async () => Object.keys(await namesIn(first)).length > 0)
      const before = Object.keys(await namesIn(first)).length
      const resumed = await importInto(first, ...flags)
      expect(resumed).toMatchObject({ ...all, updated: 0, retried: 0 })
      expect(resumed['added']).toBeGreaterThan(0)
      expect(resumed['added']).toBeLessThanOrEqual(PINS - before)
      expect(objectsOf(await rpc(first.ipfsRpc, 'bitswap/stat'))).toMatchObject([{ BlocksReceived: PINS }])
      // Within one fetch, Bitswap repeats a want whose response is late, and Kubo can respond to both.
      const [traffic] = objectsOf<{ BlocksSent: number }>(await rpc(kubo.rpc, 'bitswap/stat'))
      expect(traffic?.BlocksSent).toBeLessThan(1.005 * PINS)

      // A pinning service publishes only public addresses, so the nodes must be connected.
      const second = await start()
      const [node] = objectsOf<{ Addresses: string[] }>(await rpc(first.ipfsRpc, 'id'))
      await rpc(second.ipfsRpc, `swarm/connect?arg=${node?.Addresses[0]}`)
      expect(await importInto(second, '--from', serviceOf(go), '--dry-run')).toMatchObject({ added: PINS })
      await Promise.all([go.kill(), kubo.kill()])
      expect(await importInto(second, '--from', serviceOf(first))).toMatchObject({ ...all, added: PINS })

      await first.killWithNode()
      expect(await namesIn(second)).toEqual(names)
      expect(await storedText(second, Object.keys(names))).toBe(contents.join(''))
    },
    TIMEOUT
  )
})
