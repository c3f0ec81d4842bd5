import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { emptyPin, Time } from '@ipfs-cluster/api'
import { rawCid } from '../harness/cids.ts'
import { TestCluster } from '../harness/cluster.ts'
import type { Peer } from '../harness/peer.ts'
import { untilPinsetsMatch, pin, pinMany } from '../harness/pins.ts'
import { SwarmMember } from '../harness/swarm-member.ts'
import { until } from '../harness/until.ts'

const NOBODY = '12D3KooWK99VoVxNE7XzyBwXEzW7xhK7Gpv85r9F3V3fyKSUKPH5'
const NOBODY_ELSE = '12D3KooWJWoaqZhDaoEFshF7Rh1bpY9ohihFhzcW6d69Lr2NASuq'
const OUR_PROTOCOL = '/ipfscluster/1.0/rpc'
const NEWER_PROTOCOL = '/ipfscluster/2.0/rpc'
const HOUR = 3600

let cluster: TestCluster
let host: Peer

beforeAll(async () => {
  cluster = new TestCluster()
  host = await cluster.add()
})
afterAll(async () => cluster[Symbol.asyncDispose]())

describe('a peer with bootstrap problems', () => {
  it('logs a secret mismatch on both sides and keeps running', async () => {
    const peer = await cluster.make(undefined, { env: { CLUSTER_SECRET: 'ab'.repeat(32) } })
    await peer.start('ready', ['--bootstrap', host.swarmAddress])
    await peer.daemon.waitFor(/\tERROR\t.*bootstrap to .* failed: .* has a different cluster secret\n/)
    await host.daemon.waitFor(/\tWARN\t.*rejected a peer at .*: it has a different cluster secret\n/)
    expect(warnings(peer, /secret/)).toHaveLength(1)
    for (const each of [peer, host]) await goesOn(each)
    expect(await peer.stop()).toBe(0)
  })

  it.each(['nonsense', `/ip4/127.0.0.1/tcp/1/p2p/nobody`, ','])(
    'exits with an error for a malformed address: %s',
    async (address) => {
      const peer = await cluster.make()
      const outcome = await peer.service(['daemon', '--bootstrap', address])
      expect(outcome).toMatchObject({ code: 1 })
      expect(outcome.stderr).toMatch(
        /^error parsing bootstrap multiaddress \(.*\): .*\nhint: Use a multiaddress such as/m
      )
    }
  )

  it('logs the error for each unreachable address and keeps running', async () => {
    const [, , , , port] = host.swarmAddress.split('/')
    const wrong = {
      '/ip4/1.2.3.4': 'none of its addresses is TCP or WebSocket',
      '/ip4/127.0.0.1/tcp/1': 'connection refused',
      [`/ip4/127.0.0.1/tcp/1/p2p/${NOBODY}`]: 'connection refused',
      [`/ip4/127.0.0.1/tcp/${port}/p2p/${NOBODY_ELSE}`]: 'the address belongs to a different peer'
    }
    const peer = await cluster.make()
    await peer.start('ready', ['--bootstrap', Object.keys(wrong).join(',')])
    for (const [address, reason] of Object.entries(wrong)) {
      const line = `bootstrap to ${address} failed: failed to dial ${address}: ${reason}\n`
      await until(async () => Promise.resolve(peer.daemon.stderr.includes(line)))
    }
    expect(warnings(peer, /bootstrap/)).toHaveLength(4)
    await goesOn(peer)
    expect(await peer.stop()).toBe(0)
  })

  it('joins through an address without a peer ID', async () => {
    const peer = await cluster.make()
    await peer.start('ready', ['--bootstrap', host.swarmAddress.replace(/\/p2p\/.*/, '')])
    await peer.daemon.waitFor(/joined the cluster of peer0/)
    expect(await peer.stop()).toBe(0)
  })
})

