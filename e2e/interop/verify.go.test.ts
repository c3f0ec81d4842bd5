import { expect, it } from '@jest/globals'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { openVerifyBed } from '../replication/verify.shared.ts'

needs('root', 'kubo', 'go-release').describe('ipfs-cluster-ctl verify', () => {
  it('reports the replica of a Go peer as not checked', async () => {
    await using bed = await openVerifyBed()
    const cid = await bed.add()
    await bed.cluster.add(pathOf('go-release'))
    await bed.cluster.settled()
    const outcome = await bed.cluster.at(0).ctl('verify', cid)
    expect(outcome).toMatchObject({ code: 2, stdout: expect.stringMatching(/peer2.*not checked: .*Go peer/) })
  })
})
