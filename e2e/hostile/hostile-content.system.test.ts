import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { BOMBS, OVERSIZED } from '@ipfs-cluster/testing/ipfs-node/hostile-dags'
import type { HostileDag } from '@ipfs-cluster/testing/ipfs-node/hostile-dags'
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { CID } from 'multiformats/cid'
import { needs } from '../../scripts/jest/needs.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { Peer } from '../harness/peer.ts'
import { childOf } from '../harness/processes.ts'
import { call } from '../harness/public-network.ts'

/** Seconds of CPU time. The decoding of a block cannot be interrupted, and the worst one takes a second on a slow machine. */
const MAX_DELAY = 1.5

/** Seconds of CPU time of a process, which unlike elapsed time does not depend on the load of the machine. */
function cpuTime(pid: number): number {
  const [, fields = ''] = readFileSync(`/proc/${pid}/task/${pid}/stat`, 'utf8').split(') ')
  return fields
    .split(' ')
    .slice(11, 13)
    .reduce((sum, ticks) => sum + Number(ticks) / 100, 0)
}

/** Probes a process until it has used a second of CPU time, or the work has ended. @returns the longest delay in seconds */
async function longestDelay(pid: number, probe: () => Promise<unknown>, work: Promise<unknown>): Promise<number> {
  let hasEnded = false
  void work.then(() => (hasEnded = true))
  let longest = 0
  for (const start = cpuTime(pid); !hasEnded && cpuTime(pid) - start < 1; await sleep(10)) {
    const before = cpuTime(pid)
    await probe()
    longest = Math.max(longest, cpuTime(pid) - before)
  }
  return longest
}

/** Sends requests concurrently, and reads the responses until the signal aborts. */
async function readAll(urls: readonly string[], init: RequestInit): Promise<void> {
  await Promise.allSettled(urls.map(async (url) => (await fetch(url, init)).body?.pipeTo(new WritableStream())))
}

needs('linux').describe('hostile content', () => {
  const directory = temporaryDirectory()
  let peer: Peer

  beforeAll(async () => {
    peer = await Peer.init({ directory: directory.path })
    await peer.start()
  })

  afterAll(async () => {
    await peer.killWithNode()
    directory[Symbol.dispose]()
  })

  /** @returns the root */
  async function store(build: HostileDag): Promise<string> {
    let root = ''
    for (const { cid, bytes, codec } of build()) {
      const body = new FormData()
      body.append('file', new Blob([Buffer.from(bytes)]))
      const { Key } = JSON.parse(String(await call(peer.ipfsRpc, `block/put?cid-codec=${codec}`, body))) as {
        Key: string
      }
      expect(CID.parse(Key).bytes).toEqual(cid.bytes)
      root = Key
    }
    return root
  }

  it.each(Object.entries(OVERSIZED))('with %s is rejected', async (_what, build) => {
    const root = await store(build)
    for (const command of ['pin/add', 'dag/stat', 'dag/get']) {
      const response = await fetch(`${peer.ipfsRpc}/${command}?arg=${root}`, { method: 'POST' })
      expect([response.status, await response.text()]).toEqual([500, expect.stringContaining('digest too large')])
    }
    expect((await fetch(`${peer.rest}/content/${root}`)).status).toBe(400)
  })

  it.each(Object.entries(BOMBS))('with %s delays other requests by one decoding at most', async (_what, build) => {
    const root = await store(build)
    const commands = ['get?', 'ls?', 'refs?recursive=true&', 'dag/export?', 'dag/get?', 'files/stat?', 'pin/add?']
    const targets = [
      {
        pid: peer.daemon.pid,
        probe: () => fetch(`${peer.rest}/health`),
        urls: ['', '?format=tar', '/a/a/a'].map((rest) => `${peer.rest}/content/${root}${rest}`),
        method: 'GET'
      },
      {
        pid: childOf(peer.daemon.pid),
        probe: () => call(peer.ipfsRpc, 'id'),
        urls: commands.map((command) => `${peer.ipfsRpc}/${command}arg=/ipfs/${root}`),
        method: 'POST'
      }
    ]
    for (const { pid, probe, urls, method } of targets) {
      const stop = new AbortController()
      const work = readAll(urls, { method, signal: stop.signal })
      const delay = await longestDelay(pid, probe, work)
      stop.abort()
      await work
      expect(delay).toBeLessThan(MAX_DELAY)
    }
  })
})
