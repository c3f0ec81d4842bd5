import { join } from 'node:path'
import { expect, it } from '@jest/globals'
import { needs } from '../../scripts/jest/needs.ts'
import { rawCid } from '../harness/cids.ts'
import { TestCluster } from '../harness/cluster.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { pin, pinMany, untilPinsetsMatch } from '../harness/pins.ts'
import { failingChecks } from '../harness/public-network.ts'
import { makeRaftPeers } from '../harness/raft.ts'
import { SmallDisk } from '../harness/small-disk.ts'
import { until } from '../harness/until.ts'

it('a Raft member with the log of another cluster is reported by all members until it is replaced', async () => {
  await using cluster = new TestCluster()
  const peers = await makeRaftPeers(cluster, [OUR_BINS, OUR_BINS, OUR_BINS], { leader: 0 })
  const member = cluster.at(2)
  const cids = await pinMany(member, 'before', 3)
  await member.stop()
  const { stdout } = await member.service(['state', 'export'])
  expect(await member.service(['state', 'import', '-f'], stdout)).toMatchObject({ code: 0 })
  await member.start('rest')
  await until(async () => {
    const response = await fetch(`${member.rest}/health/ready`)
    return (await response.text()).includes('is in another cluster') && response.status === 503
  })
  const other = cluster.at(1).id
  for (const command of [
    ['peers', 'drain', other],
    ['peers', 'cordon', other],
    ['safety', '--without', other]
  ]) {
    const { code, stdout, stderr } = await member.ctl(...command)
    expect([code, stdout + stderr]).toEqual([2, expect.stringContaining('is in another cluster')])
  }
  for (const peer of peers) {
    await until(async () => {
      const { consensus = '', quorum = '' } = await failingChecks(peer)
      return consensus.includes('peer2') && quorum.includes('if one more peer fails')
    })
  }

  await member.stop()
  expect(await cluster.at(1).ctl('peers', 'rm', member.id)).toMatchObject({ code: 0 })
  await cluster.add(OUR_BINS, { init: ['--consensus', 'raft'] })
  await untilPinsetsMatch([cluster.at(0), cluster.at(3)], cids, 60_000)
  await until(async () => {
    const { consensus, quorum } = await failingChecks(cluster.at(1))
    return consensus === undefined && quorum === undefined
  })
})

it('a forced unpin that fails without a quorum keeps the owners of the pin', async () => {
  await using cluster = new TestCluster()
  await makeRaftPeers(cluster, [OUR_BINS, OUR_BINS], { leader: 0 })
  const peer = cluster.at(0)
  const cid = rawCid('owned').toString()
  await until(async () => (await peer.ctl('alias', 'set', 'www', cid)).code === 0)
  await cluster.at(1).kill()
  await until(async () => (await peer.ctl('pin', 'ls')).stderr.includes('no leader'))

  expect(await peer.ctl('pin', 'rm', '--force', cid)).toMatchObject({ code: 2 })
  expect((await peer.ctl('pin', 'rm', '--dry-run', cid)).stderr).toMatch(/it belongs to .*www/)
  expect((await peer.ctl('trash', 'ls')).stdout).not.toContain(cid)
})

needs('root').it('a Raft peer exits when its disk is full, and keeps its pins', async () => {
  await using cluster = new TestCluster()
  const peer = await cluster.make(OUR_BINS, { init: ['--consensus', 'raft'] })
  using disk = new SmallDisk(join(peer.directory, 'peer', 'raft'), 8)
  await peer.start()
  const cids = await pinMany(peer, 'before', 3)
  disk.fill()
  const pinUntilFull = async (): Promise<void> => {
    for (let n = 0; n < 1000; n++) {
      const cid = rawCid(`full ${n}`).toString()
      await pin(peer, cid, { 'meta-padding': 'x'.repeat(4000) })
      cids.push(cid)
    }
  }
  await expect(pinUntilFull()).rejects.not.toThrow('leader')
  expect(await peer.daemon.exited).toBe(1)
  expect(peer.daemon.stderr).toMatch(/error : running the consensus: could not write the log: .*Free disk space/)
  disk.fill()
  const exported = await peer.service(['state', 'export'])
  expect(exported).toMatchObject({ code: 0 })
  for (const cid of cids) expect(exported.stdout).toContain(cid)
  disk.free()
  await peer.start()
  await untilPinsetsMatch([peer], cids, 60_000)
})
