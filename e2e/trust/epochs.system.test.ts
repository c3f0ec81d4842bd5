/** A compromised trusted peer: its revocation, and the drill of docs/how-to/secure.md#recover-from-a-compromised-peer. */
import { hash } from 'node:crypto'
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { peerIdFromBytes } from '@ipfs-cluster/api'
import { describe, expect, it } from '@jest/globals'
import { needs } from '../../scripts/jest/needs.ts'
import { rawCid } from '../harness/cids.ts'
import { TestCluster } from '../harness/cluster.ts'
import { Follower } from '../harness/follower.ts'
import { Machines } from '../harness/machines.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { runProgram } from '../harness/process.ts'
import { LONG_GRACE_PERIOD } from '../harness/safeguards.ts'
import { until } from '../harness/until.ts'
import { accept, invite, localCtl, tryCtl, untilHealthy } from './production.shared.ts'

const ENV = { ...LONG_GRACE_PERIOD, CLUSTER_PEERWATCHINTERVAL: '1s' }

function factsPath(peer: Peer): string {
  return join(peer.directory, 'peer/facts.json')
}

function readFacts(peer: Peer): { epoch?: number; trusted: string[]; revoked?: string[] } {
  return JSON.parse(readFileSync(factsPath(peer), 'utf8')) as ReturnType<typeof readFacts>
}

function invented(kind: string, length: number): string[] {
  const key = (n: number): Buffer => hash('sha256', `${kind} ${n}`, 'buffer')
  return Array.from({ length }, (_, n) => peerIdFromBytes(Buffer.concat([Buffer.from('002408011220', 'hex'), key(n)])))
}

/** Fills each kind of fact of a stopped peer beyond its budget. */
function pad(peer: Peer): void {
  const facts = readFacts(peer)
  const drain = { version: 1, kind: 'drain', at: 1 }
  const padded = {
    ...facts,
    trusted: [...facts.trusted, ...invented('trusted', 4000)],
    followers: invented('follower', 2000),
    revoked: invented('revoked', 12_000),
    tags: Object.fromEntries(invented('tagged', 5000).map((id) => [id, { version: 1, tags: { region: 'eu' } }])),
    scheduling: Object.fromEntries(invented('drained', 3000).map((id) => [id, drain]))
  }
  writeFileSync(factsPath(peer), JSON.stringify(padded))
}

function tryPin(peer: Peer, name: string): ReturnType<typeof tryCtl> {
  return tryCtl(peer, '--timeout=5', 'pin', 'add', '--no-status', '--rmin=-1', '--rmax=-1', rawCid(name).toString())
}

async function hasPin(peer: Peer, name: string): Promise<boolean> {
  return (await localCtl(peer, 'pin', 'ls')).includes(rawCid(name).toString())
}

async function replicate(from: Peer, to: readonly Peer[], name: string): Promise<void> {
  await until(async () => (await tryPin(from, name)).code === 0)
  for (const peer of to) await until(() => hasPin(peer, name))
}

function newEpoch(peer: Peer, ...args: string[]): ReturnType<Peer['service']> {
  return peer.service(['access', 'new-epoch', ...args])
}

