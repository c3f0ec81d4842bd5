import { until } from '@ipfs-cluster/testing/until'
import { afterEach, describe, expect, it, jest } from '@jest/globals'
import { EntryType } from '../../../../lib/raft/src/core/types.ts'
import type { Request } from '../../../../lib/raft/src/core/types.ts'
import { encodeLogOp } from '../../../src/consensus/raft/log-op.ts'
import { RaftServer } from '../../../../lib/raft/src/server.ts'
import { Cluster, pin } from './raft-cluster.ts'
import type { Server } from './raft-cluster.ts'

let cluster = new Cluster()
afterEach(async () => {
  jest.restoreAllMocks()
  await cluster[Symbol.asyncDispose]()
  cluster = new Cluster()
})

const term = Number.MAX_SAFE_INTEGER
const last = { index: 1000, term }
const entry = { index: 1001, term, type: EntryType.command, data: encodeLogOp({ type: 'pin', pin: pin(9) }) }
const ATTACKS: readonly Request[] = [
  { type: 'append', term, previous: { index: 0, term: 0 }, entries: [], commit: 0 },
  { type: 'append', term, previous: last, entries: [entry], commit: 1001 },
  { type: 'vote', term, last, isTransfer: true },
  { type: 'preVote', term, last }
]

async function expectIgnored(from: string, { peerId }: Server): Promise<void> {
  for (const request of ATTACKS) {
    const response = await cluster.send(from, peerId, request)
    expect(response.success).toBe(false)
    expect(response.term).toBeLessThan(term)
  }
}

async function join(member: Server, peerId: string): Promise<Server> {
  const server = await cluster.add(peerId, { isStaging: true, bootstrapPeers: [member.peerId] })
  await member.raft.addPeer(peerId)
  await server.raft.ready()
  return server
}

describe('a peer that is not a member', () => {
  it('is ignored by leader and followers, and logged once', async () => {
    const servers = await cluster.three()
    for (const server of servers) {
      await expectIgnored('stranger', server)
      expect(server.raft.isTrusted('stranger')).toBe(false)
      expect(server.lines.filter((line) => line.includes('stranger'))).toHaveLength(1)
    }
    await servers[0].raft.logPin(pin(1))
    await cluster.agree(['pin 1'])
  })

  it('is ignored during quorum loss', async () => {
    const [a] = await cluster.three()
    await cluster.stop('b')
    await cluster.stop('c')
    await until(() => a.raft.outage !== undefined)
    await expectIgnored('stranger', a)
  })

  it('cannot take over a peer that waits to be added', async () => {
    const a = await cluster.add('a')
    await a.raft.ready()
    await expectIgnored('stranger', await cluster.add('b', { isStaging: true, bootstrapPeers: ['a'] }))
    await a.raft.addPeer('b')
    expect(a.raft.isTrusted('b')).toBe(true)
  })

  it('cannot raise the term while it is being added', async () => {
    const a = await cluster.add('a', { waitForLeaderTimeout: 500 })
    await a.raft.ready()
    await cluster.add('b', { isStaging: true })
    const respond = jest.spyOn(RaftServer.prototype, 'handleRequest').mockResolvedValue({ term, success: false })
    await expect(a.raft.addPeer('b')).rejects.toThrow('was not added')
    expect(respond).toHaveBeenCalled()
    expect(a.lines.join()).not.toContain(String(term))
  })

  it('is not trusted after its removal', async () => {
    const [a] = await cluster.three()
    await a.raft.removePeer('c')
    await cluster.stop('c')
    await a.raft.logPin(pin(1))
    expect(a.raft.isTrusted('c')).toBe(false)
    await expectIgnored('c', a)
  })
})

it('a lagging peer catches up although all members that it knows were replaced', async () => {
  const [a, b, c] = await cluster.three()
  await a.raft.logPin(pin(1))
  await cluster.agree(['pin 1'])
  await cluster.stop('a')
  const d = await join(b, 'd')
  await join(c, 'e')
  for (const old of ['b', 'c']) {
    await d.raft.removePeer(old)
    await cluster.stop(old)
  }
  await d.raft.logPin(pin(2))
  await cluster.restart(a)
  await cluster.agree(['pin 1', 'pin 2'])
})

it('a revoked leader loses its followers, and cannot join again until that is undone', async () => {
  const servers = await cluster.three()
  const revoked = cluster.leader()!
  const others = servers.filter((server) => server !== revoked) as [Server, Server]
  for (const { raft } of others) raft.setTrust({ trusted: [], revoked: [revoked.peerId] })
  await until(() => others.some(({ raft, peerId }) => raft.leader === peerId))
  const [{ raft }] = others
  expect(raft.isTrusted(revoked.peerId)).toBe(false)
  await expect(cluster.send(revoked.peerId, others[0].peerId, ATTACKS[0]!)).rejects.toThrow()
  await raft.removePeer(revoked.peerId)
  await expect(raft.addPeer(revoked.peerId)).rejects.toThrow('it is revoked')
  await cluster.stop(revoked.peerId)
  for (const other of others) other.raft.setTrust({ trusted: [], revoked: [] })
  await join(others[0], revoked.peerId)
})
