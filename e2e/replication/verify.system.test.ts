import { expect, it } from '@jest/globals'
import { needs } from '../../scripts/jest/needs.ts'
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