describe.each(['crdt', 'raft'])('a compromised peer with %s', (consensus) => {
  const init = ['--production', '--consensus', consensus]

  it('blocks neither its revocation, nor its spread, nor an invitation by filling the facts', async () => {
    await using cluster = new TestCluster({ env: ENV })
    const first = await cluster.add(OUR_BINS, { init })
    const absent = await accept(cluster, await invite(first))
    const attacker = await accept(cluster, await invite(first))
    await attacker.stop()
    pad(attacker)
    await attacker.start()
    for (const peer of [first, absent]) await until(async () => readFacts(peer).trusted.length > 2000)
    expect((await tryCtl(first, 'health', 'checks')).stdout).toContain('the cluster facts are full')

    // Raft needs the vote of that peer for the removal.
    if (consensus === 'crdt') await absent.stop()
    await localCtl(first, 'peers', 'rm', '--revoke', attacker.id)
    if (consensus === 'crdt') await absent.start()
    const spare = await accept(cluster, await invite(first))
    await tryPin(attacker, 'revoked')
    await replicate(spare, [first, absent], 'invited')
    for (const peer of [first, absent, spare]) {
      await until(async () => readFacts(peer).trusted.includes(spare.id))
      expect([readFacts(peer).revoked?.includes(attacker.id), await hasPin(peer, 'revoked')]).toEqual([true, false])
    }
  })

  it('loses its accomplice and its revocations in a new epoch, which refuses a peer that lacks it', async () => {
    await using cluster = new TestCluster({ env: ENV })
    const first = await cluster.add(OUR_BINS, { init })
    const second = await accept(cluster, await invite(first))
    const late = await accept(cluster, await invite(first))
    const attacker = await accept(cluster, await invite(first))
    const unused = await invite(first)
    const accomplice = await cluster.make(OUR_BINS, { init: ['--join', await invite(attacker)] })
    await replicate(attacker, [first, second, late], 'before')
    await attacker.stop()
    const [former = ''] = invented('former', 1)
    writeFileSync(factsPath(attacker), JSON.stringify({ ...readFacts(attacker), revoked: [former, second.id] }))
    await attacker.start('rest')
    await until(async () => readFacts(first).revoked?.includes(second.id) === true)
    const staying = [first, second, late]
    const args = ['1', '--trusted-peers', staying.map(({ id }) => id).join(), '--revoked-peers', attacker.id]
    expect((await newEpoch(first, ...args)).code).toBe(1)
    for (const peer of [...staying, attacker]) await peer.stop()
    copyFileSync(factsPath(first), join(first.directory, 'old-facts'))

    expect((await newEpoch(first, ...args)).stderr).toContain(`revoked earlier: ${former}.`)
    expect((await newEpoch(first, '1', '--trusted-peers', second.id)).stderr).toContain('must name all peers that stay')
    args.push('--earlier-revocations=keep')
    expect((await newEpoch(first, ...args)).stderr).toContain(`no longer trusted: ${accomplice.id}`)
    expect((await newEpoch(first, ...args)).stderr).toContain('already in epoch 1')
    await newEpoch(second, ...args)
    // Claiming the epoch gains nothing.
    writeFileSync(factsPath(attacker), JSON.stringify({ ...readFacts(attacker), epoch: 1 }))
    await Promise.all([...staying, attacker].map((peer) => peer.start('rest')))
    await first.daemon.waitFor(/older epoch 0/)
    await until(async () => (await tryPin(late, 'outdated')).stdout.includes('newer epoch 1'))
    await until(async () => (await tryCtl(first, 'health', 'checks')).stdout.includes('refuse peer2'))
    expect(readFacts(late).epoch).toBeUndefined()
    await late.stop()
    await newEpoch(late, ...args)
    await late.start()

    await tryPin(attacker, 'attack')
    await replicate(second, [first, late], 'after')
    if (consensus === 'raft') await localCtl(first, 'peers', 'rm', '--revoke', attacker.id)
    await expect(cluster.make(OUR_BINS, { init: ['--join', unused] })).rejects.toThrow('earlier epoch')
    await accomplice.start('rest')
    await tryPin(accomplice, 'attack')
    const spare = await accept(cluster, await invite(late))
    await replicate(spare, staying, 'invited')
    for (const peer of staying) expect(await hasPin(peer, 'attack')).toBe(false)
    expect((await fetch(`${first.rest}/pins`)).status).toBe(401)
    await Promise.all([accomplice.stop(), attacker.stop()])
    await untilHealthy(second)

    // A backup of the file does not bring back the old epoch.
    await first.stop()
    copyFileSync(join(first.directory, 'old-facts'), factsPath(first))
    await first.start()
    await until(async () => readFacts(first).epoch === 1)
    expect(readFacts(first).revoked).toEqual([attacker.id, former])
  })
})

needs('namespaces').describe('a follower', () => {
  it('discards the facts and the pins of the attacker in a new epoch', async () => {
    await using machines = await Machines.open()
    await using cluster = new TestCluster({ env: { ...ENV, CLUSTER_IPFSNODE_PROFILE: 'private' } })
    const first = await cluster.make(OUR_BINS, {
      ...(await machines.add()),
      ipfsPort: undefined,
      init: ['--production']
    })
    await first.start()
    const directory = join(first.directory, 'followers')
    const follower = new Follower({ directory, namespace: (await machines.add()).namespace })
    await using stack = new AsyncDisposableStack()
    stack.defer(() => follower.dispose())
    await follower.run('--init', await invite(first, '--follower'))
    const attacker = await accept(cluster, await invite(first), { ...(await machines.add()), ipfsPort: undefined })
    await until(async () => readFileSync(join(follower.home, 'facts.json'), 'utf8').includes(attacker.id))
    await until(async () => (await localCtl(attacker, 'peers', 'ls')).includes(`${follower.id} |`))
    await first.stop()
    await until(async () => (await tryPin(attacker, 'attack')).code === 0)
    await until(async () => (await follower.command('list')).stdout.includes(rawCid('attack').toString()))
    await Promise.all([follower.stop(), attacker.stop()])
    writeFileSync(join(follower.home, 'facts.json'), JSON.stringify({ revoked: [first.id] }))

    const args = ['access', 'new-epoch', '1', '--trusted-peers', first.id, '--revoked-peers', attacker.id]
    await first.service(args)
    const service = join(OUR_BINS, 'ipfs-cluster-service')
    expect(await runProgram(service, ['--config', follower.home, ...args])).toMatchObject({ code: 0 })
    await first.start()
    await follower.run()
    const file = join(first.directory, 'file')
    writeFileSync(file, 'after the epoch')
    const cid = await localCtl(first, 'add', '-Q', '--rmin=-1', '--rmax=-1', file)
    await until(async () => (await follower.pinned()).includes(cid))
    expect((await follower.command('list')).stdout).not.toContain(rawCid('attack').toString())
  })
})

it('shows a trusted peer that declares itself a follower, also while it is down', async () => {
  await using cluster = new TestCluster({ env: ENV })
  const first = await cluster.add(OUR_BINS, { init: ['--production'] })
  const hidden = await cluster.make(OUR_BINS, { init: ['--join', await invite(first)] })
  expect((await tryCtl(first, 'health', 'checks')).stdout).not.toContain('new or outdated datastore')
  hidden.env['CLUSTER_FOLLOWERMODE'] = 'true'
  await hidden.start()
  const line = `Also trusted, although not a writing member: ${hidden.id}`
  await until(async () => (await localCtl(first, 'overview')).includes(line))
  await hidden.stop()
  await until(async () => (await localCtl(first, 'peers', 'ls', '--all')).includes('| Down'))
  expect(await localCtl(first, 'overview')).toContain(line)
})
