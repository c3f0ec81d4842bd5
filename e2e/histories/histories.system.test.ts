import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { randomBytes } from 'node:crypto'
import * as dagPb from '@ipld/dag-pb'
import type { CID } from 'multiformats/cid'
import { needs } from '../../scripts/jest/needs.ts'
import { rawCid } from '../harness/cids.ts'
import { storesIntact } from '../harness/stored-dag.ts'
import { until } from '../harness/until.ts'
import { Survey } from './checker.ts'
import type { KeptContent } from './history.ts'
import { corruptBlock } from './last-replicas.ts'
import { HISTORY_OVERHEAD, runHistory } from './run.ts'
import { Testbed } from './testbed.ts'
import type { Host } from './testbed.ts'

/** Milliseconds. histories.long.test.ts runs longer histories, with new seeds and both consensuses. */
const DURATION = 60_000

needs('loop-devices').describe('a short random history', () => {
  let testbed: Testbed

  beforeAll(async () => {
    testbed = await Testbed.open({ consensus: 'crdt', peers: 3 })
  })
  afterAll(() => testbed[Symbol.asyncDispose]())

  it(
    'keeps its promises',
    async () => {
      const faults = ['power-loss', 'partition', 'kill', 'wrong-clock'] as const
      process.stdout.write(`${await runHistory(testbed, { seed: 1, duration: DURATION, faults })}\n`)
    },
    DURATION + HISTORY_OVERHEAD
  )

  it('would fail for content that is missing, different or not freed', async () => {
    const content = await addEverywhere('present')
    const missing = { ...content, cid: rawCid('never added') }
    const different = { ...content, matches: async () => false }
    const survey = await Survey.take(testbed.hosts, { kept: [missing, different], freed: [content] })
    expect(await survey.findLost()).toEqual([
      expect.stringContaining('is not in the pinset'),
      expect.stringContaining('has other bytes')
    ])
    expect(await survey.findUnfreed()).toEqual([expect.stringContaining('is in the pinset, peer')])
  })

  it('would fail for a shard that has left the pinset', async () => {
    const [host] = testbed.hosts
    const file = { type: 'file', name: 'coded', content: [randomBytes(600_000)] } as const
    const outputs = await Array.fromAsync(host!.client.add([file], { redundancy: { data: 2, parity: 1 } }))
    const kept = [
      { cid: outputs.at(-1)!.cid!, label: 'coded', isCertain: true, minReplicas: 1, matches: async () => true }
    ]
    const findProblems = async (from: Host): Promise<string[]> =>
      (await Survey.take([from], { kept, freed: [] })).findMissingShards()
    await until(async () => (await findProblems(host!)).length === 0)

    // No request can remove a single shard, so the checker gets a pinset without them.
    const client = { allocations: () => host!.client.allocations(['meta-pin', 'clusterdag-pin']) } as Host['client']
    expect(await findProblems({ ...host!, client })).toEqual([expect.stringMatching(/^shards: coded .* lacks /)])
  })

  it('would fail for a replica that is lost, and for one that is damaged', async () => {
    const lost = await addEverywhere('lost')
    const damaged = await addEverywhere('damaged')
    const findProblems = async (): Promise<string[]> =>
      (await Survey.take(testbed.hosts, { kept: [lost, damaged], freed: [] })).findMissingReplicas()
    await until(async () => (await findProblems()).length === 0)

    // The victim cannot fetch the content again.
    const victim = testbed.hosts[0]!
    victim.namespace.setCable('down')
    using reconnection = new DisposableStack()
    reconnection.defer(() => victim.namespace.setCable('up'))
    await until(async () => {
      for (const command of [`pin/rm?arg=${lost.cid.toString()}`, 'repo/gc'])
        await (await victim.peer.callNode(command)).text()
      return !(await storesIntact(victim.peer, lost.cid))
    })
    await damageLeaf(victim, damaged.cid)

    expect(await findProblems()).toEqual([
      `replicas: lost (${lost.cid.toString()}) has 2 of 3`,
      `replicas: damaged (${damaged.cid.toString()}) has 2 of 3`
    ])
  })

  /** Adds a file of two blocks below a root, with three replicas. */
  async function addEverywhere(label: string): Promise<KeptContent> {
    const file = { type: 'file', name: label, content: [Buffer.alloc(300_000, `${label} replica `)] } as const
    const factors = { replicationFactorMin: 3, replicationFactorMax: 3 }
    const [output] = await Array.fromAsync(testbed.hosts[0]!.client.add([file], factors))
    return { cid: output!.cid!, label, isCertain: true, minReplicas: 3, matches: async () => true }
  }
})

async function damageLeaf({ peer }: Host, root: CID): Promise<void> {
  const blockOf = async (cid: CID): Promise<Uint8Array> =>
    (await peer.callNode(`block/get?arg=${cid.toString()}`)).bytes()
  const leaf = await blockOf(dagPb.decode(await blockOf(root)).Links.at(-1)!.Hash)
  corruptBlock(peer.directory, leaf)
}
