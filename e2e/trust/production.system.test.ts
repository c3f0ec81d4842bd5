/** The failures of a production cluster. `e2e/docs/guides.shared.ts` creates one by its guide, with TLS. */
import { randomBytes } from 'node:crypto'
import { cpSync, existsSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseCid } from '@ipfs-cluster/api'
import { describe, expect, it } from '@jest/globals'
import { needs } from '../../scripts/jest/needs.ts'
import { rawCid } from '../harness/cids.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { Follower } from '../harness/follower.ts'
import { discardUnpinned } from '../harness/garbage.ts'
import { Machines } from '../harness/machines.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer, PeerOptions } from '../harness/peer.ts'
import { Program, runProgram } from '../harness/process.ts'
import type { Outcome } from '../harness/process.ts'
import { LONG_GRACE_PERIOD } from '../harness/safeguards.ts'
import { storesIntact } from '../harness/stored-dag.ts'
import { until } from '../harness/until.ts'
import { ipfsPins } from '../harness/pins.ts'
import { accept, invite, localCtl, tryCtl, untilHealthy } from './production.shared.ts'

/** Only the commands of the operator move replicas. */
const ENV = { ...LONG_GRACE_PERIOD, CLUSTER_PEERWATCHINTERVAL: '1s' }

/** Calls {@link discardUnpinned} with the token of a new user. */
async function discardAsAdministrator(peers: readonly [Peer, ...Peer[]]): Promise<void> {
  await localCtl(peers[0], 'user', 'add', 'operator', '--role=admin')
  const token = await localCtl(peers[0], 'token', 'add', '--user=operator')
  const headers = { authorization: `Bearer ${token}` }
  for (const { rest } of peers) await until(async () => (await fetch(`${rest}/whoami`, { headers })).ok)
  await discardUnpinned(peers, token)
}

function untilListed(peer: Peer, cid: string): Promise<void> {
  return until(async () => (await localCtl(peer, 'pin', 'ls')).includes(cid))
}

/** Waits until a change of a pin is committed. Until its election timeout, a member can still name a dead leader. */
function untilCommitting(peer: Peer, cid: string): Promise<void> {
  return until(async () => (await tryCtl(peer, 'pin', 'set', '--name', 'renamed', cid)).code === 0)
}

