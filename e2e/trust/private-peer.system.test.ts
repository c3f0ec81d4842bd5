/** A peer with the private profile among members that would publish its content. */
import { randomBytes } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { ctl } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { call, failingChecks, identityOf, PublicNetwork } from '../harness/public-network.ts'
import type { PublicPeer } from '../harness/public-network.ts'
import { until } from '../harness/until.ts'

const PRIVATE = { CLUSTER_IPFSNODE_PROFILE: 'private' }

function randomFile(peer: Peer, size = 1000): string {
  const file = join(peer.directory, 'file')
  writeFileSync(file, randomBytes(size))
  return file
}

async function add(peer: Peer, flags: string, size?: number): Promise<string> {
  return (await ctl(peer, `add -Q --wait ${flags} ${randomFile(peer, size)}`)).trim()
}

async function untilKnown(peer: Peer, ...others: Peer[]): Promise<void> {
  for (const name of ['ping', 'freespace', 'tag:group']) {
    await until(async () => {
      const text = await ctl(peer, `health metrics ${name}`)
      return others.every(({ id }) => text.includes(id))
    })
  }
}

async function nodesOf(peer: Peer): Promise<string> {
  return String(await call(peer.ipfsRpc, 'swarm/peers'))
}

async function untilNodesConnect(peer: Peer, other: Peer): Promise<void> {
  const { ID } = await identityOf(other.ipfsRpc)
  await until(async () => (await nodesOf(peer)).includes(ID))
}

async function expectWithheld(peer: Peer, cid: string): Promise<void> {
  await expect(call(peer.ipfsRpc, `block/get?arg=${cid}&timeout=2s`)).rejects.toThrow('deadline exceeded')
}

needs('kubo', 'nftables').describe('a private peer', () => {
  let network: PublicNetwork

  beforeEach(async () => {
    network = await PublicNetwork.open(pathOf('kubo'), 0)
  })
  afterEach(() => network[Symbol.asyncDispose]())

  it('joins a public cluster, fetches from it, and sends it nothing until the operator allows that', async () => {
    const first = await network.addPeer('public')
    const { peer: kubo } = await network.addPeer('public', { joins: first, kubo: await network.addKubo('public') })
    const { peer } = await network.addPeer('public', { joins: first, env: PRIVATE })
    await untilKnown(peer, first.peer, kubo)
    await untilKnown(first.peer, peer, kubo)
    for (const other of [first.peer, kubo]) await untilNodesConnect(peer, other)

    await add(first.peer, '--local')
    const shared = await add(first.peer, '--rmin 2 --rmax 2')
    expect(await ctl(first.peer, `--enc json pin ls ${shared}`)).not.toContain(peer.id)
    for (const other of [first.peer, kubo]) expect(await failingChecks(other)).not.toHaveProperty('privacy')

    const secrets = [await add(peer, '--rmin -1 --rmax -1'), await add(peer, '--rmin 1 --rmax 3', 3_000_000)]
    await Promise.all(secrets.flatMap((cid) => [expectWithheld(first.peer, cid), expectWithheld(kubo, cid)]))
    const { code, stderr } = await peer.ctl('add', '--rmin=2', '--rmax=2', randomFile(peer))
    expect(code).not.toBe(0)
    expect(stderr).toContain('peer0 (its IPFS node is public)')
    expect(stderr).toContain('peer1 (its IPFS node is not known to be private)')
    for (const command of ['add', 'pin add', 'pin set']) {
      const target = command === 'add' ? randomFile(peer) : (secrets[1] ?? '')
      const named = await peer.ctl(...command.split(' '), '--replication=1', '--allocations=peer0', target)
      const refusal = { code: 2, stderr: expect.stringMatching(/peer0 .*its IPFS node is public/) }
      expect([command, named]).toMatchObject([command, refusal])
    }
    expect((await failingChecks(peer))['privacy']).toContain('on peer0 is public, so it gets no content from peer2')
    await peer.daemon.waitFor(/refusing to send content to peer0 .*its IPFS node is public/)

    await peer.stop()
    peer.env['CLUSTER_IPFSNODE_REFUSEPUBLICNODES'] = 'false'
    await peer.start()
    await call(kubo.ipfsRpc, `block/get?arg=${secrets[1]}`)
  })

  it('stops serving a member that changes its profile, and disconnects one that changes its cluster', async () => {
    const first = await network.addPeer('public', { env: PRIVATE })
    const { peer: member } = await network.addPeer('public', { joins: first, env: PRIVATE })
    const { peer } = first
    await untilKnown(peer, member)
    await untilNodesConnect(peer, member)
    await add(peer, '--rmin 2 --rmax 2')
    async function restartWith(env: Record<string, string>): Promise<void> {
      await member.stop()
      Object.assign(member.env, env)
      await member.start()
    }

    const earlier = await add(peer, '--rmin 1 --rmax 1 --allocations peer0')
    await restartWith({ CLUSTER_IPFSNODE_PROFILE: 'online' })
    const later = await add(peer, '--rmin -1 --rmax -1')
    await untilNodesConnect(peer, member)
    await Promise.all([expectWithheld(member, earlier), expectWithheld(member, later)])

    await restartWith({ ...PRIVATE, CLUSTER_CRDT_CLUSTERNAME: 'other' })
    await until(async () => (await ctl(peer, '--enc json health metrics ping')).includes('other'))
    const own = await identityOf(peer.ipfsRpc)
    await call(member.ipfsRpc, `cluster/members?arg=${own.ID}`)
    const { ID } = await identityOf(member.ipfsRpc)
    await until(async () => {
      const dial = call(peer.ipfsRpc, `swarm/connect?arg=/ip4/43.0.0.1/tcp/4001/p2p/${ID}`)
      return dial.then(() => false, Boolean)
    })
    await expectWithheld(member, await add(peer, '--rmin -1 --rmax -1'))
  })

  it('with a swarm key sends content only to a Kubo that has the key', async () => {
    const key = `/key/swarm/psk/1.0.0/\n/base16/\n${randomBytes(32).toString('hex')}\n`
    const prepare = ({ peer }: PublicPeer): void => {
      mkdirSync(join(peer.directory, 'peer/ipfs'))
      writeFileSync(join(peer.directory, 'peer/ipfs/swarm.key'), key)
    }
    const first = await network.addPeer('public', { prepare })
    const withKey = await network.addKubo('public', { Swarm: { Transports: { Network: { Websocket: false } } } }, key)
    const { peer: inside } = await network.addPeer('public', { joins: first, kubo: withKey })
    const { peer: outside } = await network.addPeer('public', { joins: first, kubo: await network.addKubo('public') })
    await untilKnown(first.peer, inside, outside)
    await until(async () => (await failingChecks(first.peer))['privacy']?.includes('on peer2 is not known') === true)
    await add(first.peer, '--rmin 2 --rmax 2')
    const cid = await add(first.peer, '--rmin -1 --rmax -1')
    await call(inside.ipfsRpc, `block/get?arg=${cid}&offline=true`)
    await expectWithheld(outside, cid)
  })
})
