import { Readable } from 'node:stream'
import { ClusterError } from '@ipfs-cluster/api'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, describe, expect, it, jest } from '@jest/globals'
import { encodePin, pinKey } from '../../../src/state/codec/index.ts'
import { encodeLogOp } from '../../../src/consensus/raft/log-op.ts'
import { RaftLogStore } from '../../../../lib/raft/src/storage/raft-log-store.ts'
import { Cluster, pin } from './raft-cluster.ts'
import type { Server } from './raft-cluster.ts'

/** Settings of a peer that starts no election, and never steps down. */
const PASSIVE = { heartbeatTimeout: 600_000, leaderLeaseTimeout: 600_000 }

let cluster = new Cluster()
afterEach(async () => {
  jest.restoreAllMocks()
  await cluster[Symbol.asyncDispose]()
  cluster = new Cluster()
})

/** A leader and a follower, which keep their roles on a busy machine. */
async function pair(timeouts = PASSIVE): Promise<[Server, Server]> {
  const follower = await cluster.add('b', { ...timeouts, initPeerset: ['a'] })
  const leader = await cluster.add('a', { initPeerset: ['b'], leaderLeaseTimeout: timeouts.leaderLeaseTimeout })
  await Promise.all([leader.raft.ready(), follower.raft.ready()])
  return [leader, follower]
}

async function stopAll(): Promise<void> {
  for (const id of [...cluster.servers.keys()]) await cluster.stop(id)
}

const never = (): Promise<never> => new Promise(() => {})

describe('the log of another cluster', () => {
  it('is refused and reported after two of three disks were wiped', async () => {
    const [a, b, c] = await cluster.three()
    await a.raft.logPin(pin(1))
    await stopAll()
    const wiped = [await cluster.wipe(b), await cluster.wipe(c)] as const
    await wiped[0].raft.ready()
    await wiped[0].raft.logPin(pin(2))
    const old = await cluster.restart(a)
    await until('it reports the fault', () => old.raft.fault?.includes('is in another cluster') === true)
    await until('the leader reports it', () => wiped.some(({ raft }) => raft.stalled.includes('a')))
    expect([await old.names(), await wiped[0].names()]).toEqual(['pin 1', 'pin 2'])
  })

  it('makes a member that has founded a cluster alone refuse writes', async () => {
    const [a, b, c] = await cluster.three()
    await stopAll()
    const alone = await cluster.wipe({ ...a, init: { ...a.init, initPeerset: [] } })
    await alone.raft.ready()
    await Promise.all([cluster.restart(b), cluster.restart(c)])
    await until('it reports the fault', () => alone.raft.fault !== undefined)
    const refusal = { code: 'ERR_CONSENSUS_FAULT', message: expect.stringContaining('is in another cluster') }
    await expect(alone.raft.logPin(pin(1))).rejects.toMatchObject(refusal)
    await expect(alone.raft.logUnpin(pin(1))).rejects.toMatchObject(refusal)
    expect(await alone.names()).toBe('')
  })

  it('is recognized by the imported pins, in any order', async () => {
    const servers = await cluster.three()
    await stopAll()
    const files = { a: [pin(1), pin(2)], b: [pin(2), pin(1)], c: [pin(1), pin(2, 'renamed')] }
    for (const { peerId, datastore, raft } of servers) {
      const pins = files[peerId as keyof typeof files].map((each) => ({
        key: pinKey(each.cid),
        value: encodePin(each)
      }))
      await datastore.open()
      await raft.replaceAll(Readable.from([pins]))
      await datastore.close()
    }
    const a = await cluster.restart(servers[0])
    const b = await cluster.restart(servers[1])
    await Promise.all([a.raft.ready(), b.raft.ready()])
    const c = await cluster.restart(servers[2])
    await until('it reports the fault', () => c.raft.fault !== undefined)
    expect(c.raft.leader).toBeUndefined()
  })
})