for (const consensus of ['crdt', 'raft'])
  needs('namespaces').describe(`a production cluster with ${consensus}`, () => {
    it('replaces a dead machine, whose key can no longer write, also through a peer that was down', async () => {
      await using machines = await Machines.open()
      await using cluster = new TestCluster({ env: { ...ENV, CLUSTER_IPFSNODE_PROFILE: 'private' } })
      const place = async (): Promise<Partial<PeerOptions>> => ({ ...(await machines.add()), ipfsPort: undefined })
      const init = ['--production', '--consensus', consensus, '--tag', 'region=eu']
      const first = await cluster.make(OUR_BINS, { ...(await place()), init })
      await first.start()
      const dead = await accept(cluster, await invite(first, '--tag', 'region=us'), await place())
      const absent = await accept(cluster, await invite(dead, '--tag', 'region=ap'), await place())
      await localCtl(first, 'policy', 'add', 'two', '--rmin=2', '--rmax=2', '--spread=region=2')
      await localCtl(first, 'policy', 'set', 'two', '--default')
      await untilHealthy(first)
      for (const { rest, ipfsRpc, ipfsProxy } of cluster.peers) {
        expect((await fetch(`${rest}/pins`)).status).toBe(401)
        expect((await fetch(`${ipfsProxy}/pin/ls`, { method: 'POST' })).status).toBe(401)
        expect((await fetch(`${ipfsRpc}/pin/ls`, { method: 'POST' })).status).toBe(403)
      }
      expect(statSync(join(first.directory, 'peer/run')).mode & 0o777).toBe(0o700)
      const file = join(first.directory, 'file')
      const content = randomBytes(1000)
      writeFileSync(file, content)
      const cid = await localCtl(
        first,
        'add',
        '-Q',
        '--wait',
        '--rmin=2',
        '--rmax=2',
        '--allocations',
        `${first.id},${dead.id}`,
        file
      )
      const directory = join(first.directory, 'followers')
      const follower = new Follower({ directory, namespace: (await machines.add()).namespace })
      await using stack = new AsyncDisposableStack()
      stack.defer(() => follower.dispose())
      if (consensus === 'crdt') await follower.run('--init', await invite(first, '--follower'))
      else expect((await tryCtl(first, 'peers', 'invite', '--follower')).stderr).toContain('cannot invite a follower')

      await dead.killWithNode()
      // Raft needs the vote of the third peer for the removal.
      if (consensus === 'crdt') await absent.stop()
      else await untilCommitting(first, cid)
      await localCtl(first, 'peers', 'rm', 'peer1')
      if (consensus === 'raft') await absent.stop()
      const token = await invite(first, '--tag', 'region=us')
      const spare = await cluster.make(OUR_BINS, { ...(await place()), init: ['--join', token] })
      await Promise.all([spare.start(), dead.start('rest'), absent.start()])
      await tryCtl(
        dead,
        '--timeout=5',
        'pin',
        'add',
        '--no-status',
        '--rmin=-1',
        '--rmax=-1',
        rawCid('old key').toString()
      )
      const everywhere = await localCtl(spare, 'add', '-Q', '--rmin=-1', '--rmax=-1', '--cid-version=1', file)
      for (const peer of [first, absent, spare]) {
        await untilListed(peer, everywhere)
        expect(await localCtl(peer, 'pin', 'ls', '--count')).toBe('2')
      }
      if (consensus === 'crdt') {
        await until(async () => (await follower.pinned()).includes(everywhere))
        expect((await tryCtl(first, 'peers', 'set', '--trust', follower.id)).stderr).toContain('is a follower')
        await follower.stop()
      }
      await untilHealthy(absent)
      await until(async () => (await tryCtl(first, 'verify', cid)).code === 0)
      expect((await absent.service(['doctor'])).stdout).not.toMatch(/^(warn|fail) +(peers|trust)/m)
      await discardAsAdministrator([first, absent, spare])
      await first.killWithNode()
      expect(content.equals(await (await fetch(`${spare.gateway}/ipfs/${cid}`)).bytes())).toBe(true)
    })

    it('does not trust a peer that has only the secret', async () => {
      await using cluster = new TestCluster({ env: ENV })
      const first = await cluster.add(OUR_BINS, { init: ['--production', '--consensus', consensus] })
      const outsider = await cluster.make(OUR_BINS, { init: ['--consensus', consensus] })
      await outsider.start('rest', ['--bootstrap', first.swarmAddress])
      const cid = rawCid('outsider').toString()
      await outsider.daemon.waitFor(consensus === 'raft' ? /was not invited/ : /not trusted by/)
      if (consensus === 'crdt') {
        expect((await outsider.ctl('pin', 'add', cid)).stdout).toMatch(/Code: 503\n.*not trusted by peer0/)
        await outsider.ctl('peers', 'set', '--trust', outsider.id)
        expect((await tryCtl(first, 'health', 'checks')).stdout).toContain(`peers set --trust ${outsider.id}`)
      }

      await localCtl(first, 'peers', 'set', '--trust', outsider.id)
      await until(async () => (await tryCtl(outsider, 'pin', 'add', '--no-status', cid)).code === 0)
      await untilListed(first, cid)
      expect((await fetch(`${outsider.rest}/pins`)).status).toBe(401)
    })
  })

