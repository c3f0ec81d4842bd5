import { randomBytes } from 'node:crypto'
import { cannedPeer } from '@ipfs-cluster/testing/ctl/canned-peer'
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { TestCluster } from '../harness/cluster.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { files, objectsOf } from '../interop/kubo-rpc.shared.ts'
import { importInto, killImport, local, namesIn, serviceOf, storedText } from './pin-import.shared.ts'

const stack = new AsyncDisposableStack()
let first: Peer
let second: Peer

beforeAll(async () => {
  const start = (): Promise<Peer> => stack.use(new TestCluster()).add(OUR_BINS, { ipfsPort: undefined })
  ;[first, second] = await Promise.all([start(), start()])
})
afterAll(() => stack.disposeAsync())

it('resumes a killed import, and serves every byte after the loss of the first cluster', async () => {
  const contents = new Map<string, string>()
  const names: Record<string, string> = {}
  async function add(name: string, query = ''): Promise<void> {
    const file = randomBytes(400_000).toString('hex')
    const response = await fetch(`${first.rest}/add?name=${name}&${query}`, { method: 'POST', body: files({ file }) })
    const { cid } = objectsOf<{ cid: string; name: string }>({
      status: response.status,
      text: await response.text()
    }).find((output) => output.name === 'file')!
    contents.set(cid, file)
    names[cid] = name
  }
  for (let i = 0; i < 5; i++) await add(`file${i}`)

  // The third download hangs halfway.
  await using gateway = await cannedPeer(() => ({ url }, response) => {
    const hangs = gateway.requests.length === 3
    void fetch(`${first.gateway}${url}`)
      .then((car) => car.bytes())
      .then((car) => (hangs ? response.write(car.subarray(0, car.length / 2)) : response.end(car)))
  })
  const flags = ['--from', serviceOf(first), '--gateway', local(gateway.port), '--concurrency', '1']
  await killImport(second, flags, async () => gateway.requests.length === 3)
  expect(await importInto(second, ...flags)).toMatchObject({ added: 3, complete: 5 })
  expect(gateway.requests.filter((each, i, all) => all.indexOf(each) < i)).toEqual([gateway.requests[2]])

  await add('sharded', 'shard=true&shard-size=300000&replication=1')
  expect(await importInto(second, '--from', `cluster=${first.rest}`)).toMatchObject({ added: 1, complete: 6 })
  expect(await importInto(first, '--from', `kubo=${second.ipfsRpc}`)).toMatchObject({ added: 0, complete: 6 })

  await first.killWithNode()
  const outage = await second.ctl('pin', 'import', '--from', `cluster=${first.rest}`, '--prune', '--force')
  expect(outage).toMatchObject({ code: 1, stdout: expect.stringContaining(' 0 pruned') })
  expect(await namesIn(second)).toEqual(names)
  expect((await storedText(second, [...contents.keys()])) === [...contents.values()].join('')).toBe(true)
})
