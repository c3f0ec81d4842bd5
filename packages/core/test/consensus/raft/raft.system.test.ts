import { Readable } from 'node:stream'
import { testCid } from '@ipfs-cluster/testing/core/tracker/fakes'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, describe, expect, it, jest } from '@jest/globals'
import { encodePin, pinKey } from '../../../src/state/codec/index.ts'
import { BoltFile } from '../../../../lib/raft/src/bolt/write.ts'
import { encodeLogOp } from '../../../src/consensus/raft/log-op.ts'
import { encodeStatePins } from '../../../src/consensus/raft/state-file.ts'
import { Cluster, pin } from './raft-cluster.ts'

describe('three peers', () => {
  let cluster = new Cluster()
  afterEach(async () => {
    await cluster[Symbol.asyncDispose]()
    cluster = new Cluster()
  })

  it('accept changes on any of them', async () => {
    const [a, b, c] = await cluster.three()
    await Promise.all([a.raft.logPin(pin(1)), b.raft.logPin(pin(2)), c.raft.logPin(pin(3))])
    await cluster.agree(['pin 1', 'pin 2', 'pin 3'])
    await b.raft.logUnpin(pin(2))
    await cluster.agree(['pin 1', 'pin 3'])
    expect(a.told.toSorted()).toEqual(['+pin 1', '+pin 2', '+pin 3', `-${testCid(2).toString()}`])
    expect(await c.raft.peers()).toEqual(['a', 'b', 'c'])
  })

  it('report the leader and their logs as metrics', async () => {
    const servers = await cluster.three()
    await servers[0].raft.logPin(pin(1))
    await cluster.agree(['pin 1'])
    const read = async (name: string): Promise<string[]> => {
      const texts = await Promise.all(servers.map(({ metrics }) => metrics.text()))
      return texts.map((text) => new RegExp(`^ipfscluster_raft_${name} (.*)$`, 'm').exec(text)?.[1] ?? '').sort()
    }
    expect([await read('leader'), await read('has_leader')]).toEqual([
      ['0', '0', '1'],
      ['1', '1', '1']
    ])
    const [applied, last] = [await read('applied_index'), await read('last_index')].map((values) => values.map(Number))
    expect(Math.min(...(applied ?? []))).toBeGreaterThan(0)
    expect(Math.max(...(applied ?? []))).toBeLessThanOrEqual(Math.max(...(last ?? [])))
    for (const name of ['term', 'snapshot_index']) expect(new Set(await read(name)).size).toBe(1)
  })

  it('continue without one of them, which catches up when it returns', async () => {
    const [a, b, c] = await cluster.three()
    await a.raft.logPin(pin(1))
    await cluster.stop(c.peerId)
    await b.raft.logPin(pin(2))
    await cluster.restart(c)
    await cluster.agree(['pin 1', 'pin 2'])
  })

  it('send changes to a peer once it answers calls, which a Go peer needs to apply them', async () => {
    const [a, b, c] = await cluster.three()
    await cluster.stop(c.peerId)
    cluster.starting.add(c.peerId)
    await a.raft.logPin(pin(1))
    const again = await cluster.restart(c)
    await until('it knows its leader', () => again.raft.leader !== undefined)
    await b.raft.logPin(pin(2))
    expect(await again.names()).toBe('')
    cluster.starting.clear()
    await cluster.agree(['pin 1', 'pin 2'])
  })

  it('send a snapshot to a peer that is too far behind for the log', async () => {
    const [a] = await cluster.three({ snapshotThreshold: 5, trailingLogs: 2 })
    const names = Array.from({ length: 20 }, (_, i) => `pin ${i}`)
    await Promise.all(names.map((_, i) => a.raft.logPin(pin(i))))
    const d = await cluster.add('d', { isStaging: true })
    await a.raft.addPeer('d')
    await d.raft.ready()
    await cluster.agree(names)
    expect(await d.raft.peers()).toEqual(['a', 'b', 'c', 'd'])
    await cluster.restart(d)
    await cluster.agree(names)
  })

  it('apply what follows a snapshot after it, however slow the disk is', async () => {
    const server = await cluster.add('a', { isStaging: true })
    const position = {
      last: { index: 9, term: 5 },
      configuration: { voters: ['a', 'z'], learners: [] },
      configurationIndex: 1
    }
    const state = encodeStatePins([{ key: pinKey(testCid(1)), value: encodePin(pin(1)) }])
    const file = { position, size: state.length, read: () => Readable.from([state]) }
    const disk = Promise.withResolvers<void>()
    const written = jest.spyOn(BoltFile.prototype, 'write').mockImplementationOnce(async function (
      this: BoltFile,
      buckets
    ) {
      await disk.promise
      await this.write(buckets)
    })
    const installed = cluster.send('z', 'a', { type: 'snapshot', term: 5, snapshot: position }, file)
    await until('the snapshot is there', () => server.raft.progress.highestHeight === 9)
    const command = encodeLogOp({ type: 'pin', pin: pin(2) })
    const appended = cluster.send('z', 'a', {
      type: 'append',
      term: 5,
      previous: position.last,
      commit: 10,
      entries: [{ index: 10, term: 5, type: 0, data: command }]
    })
    await until('the next entry is there', () => server.raft.progress.highestHeight === 10)
    disk.resolve()
    for (const response of [await installed, await appended]) expect(response.success).toBe(true)
    written.mockRestore()
    expect(await (await cluster.restart(server)).names()).toBe('pin 1,pin 2')
  })

  it.each([[['a']], [[]]])(
    'keep their pins when they rejoin their cluster with bootstrap peers %j',
    async (bootstrapPeers) => {
      const [, b, c] = await cluster.three()
      await b.raft.logPin(pin(1))
      await cluster.agree(['pin 1'])
      await cluster.stop(c.peerId)
      const again = await cluster.restart({ ...c, init: { ...c.init, bootstrapPeers } }, { isStaging: true })
      expect(await again.names()).toBe('pin 1')
      await again.raft.ready()
    }
  )

  it.each(['is unreachable', 'lost its data'])('keep their pins when the bootstrap peer %s', async (what) => {
    const [a, b, c] = await cluster.three()
    await b.raft.logPin(pin(1))
    await cluster.agree(['pin 1'])
    if (what === 'is unreachable') await b.raft.removePeer('a')
    for (const id of ['a', 'c']) await cluster.stop(id)
    if (what !== 'is unreachable') {
      const wiped = await cluster.add(a.peerId)
      await wiped.raft.ready()
    }
    const again = await cluster.restart({ ...c, init: { ...c.init, bootstrapPeers: ['a'] } }, { isStaging: true })
    expect(await again.names()).toBe('pin 1')
    // It still requests to be added.
    const added = cluster.servers.get('a')?.raft.addPeer('c')
    added?.catch(() => {})
    await again.raft.ready()
    await b.raft.logPin(pin(2))
    // A follower learns of a commit only with the next message of the leader.
    await until('the change has arrived', async () => (await again.names()) === 'pin 1,pin 2')
  })

  it('fail a change at once without a majority, and continue with a single peer that forces a new cluster', async () => {
    // Longer than the test may take, so the change cannot fail by this timeout.
    const [a, b, c] = await cluster.three({ waitForLeaderTimeout: 3_600_000 })
    await a.raft.logPin(pin(1))
    await cluster.agree(['pin 1'])
    for (const { peerId } of [b, c]) await cluster.stop(peerId)
    await until('it is noticed', () => a.raft.outage?.missing.length === 2)
    await expect(a.raft.logPin(pin(2))).rejects.toThrow(/^timed out waiting for leader: .* Missing: b, c\. /)
    expect(await a.names()).toBe('pin 1')

    await cluster.stop(a.peerId)
    await a.datastore.open()
    expect(await a.raft.forceNewCluster()).toEqual(['b', 'c'])
    await a.datastore.close()
    const alone = await cluster.restart(a)
    await alone.raft.logPin(pin(2))
    expect(await alone.names()).toBe('pin 1,pin 2')
    expect(await alone.raft.peers()).toEqual(['a'])
  })

  it('continue without a removed peer, which learns of its removal', async () => {
    const [a, b, c] = await cluster.three()
    await a.raft.logPin(pin(1))
    await b.raft.removePeer('c')
    await until('it hears of it', async () => c.raft.isRemoved())
    expect(await c.raft.peers()).toEqual(['a', 'b'])
    await a.raft.logPin(pin(2))
    expect(await b.raft.peers()).toEqual(['a', 'b'])
  })

  it('continue without a removed leader, which learns of its removal', async () => {
    const servers = await cluster.three()
    const leader = cluster.leader() ?? servers[0]
    const [one = leader, other = leader] = servers.filter((server) => server !== leader)
    await one.raft.removePeer(leader.peerId)
    await until('it hears of it', async () => leader.raft.isRemoved())
    await other.raft.logPin(pin(1))
    await one.raft.removePeer(other.peerId)
    await until('the last but one hears of it', async () => other.raft.isRemoved())
    await one.raft.logPin(pin(2))
    await expect(one.raft.removePeer(one.peerId)).rejects.toThrow('cannot remove ourselves from a 1-peer cluster')
  })

  it('let a peer detect that it was removed while it was offline', async () => {
    const [a, b, c] = await cluster.three()
    await cluster.stop(c.peerId)
    await a.raft.removePeer('c')
    // The next leader does not know which server to notify.
    const leader = cluster.leader()
    await cluster.stop(leader?.peerId ?? '')
    if (leader !== undefined) await cluster.restart(leader)
    await cluster.servers.get(b.peerId)?.raft.ready()
    const again = await cluster.restart(c)
    expect(await again.raft.isRemoved()).toBe(false)
    await until('it hears of it', async () => again.raft.isRemoved())
  })

  it('do not let a wiped peer with a cluster of its own make others believe that they were removed', async () => {
    const [a, b, c] = await cluster.three()
    await a.raft.logPin(pin(1))
    await cluster.agree(['pin 1'])
    for (const id of ['a', 'b', 'c']) await cluster.stop(id)
    const wiped = await cluster.add(b.peerId)
    await wiped.raft.logPin(pin(9))
    const again = await cluster.restart(c)
    await until('it has missed its leader', () => again.raft.outage !== undefined)
    const end = performance.now() + 800
    while (performance.now() < end) {
      expect(await again.raft.isRemoved()).toBe(false)
      await new Promise((resolve) => setTimeout(resolve, 50))
    }
    await cluster.restart(a)
    await again.raft.ready()
    await again.raft.logPin(pin(2))
    expect(await again.names()).toBe('pin 1,pin 2')
    // Both logs start with a different entry at the same index.
    await until('it is told', () => wiped.lines.some((line) => line.includes('log has diverged')))
    expect(await wiped.names()).toBe('pin 9')
    expect(wiped.raft.fault).toContain('is in another cluster')
  })

  it('drop a change whose condition is not met', async () => {
    const [a, b] = await cluster.three()
    await a.raft.logPin(pin(1, 'first'))
    await cluster.agree(['first'])
    const stored = await b.raft.state.get(testCid(1))
    await b.raft.logPin(pin(1, 'second'))
    await cluster.agree(['second'])
    expect(await a.raft.swapPin(stored, pin(1, 'late repair'))).toBe(false)
    await b.raft.logPin(pin(2, 'end'))
    await cluster.agree(['second', 'end'])
  })

  it('check a condition again if the leader has changed since the pin was read', async () => {
    const servers = await cluster.three()
    // Leaders hand over to the first of the servers that are up to date.
    const [leader] = servers
    const untilItLeads = (): Promise<void> =>
      until('the first server leads', async () => {
        if (cluster.leader() !== leader) await cluster.leader()?.raft.beforeStop()
        return leader.raft.leader === leader.peerId && leader.raft.progress.state === 'complete'
      })
    await untilItLeads()
    await leader.raft.logPin(pin(1, 'first'))
    await cluster.agree(['first'])
    const before = await leader.raft.state.get(testCid(1))
    const disk = Promise.withResolvers<void>()
    const get = leader.datastore.get.bind(leader.datastore)
    const read = jest.spyOn(leader.datastore, 'get').mockImplementationOnce(async (...args) => {
      const value = await get(...args)
      await disk.promise
      return value
    })
    const swapped = leader.raft.swapPin(before, pin(1, 'late'))
    await until('the pin is read', () => read.mock.calls.length > 0)
    await leader.raft.beforeStop()
    await servers.find((server) => server !== leader)?.raft.logPin(pin(1, 'second'))
    await untilItLeads()
    disk.resolve()
    expect(await swapped).toBe(false)
    await cluster.agree(['second'])
  })

  it.each([false, true])(
    'let exactly one of several concurrent swaps of a pin succeed, with a Go leader: %s',
    async (isGo) => {
      cluster.hasGoLeader = isGo
      const servers = await cluster.three()
      await servers[0].raft.logPin(pin(1, 'first'))
      await cluster.agree(['first'])
      const before = await servers[0].raft.state.get(testCid(1))
      // A Go leader cannot check the swaps, so only those of one peer run at a time.
      for (const group of isGo ? servers.map((server) => [server]) : [servers]) {
        const answers = group.flatMap(({ peerId, raft }) =>
          [1, 2, 3].slice(isGo ? 2 : 0).map(async (n) => raft.swapPin(before, pin(1, `${peerId} ${n}`)))
        )
        const won = (await Promise.all(answers)).filter(Boolean).length
        expect(won).toBe(group.includes(servers[0]) ? 1 : 0)
        await until(
          'all have it',
          async () => new Set(await Promise.all(servers.map((each) => each.names()))).size === 1
        )
      }
    }
  )

  it('lose nothing by a wiped disk: its peer may not vote before it has caught up', async () => {
    const [a, b, c] = await cluster.three()
    await cluster.stop('c')
    await a.raft.logPin(pin(1))
    await cluster.agree(['pin 1'])
    await cluster.stop('a')
    const wiped = await cluster.wipe(b)
    const behind = await cluster.restart(c)
    await until('they have had the time for an election', () => [wiped, behind].every(({ raft }) => raft.outage))
    expect(wiped.lines.at(-1)).toContain('This peer started without Raft data')
    await cluster.restart(a)
    await cluster.agree(['pin 1'])
  })

  it('bring a wiped peer up to date although the leader remembers its old log', async () => {
    const [a, b, c] = await cluster.three()
    await a.raft.logPin(pin(1))
    await cluster.agree(['pin 1'])
    const follower = [a, b, c].find((server) => server !== cluster.leader()) ?? a
    await cluster.wipe(follower)
    await cluster.agree(['pin 1'])
  })

  it('ignore a peer that has forced a new cluster, and can join it', async () => {
    const [a, b, c] = await cluster.three()
    await a.raft.logPin(pin(1))
    await cluster.agree(['pin 1'])
    for (const id of ['a', 'b', 'c']) await cluster.stop(id)
    await a.datastore.open()
    await a.raft.forceNewCluster()
    await a.datastore.close()
    const first = await cluster.restart(a)
    await first.raft.logPin(pin(2))

    // Most members of the old cluster come back, and form their own cluster.
    const lost = await cluster.restart(b)
    const other = await cluster.restart(c)
    await lost.raft.logPin(pin(3))
    await until('it is told', () => first.lines.some((line) => line.includes('log has diverged')))
    await first.raft.logPin(pin(4))
    expect(first.lines.filter((line) => / is the leader in term /.test(line))).toHaveLength(1)
    expect(await first.names()).toBe('pin 1,pin 2,pin 4')
    expect(first.raft.fault).toBeUndefined()

    // A single server learns that it is no longer a member, and discards its state when it joins.
    await cluster.stop(other.peerId)
    await until('it is told', async () => lost.raft.isRemoved())
    const joined = await cluster.restart(
      { ...lost, init: { ...lost.init, bootstrapPeers: ['a'] } },
      { isStaging: true }
    )
    await first.raft.addPeer('b')
    await joined.raft.ready()
    await cluster.agree(['pin 1', 'pin 2', 'pin 4'])
  })
})