needs('namespaces').describe('a production cluster with the default addresses', () => {
  it('listens on IPv6 too, and restarts on a machine that has lost it', async () => {
    using directory = temporaryDirectory()
    await using machines = await Machines.open()
    await using stack = new AsyncDisposableStack()
    const service = join(OUR_BINS, 'ipfs-cluster-service')
    const start = async (options: Parameters<typeof runProgram>[2]): Promise<Program> => {
      const daemon = new Program(service, ['daemon'], options)
      stack.defer(async () => void (await daemon.stop()))
      await daemon.waitFor(/PINSVCAPI/, 60_000)
      await daemon.waitFor(/IPFS Cluster is READY/, 60_000)
      return daemon
    }
    let kind = ['--production', '--embedded-ipfs']
    for (const name of ['first', 'invited']) {
      const { namespace } = await machines.add()
      const options = { env: { IPFS_CLUSTER_PATH: join(directory.path, name) }, prefix: namespace.prefix }
      const init = await runProgram(service, ['init', ...kind, '--api-address', '0.0.0.0:9094'], options)
      expect(init).toMatchObject({ code: 0 })
      const daemon = await start(options)
      const listening = namespace.run('ss', '-Hltn6').match(/(?<=\[::\]:)\d+/g)
      expect(listening?.sort()).toEqual(['4001', '9094', '9096'])
      if (name === 'first') {
        const { stdout } = await runProgram(join(OUR_BINS, 'ipfs-cluster-ctl'), ['peers', 'invite'], options)
        kind = ['--join', /icj_[\w-]+/.exec(stdout)?.[0] ?? '']
        continue
      }
      await daemon.stop()
      namespace.run('sh', '-c', 'echo 1 > /proc/sys/net/ipv6/conf/all/disable_ipv6')
      await start(options)
      expect((await runProgram(service, ['doctor'], options)).stdout).not.toMatch(/^(warn|fail) +(ports|peers)/m)
    }
  })
})

describe('a revocation', () => {
  it.each(['crdt', 'raft'])(
    'keeps the last replica of a running peer, and survives a lost file, with %s',
    async (consensus) => {
      await using cluster = new TestCluster({ env: { ...ENV, CLUSTER_IPFSNODE_PROFILE: 'private' } })
      const embedded = { ipfsPort: undefined }
      const founder = await cluster.add(OUR_BINS, { ...embedded, init: ['--production', '--consensus', consensus] })
      const other = await accept(cluster, await invite(founder), embedded)
      await untilHealthy(founder)
      const file = join(founder.directory, 'file')
      writeFileSync(file, randomBytes(1000))
      const cid = await localCtl(founder, 'add', '-Q', '--wait', '--rmin=1', '--rmax=1', '--allocations=peer0', file)
      await untilListed(other, cid)
      expect((await tryCtl(other, 'peers', 'rm', 'peer0')).stdout).toContain('content would become unavailable')

      // A cordoned peer gets no replica before the founder is down.
      await localCtl(other, 'peers', 'cordon', 'peer1')
      expect((await tryCtl(other, 'peers', 'rm', '--revoke', 'peer0')).stderr).toContain('1 pin would be unavailable')
      await Promise.all([consensus === 'raft' ? founder.daemon.exited : founder.stop(), other.stop()])
      rmSync(join(other.directory, 'peer/facts.json'))
      await other.start()
      expect((await tryCtl(other, 'peers', 'set', '--trust', founder.id)).stderr).toContain('was revoked')
      await founder.start('rest')
      await localCtl(other, 'peers', 'cordon', '--cancel', 'peer1')
      await until(async () => (await tryCtl(other, 'verify', cid)).code === 0)
      await discardAsAdministrator([other])
      expect(await storesIntact(other, parseCid(cid))).toBe(true)
    }
  )
})

