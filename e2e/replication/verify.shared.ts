import { randomBytes } from 'node:crypto'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from '@jest/globals'
import { base32upper } from 'multiformats/bases/base32'
import { CID } from 'multiformats/cid'
import { pathOf } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { startKubo } from '../harness/ipfs.ts'
import type { Kubo } from '../harness/ipfs.ts'
import { Namespace } from '../harness/namespace.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { until } from '../harness/until.ts'

/** A cluster whose first peer has a Kubo with blocks to damage. The second has an embedded node. */
export interface VerifyBed extends AsyncDisposable {
  readonly cluster: TestCluster
  readonly kubo: Kubo
  /** Adds a file of up to four leaves, and waits until it is pinned. @returns its CID */
  add(query?: string, content?: Uint8Array): Promise<string>
  /** Calls the Kubo. */
  call(path: string): Promise<string>
  links(cid: string): Promise<string[]>
  /** Changes the file of a block of the Kubo. @returns a function that returns true if the file is restored */
  damage(cid: string, kind: 'flipped' | 'truncated' | 'missing'): () => boolean
}

export async function openVerifyBed(env: Record<string, string> = {}): Promise<VerifyBed> {
  await using stack = new AsyncDisposableStack()
  const { path } = stack.use(temporaryDirectory())
  const namespace = stack.use(await Namespace.open())
  const kubo = stack.adopt(await startKubo(pathOf('kubo'), path, namespace), (node) => node.stop())
  const cluster = stack.use(new TestCluster({ namespace, env, intervals: 'default' }))
  const first = await cluster.make(OUR_BINS, { ipfsPort: kubo.port })
  await cluster.joinAll([first, await cluster.make(OUR_BINS, { ipfsPort: undefined })])
  const call: VerifyBed['call'] = async (command) => (await fetch(`${kubo.rpc}/${command}`, { method: 'POST' })).text()
  const resources = stack.move()
  return {
    cluster,
    kubo,
    call,
    async add(query = '', content = randomBytes(4000)) {
      const body = new FormData()
      body.append('file', new Blob([new Uint8Array(content)]), 'file')
      const url = `${first.rest}/add?${query}&chunker=size-${Math.max(1000, content.length / 4)}&stream-channels=false`
      const added = (await (await fetch(url, { method: 'POST', body })).json()) as Record<'cid' | 'name', string>[]
      expect(added).toEqual(expect.arrayContaining([expect.anything()]))
      // Shards are listed after the root.
      const { cid } = added.findLast(({ name }) => name === 'file' || name === '')!
      const verify = async (): Promise<string> =>
        (await fetch(`${first.rest}/verify/${cid}`, { method: 'POST' })).text()
      await until(async () => !/not pinned|not allocated|pinset/.test(await verify()))
      return cid
    },
    async links(cid) {
      const lines = (await call(`refs?arg=${cid}`)).trim().split('\n')
      return lines.map((line) => (JSON.parse(line) as { Ref: string }).Ref)
    },
    damage(cid, kind) {
      const key = base32upper.baseEncode(CID.parse(cid).multihash.bytes)
      const file = join(path, 'ipfs/blocks', key.slice(-3, -1), `${key}.data`)
      const data = readFileSync(file)
      if (kind === 'missing') rmSync(file)
      else writeFileSync(file, kind === 'flipped' ? data.with(20, data[20]! ^ 1) : data.subarray(0, 20))
      return () => readFileSync(file).equals(data)
    },
    [Symbol.asyncDispose]: () => resources.disposeAsync()
  }
}