describe('a forwarded change', () => {
  it.each([false, true])('is readable once it is acknowledged, with a Go leader: %s', async (isGo) => {
    cluster.hasGoLeader = isGo
    const [leader, follower] = await pair()
    const disk = Promise.withResolvers<void>()
    const getMany = follower.datastore.getMany.bind(follower.datastore)
    jest.spyOn(follower.datastore, 'getMany').mockImplementation((...args) => disk.promise.then(() => getMany(...args)))
    const read = follower.raft.logPin(pin(1)).then(() => follower.told.join())
    await until('it is committed', async () => (await leader.names()) === 'pin 1')
    disk.resolve()
    expect(await read).toBe('+pin 1')
  })

  it('goes to the next leader, and its late first attempt does not restore a removed pin', async () => {
    const [leader, follower] = await pair()
    const sent = jest.spyOn(leader.raft, 'commitForwarded').mockImplementation(never)
    const pinned = follower.raft.logPin(pin(1))
    await until('it is sent', () => sent.mock.calls.length > 0)
    // Without a leadership transfer, the same peer leads the next term.
    await leader.raft.stop()
    const next = await cluster.restart(leader)
    await pinned
    await follower.raft.logUnpin(pin(1))
    for (const [late] of sent.mock.calls) {
      // The peer that committed the retry recognizes its ID. All others refuse its term.
      await next.raft.commitForwarded(late)
      await expect(next.raft.commitForwarded({ ...late, id: 'unknown' })).rejects.toThrow('not the leader')
      await expect(follower.raft.commitForwarded(late)).rejects.toThrow('not the leader')
    }
    expect(await next.names()).toBe('')
  })

  it.each([
    { isConditional: false, isRemoved: false },
    { isConditional: false, isRemoved: true },
    { isConditional: true, isRemoved: true }
  ])('is not repeated on the next leader if only the response was lost: %j', async ({ isConditional, isRemoved }) => {
    const [leader, follower] = await pair()
    const commit = leader.raft.commitForwarded.bind(leader.raft)
    jest.spyOn(leader.raft, 'commitForwarded').mockImplementation((each) => commit(each).then(never))
    const change = isConditional ? follower.raft.swapPin(undefined, pin(1)) : follower.raft.logPin(pin(1))
    const outcome = change.then(() => 'succeeded', String)
    await cluster.agree(['pin 1'])
    if (isRemoved) await leader.raft.logUnpin(pin(1))
    await leader.raft.stop()
    const next = await cluster.restart(leader)
    expect(await outcome).toContain(isRemoved ? 'may have been made' : 'succeeded')
    expect(await next.names()).toBe(isRemoved ? '' : 'pin 1')
  })

  it('fails without a retry if the connection to a Go leader breaks, and the leader stays', async () => {
    cluster.hasGoLeader = true
    // The follower waits twice that long for another leader.
    const [leader, follower] = await pair({ heartbeatTimeout: 3000, leaderLeaseTimeout: 3000 })
    const sent = jest.spyOn(leader.raft, 'logPin').mockRejectedValue(new ClusterError('ERR_STREAM', 'reset'))
    await expect(follower.raft.logPin(pin(1))).rejects.toThrow('may still be committed')
    expect(sent).toHaveBeenCalledTimes(1)
  }, 30_000)

  it('fails without a retry if a Go leader is replaced before it responds', async () => {
    cluster.hasGoLeader = true
    const [leader, passive] = await pair()
    const follower = await cluster.restart({ ...passive, init: { initPeerset: ['a'] } })
    const sent = jest.spyOn(leader.raft, 'logPin').mockImplementation(never)
    const heartbeat = { type: 'append', previous: { index: 0, term: 0 }, entries: [], commit: 0 } as const
    // Only these heartbeats reach the follower.
    await leader.raft.stop()
    let pinned: Promise<unknown> | undefined
    await until('it is sent', async () => {
      await cluster.send('a', 'b', { ...heartbeat, term: 200_000 })
      if (follower.raft.leader === 'a') pinned ??= follower.raft.logPin(pin(1)).catch(String)
      return sent.mock.calls.length > 0
    })
    await cluster.send('a', 'b', { ...heartbeat, term: 200_001 })
    expect(await pinned).toContain('may still be committed')
    expect(sent).toHaveBeenCalledTimes(1)
  })
})

describe('a joining peer', () => {
  it('has no vote, and delays no write, until it has caught up', async () => {
    const a = await cluster.add('a', { leaderLeaseTimeout: 600_000 })
    await a.raft.ready()
    cluster.starting.add('b')
    const b = await cluster.add('b', { ...PASSIVE, isStaging: true })
    const added = a.raft.addPeer('b')
    await a.raft.logPin(pin(1))
    expect(await a.raft.peers()).toEqual(['a'])
    cluster.starting.clear()
    await added
    await b.raft.ready()
    expect([await b.names(), await a.raft.peers()]).toEqual(['pin 1', ['a', 'b']])
  })

  it('is not added if it is down and needed for the quorum, or makes no progress', async () => {
    const a = await cluster.add('a', { waitForLeaderTimeout: 50 })
    await a.raft.ready()
    await expect(a.raft.addPeer('b')).rejects.toThrow('would lose its quorum')
    cluster.starting.add('b')
    await cluster.add('b', { isStaging: true })
    await expect(a.raft.addPeer('b')).rejects.toThrow('b was not added: it is unreachable or has')
    expect(await a.raft.peers()).toEqual(['a'])
  })
})

it('a follower responds to heartbeats while its disk is busy', async () => {
  await cluster.add('a', { ...PASSIVE, initPeerset: ['z'] })
  const disk = Promise.withResolvers<void>()
  jest.spyOn(RaftLogStore.prototype, 'write').mockImplementation(() => disk.promise)
  const heartbeat = { type: 'append', term: 2, previous: { index: 0, term: 0 }, entries: [], commit: 0 } as const
  expect(await cluster.send('z', 'a', heartbeat).finally(disk.resolve)).toMatchObject({ success: true })
})

it('a peer halts if it cannot apply an entry, and does not skip it', async () => {
  const a = await cluster.add('a', { ...PASSIVE, initPeerset: ['z'] })
  const disk = Promise.withResolvers<never>()
  jest.spyOn(a.datastore, 'getMany').mockImplementationOnce(() => disk.promise)
  for (const index of [2, 3]) {
    const entries = [{ index, term: 1, type: 0, data: encodeLogOp({ type: 'pin', pin: pin(index) }) }]
    const previous = { index: index - 1, term: 1 }
    await cluster.send('z', 'a', { type: 'append', term: 1, previous, entries, commit: index })
  }
  disk.reject(new Error('no space left'))
  await until('it halts', () => a.raft.fault !== undefined)
  await expect(a.raft.logPin(pin(9))).rejects.toMatchObject({
    code: 'ERR_CONSENSUS_FAULT',
    message: expect.stringMatching(/^could not update the state: no space left/)
  })
  await cluster.stop('a')
  expect(a.told).toEqual([expect.stringMatching(/^halted: could not update the state: no space left/)])
})
