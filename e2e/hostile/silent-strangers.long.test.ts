import { randomBytes } from 'node:crypto'
import { startChild } from '@ipfs-cluster/testing/ipfs-node/child'
import type { Child } from '@ipfs-cluster/testing/ipfs-node/child'
import { testHost } from '@ipfs-cluster/testing/ipfs-node/exchange/direct/support'
import { temporaryDirectory } from '@ipfs-cluster/testing/ipfs-node/support'
import { expect, it } from '@jest/globals'
import { BITSWAP_PROTOCOL } from '../../packages/ipfs-node/src/exchange/bitswap/defaults.ts'
import { call } from '../harness/public-network.ts'
import { until } from '../harness/until.ts'

const SILENT_HOSTS = 50
const BYTES = 20_000_000
const ROUNDS = 7

const start = async (): Promise<Child> => startChild(await temporaryDirectory(), ['--profile', 'loopback'])
const median = (values: readonly number[]): number => values.toSorted((a, b) => a - b)[values.length >> 1] ?? NaN

/** Connects hosts that announce both block protocols, and never respond. */
async function connectSilentHosts(node: Child): Promise<void> {
  for (let i = 0; i < SILENT_HOSTS; i++) {
    const host = await testHost(() => {})
    await host.handle(BITSWAP_PROTOCOL, () => {})
    // The node dials, since it accepts only five connections per second from one address.
    await call(node.api, `swarm/connect?arg=${String(host.getMultiaddrs()[0])}`)
    await until(async () => String(await call(node.api, `id?arg=${host.peerId.toString()}`)).includes(BITSWAP_PROTOCOL))
  }
}

it.each([
  ['a trusted member', true],
  ['unknown, like them', false]
])('50 unresponsive nodes at most double the time to copy 20 MB from a node that is %s', async (what, isMember) => {
  const source = await start()
  const alone = await start()
  const besieged = await start()
  await connectSilentHosts(besieged)
  for (const { api } of [alone, besieged]) {
    await call(api, `swarm/connect?arg=${source.ready.swarm[0]}`)
    if (isMember) await call(api, `cluster/members?arg=${source.ready.id}&trusted=true`)
  }
  const times = new Map<Child, number[]>([alone, besieged].map((node) => [node, []]))
  // Alternating, so that other load on the machine affects both alike.
  for (let round = 0; round < ROUNDS; round++) {
    const body = new FormData()
    body.append('file', new Blob([randomBytes(BYTES)]))
    const { Hash } = JSON.parse(String(await call(source.api, 'add', body))) as { Hash: string }
    for (const [{ api }, taken] of times) {
      const began = performance.now()
      await call(api, `pin/add?arg=${Hash}`)
      taken.push(Math.round(performance.now() - began))
    }
  }
  const [without = [], withThem = []] = times.values()
  process.stdout.write(
    `source is ${what}: ms without strangers ${without.join(' ')}; with them ${withThem.join(' ')}\n`
  )
  expect(median(withThem)).toBeLessThanOrEqual(2 * median(without))
})
