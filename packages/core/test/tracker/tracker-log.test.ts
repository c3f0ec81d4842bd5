import {
  collect,
  FakeIpfs,
  FakeState,
  IPFS_ID,
  OTHER_PEER,
  PEER,
  testCid,
  testPin
} from '@ipfs-cluster/testing/core/tracker/fakes'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { cidToText } from '@ipfs-cluster/api'
import type { ComponentLogger } from '@ipfs-cluster/runtime'
import { KuboError } from '../../src/ipfs/index.ts'
import { StatelessTracker } from '../../src/tracker/tracker.ts'

let lines: string[]
let state: FakeState
let ipfs: FakeIpfs
let tracker: StatelessTracker

beforeEach(async () => {
  lines = []
  const at =
    (level: string) =>
    (message: string): void =>
      void lines.push(`${level} ${message}`)
  const logger: ComponentLogger = {
    forComponent: () => ({ error: at('error'), warn: at('warn'), info: at('info'), debug: () => {} })
  }
  state = new FakeState()
  ipfs = new FakeIpfs()
  const ipfsIdentity = (): { id: string; addresses: string[] } => ({ id: IPFS_ID, addresses: [] })
  const checkRelease = async (): Promise<string> => '0 of 1 replicas are confirmed'
  tracker = new StatelessTracker({ logger, peerId: PEER, peername: 'peer0', state, ipfs, ipfsIdentity, checkRelease })
  await tracker.start()
})

afterEach(async () => {
  await tracker.stop()
})

function pinAll(count: number): void {
  for (let n = 0; n < count; n++) tracker.track(state.put(testPin(testCid(n))))
}

describe('the log of the tracker', () => {
  it('has one line for each pin, and the reason of a failure without the request', async () => {
    pinAll(1)
    await until('pinned', () => ipfs.held.size === 1)
    ipfs.immediate = false
    const bad = testCid(7)
    tracker.track(state.put(testPin(bad)))
    await until('asked for', () => ipfs.isWaiting('pin', bad))
    const request = `pin/add?arg=${cidToText(bad)}&recursive=true&progress=true`
    ipfs.finish('pin', bad, new KuboError(request, 200, 'pin: write /ipfs/blocks: no space left on device'))
    await until('failed', async () => (await tracker.status(bad)).status === 'pin_error')
    expect(lines).toEqual([
      `info pinned ${cidToText(testCid(0))}`,
      `warn could not pin ${cidToText(bad)}: no space left on device (pin: write /ipfs/blocks)`
    ])
  })

  it('has a line with the reason when content is retained', async () => {
    const cid = testCid(1)
    ipfs.held.set(cid.toString(), 'recursive')
    tracker.track(
      state.put(testPin(cid, { replicationFactorMin: 1, replicationFactorMax: 1, allocations: [OTHER_PEER] }))
    )
    await until('it is retained', () => tracker.operationTotals().retained === 1)
    expect(lines).toEqual([`info retaining ${cidToText(cid)}: 0 of 1 replicas are confirmed`])
  })

  it('sums up thousands of pins', async () => {
    pinAll(3000)
    await until('pinned', () => ipfs.held.size === 3000)
    await tracker.stop()
    expect(lines.length).toBeLessThan(15)
    expect(lines.at(-1)).toBe('info 3,000 pinned in the last minute, none remaining')
  })

  it('has one line for a recover of any size', async () => {
    pinAll(1000)
    await until('pinned', () => ipfs.held.size === 1000)
    ipfs.held.clear()
    lines = []
    await collect(tracker.recoverAll())
    expect(lines.filter((line) => !line.includes(' pinned '))).toEqual(['info recovered pins and unpins: 1,000'])
  })
})
