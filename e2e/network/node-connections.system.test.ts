import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { randomBytes } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { rawCid } from '../harness/cids.ts'
import { pin } from '../harness/pins.ts'
import type { PublicPeer } from '../harness/public-network.ts'
import { addBytes, call, failingChecks, identityOf, PublicNetwork } from '../harness/public-network.ts'
import { until } from '../harness/until.ts'
import { expectFetch, expectReason, expectReplica } from '../interop/public-network.shared.ts'

const PRIVATE = { CLUSTER_IPFSNODE_PROFILE: 'private' }

function writeSwarmKey(text: string): (host: PublicPeer) => void {
  return ({ peer }) => {
    mkdirSync(join(peer.directory, 'peer/ipfs'))
    writeFileSync(join(peer.directory, 'peer/ipfs/swarm.key'), text)
  }
}

needs('kubo', 'nftables').describe('embedded IPFS nodes without a DHT', () => {
  let network: PublicNetwork

  beforeEach(async () => {
    network = await PublicNetwork.open(pathOf('kubo'), 0)
  })
  afterEach(() => network[Symbol.asyncDispose]())

  it.each([
    ['public', 'nat', {}],
    ['forwarded', 'forwarded', {}],
    ['public', 'public', { ipv6: true }]
  ] as const)('replicate between a %s and a %s host, %j', async (firstKind, secondKind, options) => {
    const first = await network.addPeer(firstKind, options)
    const second = await network.addPeer(secondKind, { ...options, joins: first })
    await expectReplica(first.peer, second.peer)
    await expectReplica(second.peer, first.peer)
  })

  it('replicate with the private profile without contacting or serving outside nodes', async () => {
    const outsider = await network.addKubo('public')
    const rules = (host: PublicPeer): void => {
      const others = 'oifname eth0 ip daddr != { 42.0.0.1, 43.0.0.1 } ct state new counter'
      host.namespace.run('nft', `table ip watch { chain out { type filter hook output priority 0; ${others}; }; }`)
    }
    const first = await network.addPeer('public', { env: PRIVATE, prepare: rules })
    const second = await network.addPeer('public', { env: PRIVATE, joins: first })
    expect([first.ip, second.ip]).toEqual(['42.0.0.1', '43.0.0.1'])
    await expectReplica(second.peer, first.peer)

    const missing = rawCid('nobody has it').toString()
    await pin(first.peer, missing, { origins: outsider.address })
    await expectReason(second.peer, missing, /no provider found among the connected nodes \(1\)/)
    expect(first.namespace.run('nft', 'list', 'table', 'ip', 'watch')).toContain('counter packets 0 ')

    const cid = await addBytes(first.peer.ipfsRpc, randomBytes(1000))
    const { ID } = await identityOf(first.peer.ipfsRpc)
    await call(outsider.rpc, `swarm/connect?arg=/ip4/${first.ip}/tcp/4001/p2p/${ID}`).catch(() => {})
    await expect(call(outsider.rpc, `block/get?arg=${cid}&timeout=3s`)).rejects.toThrow('deadline exceeded')
    expect(String(await call(first.peer.ipfsRpc, 'swarm/peers'))).not.toContain(outsider.id)
  })

  it('join a private Kubo swarm with its swarm.key, and make no connections with a malformed one', async () => {
    const key = `/key/swarm/psk/1.0.0/\n/base16/\n${randomBytes(32).toString('hex')}\n`
    const kubo = await network.addKubo('public', { Swarm: { Transports: { Network: { Websocket: false } } } }, key)
    const env = { CLUSTER_IPFSNODE_BOOTSTRAP: kubo.address }
    const { peer } = await network.addPeer('public', { env, prepare: writeSwarmKey(key) })
    await expectFetch(peer, await addBytes(kubo.rpc, randomBytes(300_000)))
    const content = randomBytes(1000)
    expect(await call(kubo.rpc, `cat?arg=${await addBytes(peer.ipfsRpc, content)}`)).toEqual(content)

    const broken = await network.addPeer('public', { env, prepare: writeSwarmKey(key.slice(0, -10)) })
    await until(async () => 'swarm_key' in (await failingChecks(broken.peer)))
    expect(broken.peer.daemon.stderr).toMatch(/swarm\.key is malformed: the key must have 32 bytes/)
    expect(broken.namespace.run('ss', '--listening', '--tcp', '--numeric')).not.toContain(':4001')
  })
})
