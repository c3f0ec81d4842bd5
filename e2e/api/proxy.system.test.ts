import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { create } from 'kubo-rpc-client'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import type { Peer } from '../harness/peer.ts'
import { NO_AUDIT } from '../harness/safeguards.ts'
import { until } from '../harness/until.ts'
import { hasPin, hasStatus, proxyPort } from './proxy.shared.ts'

/** Neighbours at once, so that the nodes of a cluster give one another what only one of them has. */
const CLOSE = { CLUSTER_PEERWATCHINTERVAL: '100ms', CLUSTER_IPFSHTTP_CONNECTSWARMSDELAY: '10ms' }

describe('a cluster whose IPFS node is the proxy of another cluster', () => {
  const lower = new TestCluster({ env: CLOSE })
  // A pin that the inner cluster loses must stay lost until the test recovers it.
  const upper = new TestCluster({ env: NO_AUDIT })
  const directory = temporaryDirectory()
  let top: Peer

  beforeAll(async () => {
    for (let i = 0; i < 2; i++) await lower.join(await lower.make(undefined, { ipfsPort: undefined }))
    top = await upper.add(undefined, { ipfsPort: proxyPort(at(0)) })
  })
  afterAll(async () => {
    await upper[Symbol.asyncDispose]()
    await lower[Symbol.asyncDispose]()
    directory[Symbol.dispose]()
  })

  it('replicates an add to every peer of the inner cluster', async () => {
    const content = randomBytes(3_000_000)
    const cid = await addFile('first', content)
    await hasStatus(top, cid, ['pinned'])
    await hasStatus(at(0), cid, ['pinned', 'pinned'])
    await at(0).kill()
    const copy = Buffer.from(await (await fetch(`${at(1).gateway}/ipfs/${cid}`)).arrayBuffer())
    expect(copy.equals(content)).toBe(true)
    await lower.join(at(0))
  })

  it('unpins in both clusters, even if the inner cluster has lost the pin', async () => {
    const cid = await addFile('second', randomBytes(1000))
    const lost = await addFile('lost', randomBytes(1000))
    await hasStatus(top, lost, ['pinned'])
    expect((await at(1).ctl('pin', 'rm', lost)).code).toBe(0)
    await until(async () => !(await hasPin(at(0), lost)))
    for (const each of [cid, lost]) expect((await top.ctl('pin', 'rm', each)).code).toBe(0)
    await until(async () => !(await hasPin(at(0), cid)))
    for (const each of [cid, lost]) await hasStatus(top, each, ['unpinned'])
  })

  it('restores pins that the inner cluster has lost', async () => {
    const cid = await addFile('third', randomBytes(1000))
    await hasStatus(top, cid, ['pinned'])
    expect((await at(1).ctl('pin', 'rm', cid)).code).toBe(0)
    await until(async () => !(await hasPin(at(0), cid)))
    expect((await top.ctl('recover', cid)).code).toBe(0)
    await hasStatus(at(0), cid, ['pinned', 'pinned'])
  })

  it('serves a Kubo client through both proxies', async () => {
    const client = create({ url: `http://127.0.0.1:${proxyPort(top)}` })
    const { cid } = await client.add('through two proxies')
    expect(await textOf(client.cat(cid))).toBe('through two proxies')
    expect(await hasPin(top, String(cid))).toBe(true)
    await hasStatus(at(0), String(cid), ['pinned', 'pinned'])
    const { repoSize, numObjects } = await client.repo.stat()
    expect(repoSize > 0n && numObjects > 0n).toBe(true)
    await client.pin.rm(cid)
    await until(async () => !(await hasPin(at(0), String(cid))))
  })

  it('waits while the inner cluster is down', async () => {
    await at(0).kill()
    const answer = await fetch(`http://127.0.0.1:${proxyPort(top)}/api/v0/id`, { method: 'POST' })
    expect(answer.status).toBe(502)
    const cid = 'bafkqabtimvwgy3yk'
    expect((await fetch(`${top.rest}/pins/${cid}`, { method: 'POST' })).status).toBe(200)
    await lower.join(at(0))
    await hasStatus(top, cid, ['pinned'])
    await hasStatus(at(1), cid, ['pinned', 'pinned'])
  })

  function at(index: number): Peer {
    const peer = lower.peers[index]
    if (peer === undefined) throw new Error(`peer ${index} was not made`)
    return peer
  }

  async function addFile(name: string, content: Uint8Array): Promise<string> {
    const path = join(directory.path, name)
    writeFileSync(path, content)
    const { code, stdout, stderr } = await top.ctl('add', '--quieter', path)
    if (code !== 0) throw new Error(stderr)
    return stdout.trim()
  }
})

async function textOf(chunks: AsyncIterable<Uint8Array>): Promise<string> {
  return Buffer.concat(await Array.fromAsync(chunks)).toString()
}