describe('an invitation', () => {
  it('works once, and its errors change nothing', async () => {
    await using cluster = new TestCluster({ env: ENV })
    await using foreign = new TestCluster()
    const first = await cluster.add(OUR_BINS, { init: ['--production'] })
    const other = await foreign.add(OUR_BINS, { init: ['--production'] })
    const expired = await invite(first, '--expire-in=1s')
    const token = await invite(first)
    const unreachable = await invite(other)
    const path = join(first.directory, 'new')
    const service = join(OUR_BINS, 'ipfs-cluster-service')
    const tryJoin = (args: string[], env = {}, stdin = ''): Promise<Outcome> =>
      runProgram(service, ['--config', path, 'init', '--join', ...args], { env, stdin })
    const expectRefusal = async (message: string, args: string[], env = {}): Promise<void> => {
      const { code, stderr } = await tryJoin(args, env)
      expect({ code, stderr, exists: existsSync(path) }).toEqual({
        code: 1,
        stderr: expect.stringContaining(message),
        exists: false
      })
      expect(stderr).not.toContain(args[0]?.slice(4, 60))
    }
    await expectRefusal('incomplete or mistyped', [token.slice(0, -10)])
    await expectRefusal('needs a token', [token.slice(1)])
    await expectRefusal('for a follower', [await invite(first, '--follower')])
    await expectRefusal('for another cluster', [token], { CLUSTER_SECRET: foreign.secret })
    await expectRefusal('must be set together', [token, '--tls-cert', 'api.crt'])
    await expectRefusal('cannot be used with --join', [token, '--consensus', 'raft'])
    await expectRefusal('expired at', [expired])
    await other.stop()
    await expectRefusal('cannot reach the inviting peer', [unreachable])

    expect(await tryJoin(['-'], {}, token)).toMatchObject({ code: 0 })
    expect((await tryJoin([token])).stderr).toContain('already contains a peer')
    // A killed join leaves at least the identity.
    const done = join(first.directory, 'done')
    cpSync(path, done, { recursive: true })
    for (const name of readdirSync(path)) if (name !== 'identity.json') rmSync(join(path, name))
    await first.kill()
    await first.start()
    expect(await tryJoin([token])).toMatchObject({ code: 0 })
    expect(readdirSync(path)).toEqual(readdirSync(done))
    rmSync(path, { recursive: true })
    await expectRefusal('already used', [token])
    expect(first.daemon.stderr).not.toContain(token)
  })
})

describe('the health of writes', () => {
  it('is reported beforehand and during an outage, after which a pin reaches its maximum', async () => {
    await using cluster = new TestCluster({ env: ENV })
    const first = await cluster.add(OUR_BINS, { init: ['--production'] })
    const second = await accept(cluster, await invite(first))
    await untilHealthy(first)
    expect(await localCtl(first, 'policy', 'add', 'both', '--rmin=2')).toContain('refused while peer0 or peer1 is down')
    await localCtl(first, 'policy', 'set', 'both', '--default')
    expect(await localCtl(first, 'safety', '--without', 'peer1')).toContain('default settings are refused')
    expect((await tryCtl(first, 'peers', 'maintenance', 'peer1')).stderr).toContain('default settings are refused')
    await second.stop()

    const cid = rawCid('during the outage').toString()
    expect((await tryCtl(first, 'pin', 'add', cid)).stdout).toContain('Code: 409')
    // A peer that has just started reports problems as unknown.
    await until(async () => !(await tryCtl(first, 'health', 'checks')).stdout.includes('has just started'))
    expect(await tryCtl(first, 'health', 'checks')).toMatchObject({
      code: 2,
      stdout: expect.stringMatching(/writes[^]*return peer1 to service/i)
    })
    expect((await first.service(['doctor'])).stdout).toMatch(/^fail +writes/m)
    await localCtl(first, 'pin', 'add', '--no-status', '--rmin=1', '--rmax=2', cid)
    await second.start()
    await localCtl(first, 'peers', 'maintenance', '--cancel', 'peer1')
    await until(async () => (await ipfsPins(second.ipfsRpc)).includes(cid))
  })
})
