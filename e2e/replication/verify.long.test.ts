import { randomBytes } from 'node:crypto'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { needs } from '../../scripts/jest/needs.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { failingChecks } from '../harness/public-network.ts'
import { until } from '../harness/until.ts'
import { openVerifyBed } from './verify.shared.ts'
import type { VerifyBed } from './verify.shared.ts'

needs('root', 'kubo').describe('damaged blocks', () => {
  let bed: VerifyBed

  beforeEach(async () => {
    bed = await openVerifyBed()
  })
  afterEach(async () => bed[Symbol.asyncDispose]())

  async function expectRepair(cid: string, restored: (() => boolean)[]): Promise<void> {
    const { code, stdout } = await bed.cluster.at(0).ctl('verify', cid)
    expect(stdout).not.toMatch(/not (repaired|checked)/)
    expect([code, stdout.match(/\(repaired\)/g)?.length]).toEqual([2, restored.length])
    expect(restored.map((isRestored) => isRestored())).not.toContain(false)
  }

  it.each(['flipped', 'truncated', 'missing'] as const)('are replaced if %s, at any depth and shared', async (kind) => {
    const cid = await bed.add('wrap-with-directory=true')
    const [file = ''] = await bed.links(cid)
    const [leaf = ''] = await bed.links(file)
    await bed.call(`pin/add?arg=${file}&name=of-the-operator`)
    const pins = await bed.call('pin/ls?type=recursive&names=true')
    await expectRepair(
      cid,
      [cid, file, leaf].map((block) => bed.damage(block, kind))
    )
    expect(await bed.call('pin/ls?type=recursive&names=true')).toBe(pins)
  })

  it.each([
    ['sharded', 'shard=true&shard-size=2500000&replication=3'],
    ['erasure-coded', 'erasure=true&data-shards=2&parity-shards=1']
  ])('are replaced in the shards and the shard list of a %s pin', async (_, query) => {
    await bed.cluster.joinAll([await bed.cluster.make(OUR_BINS, { ipfsPort: undefined })])
    const cid = await bed.add(query, randomBytes(4_000_000))
    const text = await (await fetch(`${bed.cluster.at(0).rest}/verify/${cid}`, { method: 'POST' })).text()
    expect(text).toMatch(/"shard":.*"peername":"peer0"/)
    const checks = text
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as { shard: string; peername: string })
    const [list = '', shard = ''] = checks.filter(({ peername }) => peername === 'peer0').map((check) => check.shard)
    const [leaf = ''] = await bed.links(shard)
    await expectRepair(cid, [bed.damage(list, 'truncated'), bed.damage(leaf, 'flipped')])
  })

  it('are replaced in an embedded node', async () => {
    const content = randomBytes(900)
    const cid = await bed.add('', content)
    const directory = join(bed.cluster.at(1).directory, 'peer/ipfs/blocks')
    const find = (): string | undefined =>
      readdirSync(directory)
        .map((name) => join(directory, name))
        .find((path) => readFileSync(path).includes(content))
    const segment = find()!
    const data = readFileSync(segment)
    writeFileSync(segment, data.with(data.indexOf(content), content[0]! ^ 1))
    await expectRepair(cid, [() => find() !== undefined])
  })

  it('stay visible without an intact copy, across a restart, and are repaired by the scrub', async () => {
    const peer = bed.cluster.at(0)
    const other = bed.cluster.at(1)
    const known = await bed.add('replication=2')
    const unknown = await bed.add()
    const restored = [bed.damage(known, 'flipped'), bed.damage(unknown, 'truncated')]
    await other.stop()
    const { code, stdout } = await peer.ctl('verify', 'bafkqaaa', known)
    expect(code).toBe(2)
    for (const row of [/bafkqaaa.*not checked/, /peer0.*not repaired/, /peer1.*not checked/])
      expect(stdout).toMatch(row)
    await peer.stop()
    await bed.cluster.joinAll([peer, other])
    expect(await failingChecks(other)).toHaveProperty('blocks')
    expect((await other.ctl('status', known)).stdout).toContain('corrupt or missing blocks')
    await until(async () => /"under_replicated": 1\b/.test((await other.ctl('--enc', 'json', 'safety')).stdout))

    await peer.stop()
    peer.env['CLUSTER_REPAIR_SCRUBINTERVAL'] = '1s'
    await bed.cluster.join(peer)
    await until(async () => restored.every((isRestored) => isRestored()) && !('blocks' in (await failingChecks(peer))))
  })

  it('are replaced in a Kubo that never overwrites blocks, except for those that it cannot decode', async () => {
    const cid = await bed.add()
    await bed.call('config?arg=Datastore.WriteThrough&arg=false&bool=true')
    await bed.kubo.stop()
    await bed.kubo.start()
    const [leaf = ''] = await bed.links(cid)
    await expectRepair(cid, [bed.damage(leaf, 'flipped')])
    const isRestored = bed.damage(cid, 'truncated')
    expect((await bed.cluster.at(0).ctl('verify', cid)).stdout).toContain('ipfs repo verify --drop')
    await bed.call('repo/verify?drop=true')
    await expectRepair(cid, [isRestored])
  })
})
