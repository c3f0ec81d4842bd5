import { expect, it } from '@jest/globals'
import { readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { needs } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { pinMany, pinnedCids } from '../harness/pins.ts'
import { SmallDisk } from '../harness/small-disk.ts'
import { contextOf, importOnAll, keepOnlyData, switchConsensus } from './files.shared.ts'

const RAFT = { init: ['--consensus', 'raft'] }

it.each([
  ['a killed peer keeps its pins with only data_folder', keepOnlyData],
  ['peers stay one cluster after an import on each', importOnAll],
  ['init --force --consensus keeps the old pinset', switchConsensus]
])('%s', async (_, step) => {
  await using cluster = new TestCluster()
  await step(contextOf(cluster, OUR_BINS, 'raft'))
})

it('a peer that cannot leave keeps its pins', async () => {
  await using cluster = new TestCluster({ env: { CLUSTER_LEAVEONSHUTDOWN: 'true' } })
  const peer = await cluster.add(OUR_BINS, RAFT)
  const cids = await pinMany(peer, 'kept', 3)
  expect(await peer.stop()).toBe(0)
  expect(peer.daemon.stderr).toContain('could not leave the cluster, so its data was kept')
  await peer.start()
  expect(await pinnedCids(peer)).toEqual(new Set(cids))
})

needs('root').describe('on a mount point', () => {
  it.each([
    ['raft', 'CLUSTER_RAFT_DATAFOLDER', /^volume\.old\.0$/],
    ['crdt', 'CLUSTER_LEVELDB_FOLDER', /^leveldb\.damaged-/]
  ])('an import and a rebuild of the datastore work: %s', async (consensus, variable, backup) => {
    using directory = temporaryDirectory()
    using volume = new SmallDisk(join(directory.path, 'volume'), 100)
    await using cluster = new TestCluster({ env: { [variable]: volume.path } })
    const peer = await cluster.add(OUR_BINS, { init: ['--consensus', consensus] })
    const cids = await pinMany(peer, 'kept', 3)
    await peer.kill()
    const { stdout } = await peer.service(['state', 'export'])
    expect(await peer.service(['state', 'import', '-f'], stdout)).toMatchObject({ code: 0 })
    writeFileSync(join(consensus === 'raft' ? join(peer.directory, 'peer/leveldb') : volume.path, 'CURRENT'), 'damaged')
    await peer.start()
    expect(await pinnedCids(peer)).toEqual(new Set(cids))
    expect(readdirSync(directory.path)).toEqual(['volume'])
    expect(readdirSync(volume.path)).toContainEqual(expect.stringMatching(backup))
  })
})

it('a data_folder that is in use cannot be cleaned from another peer directory', async () => {
  await using cluster = new TestCluster()
  const running = await cluster.make(OUR_BINS, RAFT)
  const other = await cluster.make(OUR_BINS, RAFT)
  for (const peer of cluster.peers) peer.env.CLUSTER_RAFT_DATAFOLDER = join(running.directory, 'volume')
  await running.start()
  expect(await other.service(['state', 'cleanup', '-f'])).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('volume/cluster.lock: someone else has the lock')
  })
})