describe('a peer with an incompatible protocol version', () => {
  it('is listed with a version error and does not affect other peers', async () => {
    await using outsider = await SwarmMember.join(host, NEWER_PROTOCOL)
    const { id } = outsider
    await until(async () => {
      await outsider.ping(30)
      return (await members()).some((member) => member.id === id)
    })
    const entry = (await members()).find((member) => member.id === id)
    expect(entry?.error).toMatch(/ipfscluster\/1\.0\/rpc/)
    expect((await host.ctl('peers', 'ls')).stdout).toMatch(new RegExp(`${id} \\| ERROR: .*ipfscluster`))
    await goesOn(host)
    // The new peer counts as a place where the pin is to be, and it cannot be asked.
    const cid = rawCid('among other versions').toString()
    await pin(host, cid)
    const status = (await (await fetch(`${host.rest}/pins/${cid}`)).json()) as Status
    expect(status.peer_map[id]).toMatchObject({ status: 'cluster_error' })
    expect(status.peer_map[host.id]?.status).toMatch(/pin/)
  })

  it('is reported as incompatible during bootstrap', async () => {
    await using outsider = await SwarmMember.join(host, NEWER_PROTOCOL)
    const peer = await cluster.make(undefined, { env: { CLUSTER_SECRET: host.env.CLUSTER_SECRET ?? '' } })
    await peer.start('ready', ['--bootstrap', outsider.address])
    await peer.daemon.waitFor(/bootstrap to .* failed: .*ipfscluster\/1\.0\/rpc/)
    await goesOn(peer)
    expect(await peer.stop()).toBe(0)
  })
})

describe('a clock with one hour of skew', () => {
  it.each([
    ['behind', -HOUR],
    ['ahead of', HOUR]
  ])('is logged once when it is %s ours', async (word, skew) => {
    await using outsider = await SwarmMember.join(host, OUR_PROTOCOL)
    for (let count = 0; count < 3; count++) await outsider.ping(skew + 30)
    const line = new RegExp(`\\tWARN\\t.*clock skew: .*${outsider.id}\\)? is about 60 min ${word} this peer\\. .*`)
    await host.daemon.waitFor(line)
    await outsider.ping(skew + 30)
    expect((await members()).some(({ id }) => id === outsider.id)).toBe(skew > 0)
    expect(warnings(host, new RegExp(`clock skew: .*${outsider.id}`))).toHaveLength(1)
    await goesOn(host)
  })

  it('does not affect pins or their order', async () => {
    await using outsider = await SwarmMember.join(host, OUR_PROTOCOL)
    const other = await cluster.add()
    const cids: string[] = []
    for (const hours of [-1, 1]) {
      const cid = rawCid(`made ${hours} hours from now`)
      const timestamp = Time.fromDate(new Date(Date.now() + hours * HOUR * 1000))
      await outsider.logPin({ ...emptyPin(cid), timestamp, name: 'of the other version', allocations: [] })
      cids.push(cid.toString())
    }
    await untilPinsetsMatch([host, other], cids, 20_000)
    // What comes later wins, whatever its clock says.
    for (const cid of cids) await pin(other, cid, { name: 'of the other' })
    await until(async () => {
      const names = await Promise.all(cids.map(async (cid) => nameOf(host, cid)))
      return names.every((name) => name === 'of the other')
    })
    await untilPinsetsMatch([host, other], await pinMany(host, 'afterwards', 5), 20_000)
  })
})

interface Status {
  peer_map: Record<string, { status: string }>
}

async function members(): Promise<{ id: string; error: string }[]> {
  const text = await (await fetch(`${host.rest}/peers`)).text()
  return text
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => JSON.parse(line) as { id: string; error: string })
}

async function nameOf(peer: Peer, cid: string): Promise<string> {
  return ((await (await fetch(`${peer.rest}/allocations/${cid}`)).json()) as { name: string }).name
}

/** Takes a pin, and has it. */
async function goesOn(peer: Peer): Promise<void> {
  await untilPinsetsMatch([peer], await pinMany(peer, 'goes on', 1), 20_000)
}

/** Lines of the log, warnings and above, that match. */
function warnings(peer: Peer, pattern: RegExp): string[] {
  return peer.daemon.stderr.split('\n').filter((line) => /\t(WARN|ERROR)\t/.test(line) && pattern.test(line))
}
