import { readdir, rm, truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, expect, it, jest } from '@jest/globals'
import type { Entry, Request, SnapshotPosition } from '../../../../lib/raft/src/core/types.ts'
import { SnapshotFiles } from '../../../../lib/raft/src/storage/snapshot-files.ts'
import { encodeStatePins, verifyStatePins } from '../../../src/consensus/raft/state-file.ts'
import { Cluster, pin } from './raft-cluster.ts'
import type { Server } from './raft-cluster.ts'

let cluster = new Cluster()
afterEach(async () => {
  jest.restoreAllMocks()
  await cluster[Symbol.asyncDispose]()
  cluster = new Cluster()
})

const cutOff = async ({ directory }: Server): Promise<void> => truncate(join(directory, 'raft', 'raft.db'), 10_000)

/** Corrupts the checksums of all snapshots. */
async function damageSnapshots({ directory }: Server): Promise<void> {
  const snapshots = join(directory, 'raft', 'snapshots')
  for (const name of await readdir(snapshots)) await writeFile(join(snapshots, name, 'state.bin'), 'x', { flag: 'a' })
}

/** Leaves only the files that a Go peer would have written. */
async function forgetOwn({ directory }: Server): Promise<void> {
  await rm(join(directory, 'leveldb'), { recursive: true })
}

it.each([false, true])(
  'does not restore an old Go log after a crash, with the directory moved: %s',
  async (isMoved) => {
    const alone = await cluster.add('a')
    await alone.raft.ready()
    await alone.raft.logPin(pin(1))
    await cluster.stop('a')
    await forgetOwn(alone)
    const again = await cluster.restart(alone)
    await again.raft.ready()
    await again.raft.logPin(pin(2))
    const crashed = await cluster.crash(again, { isMoved })
    expect(await crashed.names()).toBe('pin 1,pin 2')
  }
)

it('a truncated log of a Go peer is completed by the other members', async () => {
  const [a, b, c] = await cluster.three()
  await a.raft.logPin(pin(1))
  await cluster.agree(['pin 1'])
  await cluster.stop('c')
  await b.raft.logPin(pin(2))
  await cutOff(c)
  await forgetOwn(c)
  const again = await cluster.restart(c)
  await again.raft.ready()
  await cluster.agree(['pin 1', 'pin 2'])
  expect(again.lines.join('\n')).toMatch(/raft\.db.* is damaged.* fetches the missing entries from other peers/)
  await cluster.restart(again)
  await cluster.agree(['pin 1', 'pin 2'])
})

it('a truncated log of a Go peer prevents the start of a single peer, with advice', async () => {
  const alone = await cluster.add('a')
  await alone.raft.ready()
  await alone.raft.logPin(pin(1))
  await cluster.stop('a')
  await cutOff(alone)
  await expect(cluster.restart(alone)).rejects.toThrow(
    /is damaged.* restore the Raft data from a backup, or remove .*raft\.db/
  )
  await rm(join(alone.directory, 'raft', 'raft.db'))
  const again = await cluster.restart(alone)
  expect(await again.names()).toBe('pin 1')
})

it('snapshots with wrong checksums are ignored, and their pins come from the other members', async () => {
  const [a, , c] = await cluster.three({ snapshotThreshold: 5, trailingLogs: 2 })
  const names = Array.from({ length: 20 }, (_, i) => `pin ${i}`)
  for (const [i] of names.entries()) await a.raft.logPin(pin(i))
  await cluster.agree(names)
  await cluster.stop('c')
  await damageSnapshots(c)
  await forgetOwn(c)
  const again = await cluster.restart(c)
  await again.raft.ready()
  await cluster.agree(names)
  expect(again.lines.join('\n')).toContain('does not match its checksum')
})

it('a snapshot without valid pins is refused, and the state stays', async () => {
  const alone = await cluster.add('a')
  await alone.raft.ready()
  await alone.raft.logPin(pin(1))
  const files = new SnapshotFiles(join(alone.directory, 'raft'), { error: () => {} } as never, verifyStatePins)
  const position: SnapshotPosition = {
    last: { index: 9, term: 9 },
    configuration: { voters: ['a'], learners: [] },
    configurationIndex: 1
  }
  for (const state of [Buffer.from('garbage'), encodeStatePins([{ key: 'no CID', value: Buffer.from('x') }])]) {
    async function* pieces(): AsyncGenerator<Uint8Array> {
      yield state
    }
    await expect(files.write(position, pieces(), state.length)).rejects.toThrow()
  }
  expect(await files.newest()).toBeUndefined()
})

it('entries of an unknown type and invalid commands are skipped', async () => {
  const follower = await cluster.add('a', { initPeerset: ['z'] })
  const first = { index: 2, term: 5, data: Buffer.from('?') }
  const entries: Entry[] = [
    { ...first, type: 77 },
    { ...first, index: 3, type: 0 },
    { ...first, index: 4, type: 2 }
  ]
  const request: Request = { type: 'append', term: 5, previous: { index: 1, term: 1 }, entries, commit: 4 }
  const response = await cluster.send('z', 'a', request)
  expect(response).toMatchObject({ success: true, last: 4 })
  await until('they are applied', () => follower.raft.progress.height === 4)
  expect(follower.lines.join('\n')).toContain('ignored log entry 3, which is not a valid pin or unpin')
})

it('a jump of the clock neither changes the leader nor loses anything', async () => {
  const [a] = await cluster.three()
  const leader = cluster.leader()?.peerId
  const { now } = Date
  for (const jump of [-86_400_000, 86_400_000]) {
    jest.spyOn(Date, 'now').mockImplementation(() => now() + jump)
    await a.raft.logPin(pin(jump > 0 ? 1 : 2))
  }
  await cluster.agree(['pin 1', 'pin 2'])
  expect(cluster.leader()?.peerId).toBe(leader)
  expect(a.raft.outage).toBeUndefined()
})

it('a peer whose identity is in use twice withdraws, and may not vote before it has caught up', async () => {
  const [a, b] = await cluster.three()
  const leader = cluster.leader() ?? a
  await leader.raft.withdraw()
  await expect(leader.raft.logPin(pin(1))).rejects.toThrow(/^the identity of this peer is in use/)
  expect(leader.raft.outage).toBeDefined()
  await (leader === a ? b : a).raft.logPin(pin(2))
  const again = await cluster.restart(leader)
  await again.raft.ready()
  await cluster.agree(['pin 2'])
})
