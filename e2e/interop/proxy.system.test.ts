import { until } from '@ipfs-cluster/testing/until'
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { create } from 'kubo-rpc-client'
import type { KuboRPCClient } from 'kubo-rpc-client'
import { CID } from 'multiformats/cid'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { startKubo } from '../harness/ipfs.ts'
import { Namespace } from '../harness/namespace.ts'
import type { Peer } from '../harness/peer.ts'
import { runProgram } from '../harness/process.ts'
import { hasPin, hasStatus, proxyPort } from '../api/proxy.shared.ts'

needs('kubo').describe('the proxy in front of Kubo', () => {
  const kuboBin = pathOf('kubo')
  const directory = temporaryDirectory()
  let namespace: Namespace
  let cluster: TestCluster
  let peer: Peer
  let stopKubo = async (): Promise<void> => {}
  let rpc: string
  let url: string
  let client: KuboRPCClient

  beforeAll(async () => {
    namespace = await Namespace.open()
    const kubo = await startKubo(kuboBin, directory.path, namespace)
    stopKubo = () => kubo.stop()
    rpc = kubo.rpc
    cluster = new TestCluster({ namespace })
    peer = await cluster.add(undefined, { ipfsPort: kubo.port })
    url = `http://127.0.0.1:${await namespace.reach(proxyPort(peer))}`
    client = create({ url })
  })
  afterAll(async () => {
    await cluster[Symbol.asyncDispose]()
    await stopKubo()
    await namespace[Symbol.asyncDispose]()
    directory[Symbol.dispose]()
  })

  it('serves a Kubo RPC client', async () => {
    const { cid } = await client.add({ path: 'a', content: randomBytes(600_000) }, { cidVersion: 1 })
    expect((await Array.fromAsync(client.cat(cid))).reduce((sum, chunk) => sum + chunk.length, 0)).toBe(600_000)
    await hasStatus(peer, String(cid), ['pinned'])
    expect((await Array.fromAsync(client.pin.ls({ paths: cid }))).map(({ type }) => type)).toEqual(['recursive'])
    const block = await client.block.put(new TextEncoder().encode('block'), { pin: true })
    expect(await hasPin(peer, String(CID.parse(String(block))))).toBe(true)
    const object = await client.dag.put({ hello: 'you' }, { pin: true })
    expect((await client.dag.get(object)).value).toEqual({ hello: 'you' })
    const second = await client.add('second', { pin: false })
    await client.pin.update(cid, second.cid)
    await until('the old pin is removed', async () => !(await hasPin(peer, String(cid))))
    expect(await hasPin(peer, String(second.cid))).toBe(true)
    await client.pin.rm(second.cid)
    const { numObjects, repoSize, version } = await client.repo.stat()
    expect(numObjects > 0n && repoSize > 0n && version.startsWith('fs-repo@')).toBe(true)
    expect((await client.version()).version).not.toBe('')
    expect((await client.id()).agentVersion).toContain('kubo')
  })

  it('serves the Kubo CLI', async () => {
    const ipfs = async (...args: string[]): Promise<string> => {
      const api = `/ip4/127.0.0.1/tcp/${proxyPort(peer)}`
      const env = { HOME: directory.path, IPFS_PATH: join(directory.path, 'client') }
      const run = await runProgram(kuboBin, ['--api', api, ...args], { env, prefix: namespace.prefix })
      if (run.code !== 0) throw new Error(`ipfs ${args.join(' ')}: ${run.stderr}`)
      return run.stdout
    }
    const path = join(directory.path, 'file')
    writeFileSync(path, 'by the command line')
    const cid = (await ipfs('add', '--quieter', path)).trim()
    expect(await hasPin(peer, cid)).toBe(true)
    expect(await ipfs('cat', cid)).toBe('by the command line')
    expect(await ipfs('pin', 'ls', '--type', 'recursive')).toContain(cid)
    expect(await ipfs('pin', 'rm', cid)).toContain(`unpinned ${cid}`)
    expect(await ipfs('pin', 'add', '--name', 'n', cid)).toContain(`pinned ${cid} recursively`)
    expect(await ipfs('repo', 'stat')).toMatch(/NumObjects: [1-9]/)
    await expect(ipfs('pin', 'ls', 'bafkqaaa')).rejects.toThrow('is not pinned')
  })

  it.each([
    ['no headers', {}],
    ['a foreign origin', { Origin: 'http://example.org' }],
    ['a foreign referer', { Referer: 'http://example.org/page' }],
    ['a browser without a page', { 'User-Agent': 'Mozilla/5.0 (X11)' }]
  ])('handles %s like the node, including GET requests', async (_what, headers) => {
    const ask = async (base: string, method: string): Promise<number> =>
      (await fetch(`${base}/pin/ls`, { method, headers })).status
    const verdict = await ask(rpc, 'POST')
    for (const method of ['POST', 'GET']) expect(await ask(`${url}/api/v0`, method)).toBe(verdict)
  })
})
