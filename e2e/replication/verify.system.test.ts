import { randomBytes } from 'node:crypto'
import { expect, it } from '@jest/globals'
import { needs } from '../../scripts/jest/needs.ts'
import { ipfsPins } from '../harness/pins.ts'
import { until } from '../harness/until.ts'
import { openVerifyBed } from './verify.shared.ts'

needs('root', 'kubo').describe('ipfs-cluster-ctl verify', () => {
  it('names the peer and the block with a flipped byte, exits with 2, and replaces the block in Kubo', async () => {
    await using bed = await openVerifyBed()
    const cid = await bed.add()
    const [leaf = ''] = await bed.links(cid)
    const isRestored = bed.damage(leaf, 'flipped')
    const { code, stdout, stderr } = await bed.cluster.at(1).ctl('verify', cid)
    expect(stdout).toMatch(new RegExp(`${cid}.*peer0.*corrupt block ${leaf} \\(repaired\\)`))
    expect(stderr).toMatch(/^2 replicas read, .*: 1 damaged block, 1 repaired\n$/)
    expect({ code, isRestored: isRestored() }).toEqual({ code: 2, isRestored: true })
    expect(await bed.cluster.at(0).ctl('verify', '--all')).toMatchObject({ code: 0, stdout: '' })
  })
})

needs('root', 'kubo').describe('a drain', () => {
  it('releases the only intact replica after the new holder has repaired a cached block', async () => {
    await using bed = await openVerifyBed()
    const holder = bed.cluster.at(1)
    // A sample is unlikely to read the damaged one of so many leaves.
    const content = randomBytes(16_000)
    const chunker = 'chunker=size-100'
    const cid = await bed.add(`${chunker}&replication=1&user-allocations=${holder.id}`, content)
    const body = new FormData()
    body.append('file', new Blob([content]))
    await (await fetch(`${bed.kubo.rpc}/add?${chunker}&pin=false`, { method: 'POST', body })).text()
    const isRestored = bed.damage((await bed.links(cid))[77]!, 'flipped')
    expect(await holder.ctl('peers', 'drain', '--wait', holder.id)).toMatchObject({ code: 0 })
    await until(async () => !(await ipfsPins(holder.ipfsRpc)).includes(cid))
    expect(isRestored()).toBe(true)
  })

  it('ends only after the remaining peer has repaired a pin for every peer', async () => {
    await using bed = await openVerifyBed()
    const drained = bed.cluster.at(1)
    const cid = await bed.add('chunker=size-100&replication=-1', randomBytes(16_000))
    const isRestored = bed.damage((await bed.links(cid))[77]!, 'flipped')
    expect(await drained.ctl('peers', 'drain', '--wait', drained.id)).toMatchObject({ code: 0 })
    expect(isRestored()).toBe(true)
  })
})
