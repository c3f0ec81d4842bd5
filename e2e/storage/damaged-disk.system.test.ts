import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { randomBytes } from 'node:crypto'
import { closeSync, openSync, readdirSync, readFileSync, writeFileSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { TestCluster } from '../harness/cluster.ts'
import { discardUnpinned } from '../harness/garbage.ts'
import type { Peer } from '../harness/peer.ts'
import { ipfsPins } from '../harness/pins.ts'
import { NO_AUDIT } from '../harness/safeguards.ts'
import { until } from '../harness/until.ts'

describe('a peer with a flipped bit in its embedded IPFS node', () => {
  // The audit would do the work of `recover`.
  const cluster = new TestCluster({ env: { CLUSTER_IPFSHTTP_CONNECTSWARMSDELAY: '10ms', ...NO_AUDIT } })
  const content = randomBytes(3_000_000)
  let hit: Peer
  let other: Peer
  let cid: string

  beforeAll(async () => {
    hit = await cluster.add(undefined, { ipfsPort: undefined })
    other = await cluster.add(undefined, { ipfsPort: undefined })
    await cluster.settled()
    const path = join(hit.directory, 'file')
    writeFileSync(path, content)
    cid = (await hit.ctl('add', '-Q', path)).stdout.trim()
    await until(async () => (await ipfsPins(other.ipfsRpc)).includes(cid))
  })
  afterAll(async () => cluster[Symbol.asyncDispose]())

  it('serves the correct content from another replica', async () => {
    flipBit(hit)
    expect(content.equals(await download(hit))).toBe(true)
  })

  it('reports missing content while no replica is available, and is healthy after recover', async () => {
    expect(await other.stop()).toBe(0)
    flipBit(hit)
    // Reads what is stored.
    await call(hit, 'pin/verify')
    await until(async () => (await statuses(['--local'])).join() === 'unexpectedly_unpinned')
    await cluster.join(other)
    expect((await hit.ctl('recover', '--local', cid)).code).toBe(0)
    await until(async () => (await statuses(['--local'])).join() === 'pinned')
    await discardUnpinned(cluster.peers)
    expect(content.equals(await download(hit))).toBe(true)
    expect(await call(hit, 'pin/verify')).toBe('')
  })

  async function statuses(options: readonly string[] = []): Promise<string[]> {
    const { stdout } = await hit.ctl('--enc', 'json', 'status', ...options, cid)
    const { peer_map } = JSON.parse(stdout) as { peer_map: Record<string, { status: string }> }
    return Object.values(peer_map).map(({ status }) => status)
  }

  /** In the middle of the content, where the node keeps it. */
  function flipBit(peer: Peer): void {
    const wanted = content.subarray(1_500_000, 1_500_032)
    const directory = join(peer.directory, 'peer/ipfs/blocks')
    for (const name of readdirSync(directory)) {
      const file = join(directory, name)
      // The newest copy is the one that counts.
      const bytes = readFileSync(file)
      const position = bytes.lastIndexOf(wanted)
      if (position < 0) continue
      const handle = openSync(file, 'r+')
      writeSync(handle, Buffer.of((bytes[position] ?? 0) ^ 1), 0, 1, position)
      closeSync(handle)
      return
    }
    throw new Error('the content is not there')
  }

  async function download(peer: Peer): Promise<Buffer> {
    return Buffer.from(await (await fetch(`${peer.gateway}/ipfs/${cid}`)).arrayBuffer())
  }

  async function call(peer: Peer, command: string): Promise<string> {
    return (await fetch(`${peer.ipfsRpc}/${command}`, { method: 'POST' })).text()
  }
})
