import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import type { Kubo } from '../harness/ipfs.ts'
import { startKubo } from '../harness/ipfs.ts'
import { Namespace } from '../harness/namespace.ts'
import { Peer } from '../harness/peer.ts'

/** Milliseconds; a pin takes about one second. */
const STALL_TIMEOUT = 30_000
const PIN_ATTEMPTS = 3

needs('kubo').describe('an embedded IPFS node and a Kubo node', () => {
  const kuboBin = pathOf('kubo')
  const directory = temporaryDirectory()
  let namespace: Namespace
  let kubo: Kubo
  let peer: Peer

  beforeAll(async () => {
    namespace = await Namespace.open()
    kubo = await startKubo(kuboBin, directory.path, namespace)
    peer = await Peer.init({ directory: join(directory.path, 'peer'), namespace })
    await peer.start()
    const { Addresses } = await call<{ Addresses: string[] }>(peer.ipfsRpc, 'id')
    await call(kubo.rpc, `swarm/connect?arg=${Addresses[0]}`)
  })
  afterAll(async () => {
    await peer.kill()
    await kubo.stop()
    await namespace[Symbol.asyncDispose]()
    directory[Symbol.dispose]()
  })

  it.each(['size-4096', 'size-262144', 'size-1048576'])('exchange files with blocks of %s', async (chunker) => {
    const rpcs = [kubo.rpc, peer.ipfsRpc] as const
    for (const [from, to] of [rpcs, rpcs.toReversed()]) {
      const content = randomBytes(5_000_000)
      const cid = await add(from, content, `chunker=${chunker}`)
      await (to === kubo.rpc ? pinOnKubo(to, cid) : call(to, `pin/add?arg=${cid}`))
      const copy = await fetch(`${to}/cat?arg=${cid}&offline=true`, { method: 'POST' })
      expect(content.equals(await copy.bytes())).toBe(true)
    }
  })

  it('wait for blocks that the other node adds later', async () => {
    const rpcs = [kubo.rpc, peer.ipfsRpc] as const
    for (const [from, to] of [rpcs, rpcs.toReversed()]) {
      const content = randomBytes(1000)
      const pinned = call(to, `pin/add?arg=${await add(to, content, 'only-hash=true')}`)
      await add(from, content, '')
      await pinned
    }
  })
})

/** Repeats a stalled pin as a cluster peer does, since Kubo can drop its only provider (docs/upstream/README.md). */
async function pinOnKubo(rpc: string, cid: string): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    const signal = AbortSignal.timeout(STALL_TIMEOUT)
    try {
      return await call(rpc, `pin/add?arg=${cid}`, { signal })
    } catch (err) {
      if (!signal.aborted || attempt === PIN_ATTEMPTS) throw err
    }
  }
}

async function add(rpc: string | undefined, content: Uint8Array<ArrayBuffer>, options: string): Promise<string> {
  const body = new FormData()
  body.append('file', new Blob([content]))
  return (await call<{ Hash: string }>(rpc, `add?${options}`, { body })).Hash
}

/** @returns the last of the values that the node answers with */
async function call<T>(rpc: string | undefined, command: string, init: RequestInit = {}): Promise<T> {
  const answer = await fetch(`${rpc}/${command}`, { method: 'POST', ...init })
  const text = await answer.text()
  if (!answer.ok) throw new Error(`${command}: ${text}`)
  return JSON.parse(text.trim().split('\n').at(-1) ?? '') as T
}
