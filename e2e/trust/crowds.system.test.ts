/** Peers that share a secret, but not all their traffic: followers, and clusters with different names. */
import { randomBytes } from 'node:crypto'
import { TestNetworks } from '@ipfs-cluster/testing/core/network/networks'
import { afterEach, describe, expect, it } from '@jest/globals'
import { rawCid } from '../harness/cids.ts'
import { TestCluster } from '../harness/cluster.ts'
import { ctl, OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { pin, pinnedCids } from '../harness/pins.ts'
import { until } from '../harness/until.ts'

const QUICK_CHECKS = { CLUSTER_PEERWATCHINTERVAL: '500ms', CLUSTER_IPFSHTTP_CONNECTSWARMSDELAY: '10ms' }

interface NameCheck {
  name: string
  state: string
  advice: string
}

const networks = new TestNetworks()
afterEach(() => networks.stop())

describe('two clusters with one secret and different names', () => {
  const ROOT = { authorization: `Basic ${btoa('root:secret')}` }

  async function send(peer: Peer, method: string, path: string, body?: object): Promise<string> {
    const response = await fetch(peer.rest + path, { method, headers: ROOT, body: JSON.stringify(body) })
    const text = await response.text()
    if (!response.ok) throw new Error(`${method} ${path}: ${text}`)
    return text
  }
  const asRoot = (peer: Peer, command: string): Promise<string> =>
    ctl(peer, `--basic-auth root:secret --force-http ${command}`)

  async function nameCheckOf(peer: Peer): Promise<NameCheck | undefined> {
    const checks = JSON.parse(await send(peer, 'GET', '/health/checks')) as NameCheck[]
    return checks.find(({ name }) => name === 'cluster_name')
  }

  it('warn while a member has the name of the other, until its name is corrected or it is removed', async () => {
    await using cluster = new TestCluster({
      env: { ...QUICK_CHECKS, CLUSTER_RESTAPI_BASICAUTHCREDENTIALS: 'root:secret', CLUSTER_CRDT_CLUSTERNAME: 'red' }
    })
    const first = await cluster.add()
    const member = await cluster.add()
    await until(async () => (await send(first, 'GET', '/monitor/metrics/freespace')).includes(member.id))
    async function restartAs(name: string, state: string): Promise<void> {
      await member.stop()
      member.env.CLUSTER_CRDT_CLUSTERNAME = name
      await cluster.join(member)
      await until(async () => (await nameCheckOf(first))?.state === state)
    }

    await restartAs('blue', 'warning')
    const { code, stdout } = await first.ctl('--basic-auth', 'root:secret', '--force-http', 'health', 'checks')
    expect([code, stdout]).toEqual([1, expect.stringContaining('peer1 declares the cluster_name "blue"')])
    await first.daemon.waitFor(/peer1 counts as a peer of another cluster/)
    await restartAs('red', 'ok')

    await restartAs('blue', 'warning')
    const [, command = ''] = /run "ipfs-cluster-ctl (.*)"/.exec((await nameCheckOf(first))?.advice ?? '') ?? []
    await asRoot(first, command)
    expect(await nameCheckOf(first)).toMatchObject({ state: 'ok' })
  })

  it('keep their pinsets, records and facts apart', async () => {
    await using cluster = new TestCluster({
      env: { ...QUICK_CHECKS, CLUSTER_RESTAPI_BASICAUTHCREDENTIALS: 'root:secret' }
    })
    const add = (name: string): Promise<Peer> => cluster.add(OUR_BINS, { env: { CLUSTER_CRDT_CLUSTERNAME: name } })
    const red = await add('red')
    const blue = await add('blue')
    const sides = Object.entries({ red, blue }).map(([name, peer]) => ({ name, peer, cid: String(rawCid(name)) }))
    for (const { name, peer, cid } of sides) {
      await send(peer, 'POST', `/pins/${cid}`)
      await send(peer, 'POST', '/users', { name: `${name}-user` })
      await asRoot(peer, `peers cordon ${peer.id}`)
    }
    /** Returns whether a peer has the pin, the user and the cordon of a cluster. */
    const holds = async (peer: Peer, name: 'red' | 'blue'): Promise<boolean[]> => {
      const { peers } = JSON.parse(await send(peer, 'GET', '/overview')) as { peers: { id: string }[] }
      return [
        (await send(peer, 'GET', '/allocations')).includes(String(rawCid(name))),
        (await send(peer, 'GET', '/users')).includes(`${name}-user`),
        peers.some((row) => row.id === { red, blue }[name].id && JSON.stringify(row).includes('"cordon'))
      ]
    }

    // By the time that a new member has the state of its cluster, the other cluster could have it too.
    const late = await add('red')
    await until(async () => (await holds(late, 'red')).every(Boolean))
    await until(async () => (await send(red, 'GET', '/monitor/metrics/ping')).includes(blue.id))
    await send(red, 'GET', '/pins')
    await blue.daemon.waitFor(/refusing the calls of .*cluster "red", but this peer to "blue"/)
    expect(await holds(blue, 'blue')).toEqual([true, true, true])
    expect(await holds(blue, 'red')).toEqual([false, false, false])
    for (const peer of [red, late]) expect(await holds(peer, 'blue')).toEqual([false, false, false])

    for (const peer of [red, blue]) expect(await nameCheckOf(peer)).toMatchObject({ state: 'ok' })

    // The peers of the other cluster would never pin the content.
    await asRoot(blue, `peers cordon --cancel ${blue.id}`)
    await expect(send(blue, 'POST', `/pins/${String(rawCid('two'))}?replication=2`)).rejects.toThrow('not enough peers')

    for (const { peer, cid } of sides) {
      await asRoot(peer, `pin rm --no-status ${cid}`)
      expect(await send(peer, 'GET', '/allocations')).not.toContain(cid)
    }
    // The name of the caller precedes its ID if its ping has arrived first.
    expect(blue.daemon.stderr.match(new RegExp(`refusing the calls of [^:]*${red.id}`, 'g'))).toHaveLength(1)
  })
})

describe('followers of a private cluster', () => {
  const EMBEDDED = { ipfsPort: undefined }

  function follow(trusted: readonly Peer[]): Record<string, string> {
    return {
      CLUSTER_FOLLOWERMODE: 'true',
      CLUSTER_PEERADDRESSES: trusted[0]!.swarmAddress,
      CLUSTER_CRDT_TRUSTEDPEERS: trusted.map(({ id }) => id).join()
    }
  }

  const get = async (peer: Peer, path: string): Promise<string> => (await fetch(peer.rest + path)).text()

  async function storedBlock(peer: Peer, cid: string): Promise<Buffer | undefined> {
    const response = await peer.callNode(`block/get?arg=${cid}&offline=true`)
    const bytes = Buffer.from(await response.arrayBuffer())
    return response.ok ? bytes : undefined
  }

  it.each([
    ['as neighbors', 0],
    ['if both have enough other neighbors', 3]
  ])('exchange content that no trusted peer has, %s', async (_, others) => {
    await using cluster = new TestCluster({ env: QUICK_CHECKS })
    const organizer = await cluster.make(OUR_BINS, EMBEDDED)
    organizer.env.CLUSTER_CRDT_TRUSTEDPEERS = organizer.id
    const holder = await cluster.make(OUR_BINS, { ...EMBEDDED, env: follow([organizer]) })
    const fetcher = await cluster.make(OUR_BINS, { ...EMBEDDED, env: follow([organizer]) })
    // The other neighbors connect before the organizer starts, without which a follower does not look for any.
    await Promise.all(
      [holder, fetcher].map(async (follower) => {
        await follower.start()
        for (let i = 0; i < others; i++) {
          const init = { secret: Buffer.from(cluster.secret, 'hex'), listenMultiaddress: [], followerMode: true }
          const { net } = await networks.start(init, undefined, { isTrusted: () => false })
          await net.connect(follower.swarmAddress)
        }
      })
    )
    await organizer.start()
    for (const { id } of [holder, fetcher])
      for (const name of ['ping', 'freespace', 'tag:group'])
        await until(async () => (await get(organizer, `/monitor/metrics/${name}`)).includes(id))
    const areNeighbors = async (): Promise<boolean> => (await get(fetcher, '/monitor/metrics/ping')).includes(holder.id)
    if (others === 0) await until(areNeighbors)
    else expect(await areNeighbors()).toBe(false)

    const content = randomBytes(100_000)
    const body = new FormData()
    body.append('file', new Blob([content]))
    const { Key: cid } = (await (await holder.callNode('block/put', { body })).json()) as { Key: string }
    await pin(organizer, cid, { replication: '2', 'user-allocations': `${holder.id},${fetcher.id}` })
    await until(async () => (await pinnedCids(fetcher)).has(cid))
    await until(async () => (await storedBlock(fetcher, cid))?.equals(content) === true)
    expect(await storedBlock(organizer, cid)).toBeUndefined()
  })

  it('are seen by both trusted peers if they reach only one', async () => {
    await using cluster = new TestCluster({ env: QUICK_CHECKS })
    // Two peers that announce a closed port cannot connect to each other.
    const hidden = { CLUSTER_ANNOUNCEMULTIADDRESS: '/ip4/127.0.0.1/tcp/1' }
    const near = await cluster.make()
    const far = await cluster.make(OUR_BINS, { env: { ...hidden, CLUSTER_PEERADDRESSES: near.swarmAddress } })
    for (const { env } of [near, far]) env.CLUSTER_CRDT_TRUSTEDPEERS = `${near.id},${far.id}`
    const follower = await cluster.make(OUR_BINS, { env: { ...hidden, ...follow([near, far]) } })
    await Promise.all(cluster.peers.map((peer) => peer.start()))
    for (const peer of [near, far])
      for (const name of ['ping', 'freespace'])
        await until(async () => (await get(peer, `/monitor/metrics/${name}`)).includes(follower.id))
    const ids = (await get(far, '/peers'))
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as { id: string; error: string })
    expect(ids.find(({ id }) => id === follower.id)?.error).toMatch(/./)
  })
})
