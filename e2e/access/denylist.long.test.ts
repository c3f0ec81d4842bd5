import { hash } from 'node:crypto'
import { appendFileSync, mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from '@jest/globals'
import { base32 } from 'multiformats/bases/base32'
import { base58btc } from 'multiformats/bases/base58'
import { temporaryDirectory } from '../harness/directory.ts'
import { Peer } from '../harness/peer.ts'
import { childOf } from '../harness/processes.ts'

const ENTRIES = 1_000_000
const BATCH = 10_000

const multihashOf = (text: string): Buffer => Buffer.from(`1220${hash('sha256', text)}`, 'hex')
const cidOf = (n: number): string => base32.encode(Buffer.concat([Buffer.of(1, 0x55), multihashOf(String(n))]))

/** Mostly CIDs and legacy double hashes, because base58 is slow to generate. */
function ruleOf(n: number): string {
  if (n % 10 === 0) return `//${base58btc.baseEncode(multihashOf(base58btc.baseEncode(multihashOf(String(n)))))}\n`
  return n % 2 === 0 ? `//${hash('sha256', `${cidOf(n)}/`)}\n` : `/ipfs/${cidOf(n)}\n`
}

/** Peak resident memory of the peer and of its IPFS node, in MiB. */
function peakMemory({ daemon: { pid } }: Peer): number[] {
  return [pid, childOf(pid)].map(
    (id) => Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${id}/status`, 'utf8'))?.[1]) / 1024
  )
}

it('needs less than 64 MiB for a million rules in the peer and its IPFS node together', async () => {
  using directory = temporaryDirectory()
  await using resources = new AsyncDisposableStack()
  const peer = await Peer.init({ directory: directory.path, env: { XDG_CONFIG_HOME: join(directory.path, 'config') } })
  resources.defer(() => peer.dispose())
  await peer.start()
  const before = peakMemory(peer)
  await peer.stop()

  const lists = join(directory.path, 'config', 'ipfs', 'denylists')
  mkdirSync(lists, { recursive: true })
  for (let n = 0; n < ENTRIES; n += BATCH)
    appendFileSync(join(lists, 'large.deny'), Array.from({ length: BATCH }, (_, i) => ruleOf(n + i)).join(''))
  const began = performance.now()
  await peer.start()
  const seconds = Math.round((performance.now() - began) / 1000)
  const [ofPeer = NaN, ofNode = NaN] = peakMemory(peer).map((after, i) => Math.round(after - before[i]!))
  process.stderr.write(`a million rules: peer +${ofPeer} MiB, IPFS node +${ofNode} MiB, ready after ${seconds} s\n`)

  for (const cid of [1, 2, 10].map((back) => cidOf(ENTRIES - back))) {
    expect((await fetch(`${peer.rest}/content/${cid}`)).status).toBe(410)
    expect((await fetch(`${peer.gateway}/ipfs/${cid}`)).status).toBe(410)
  }
  expect(ofPeer + ofNode).toBeLessThan(64)
})
