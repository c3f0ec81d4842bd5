import type { TestNetwork } from '@ipfs-cluster/testing/core/network/networks'
import { TestNetworks } from '@ipfs-cluster/testing/core/network/networks'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, describe, expect, it } from '@jest/globals'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { stopAll } from '@ipfs-cluster/runtime'

const networks = new TestNetworks()
afterEach(() => networks.stop())

const errorsOf = ({ lines }: TestNetwork): string[] => lines.filter((line) => line.includes('in use'))

describe('an identity that runs twice', () => {
  it('is logged by both, and by a third peer that is connected to both', async () => {
    const identity = await generateKeyPair('Ed25519')
    const witness = await networks.start()
    const events: string[] = []
    witness.net.on('identity:duplicate', ({ peer }) => events.push(peer))
    const original = await networks.start({}, identity)
    const copy = await networks.start({}, identity)
    for (const { net } of [original, copy]) await net.connect(witness.address)
    await until('all have said so', () => [witness, original, copy].every((each) => errorsOf(each).length > 0))
    expect(errorsOf(witness)).toEqual([
      expect.stringContaining(`identity ${copy.net.peerId} is in use twice, at /ip4/`)
    ])
    for (const each of [original, copy]) {
      expect(errorsOf(each)).toEqual([expect.stringContaining('of this peer is also in use at /ip4/127.0.0.1/tcp/')])
      expect(errorsOf(each)[0]).toContain('Replace the identity.json of the duplicate with NEW/identity.json')
    }
    expect(events).toEqual([copy.net.peerId])
  })

  it('is not reported if one of them no longer responds, though its connection is still open', async () => {
    const identity = await generateKeyPair('Ed25519')
    const witness = await networks.start()
    const { identify } = witness.net.libp2p.services
    const ask = identify.identify.bind(identify)
    const killed = await networks.start({}, identity)
    await killed.net.connect(witness.address)
    await until('it has described itself', async () => (await witness.net.protocolsOf(killed.net.peerId)).length > 0)
    const [lost] = witness.net.libp2p.getConnections()
    let hasAsked = false
    identify.identify = async (connection, options) => {
      if (connection !== lost) return ask(connection, options)
      hasAsked = true
      throw new Error('no answer')
    }
    const next = await networks.start({}, identity)
    await next.net.connect(witness.address)
    await until('the old one was asked', () => hasAsked)
    await stopAll([witness.net])
    expect([witness, killed, next].flatMap(errorsOf)).toEqual([])
  })

  it('is not that of a peer with several connections, or one that has started again', async () => {
    const identity = await generateKeyPair('Ed25519')
    const witness = await networks.start()
    const before = await networks.start({}, identity)
    await before.net.connect(witness.address)
    await witness.net.libp2p.dial(before.net.libp2p.getMultiaddrs(), { force: true })
    expect(witness.net.libp2p.getConnections()).toHaveLength(2)
    await stopAll([before.net])
    const after = await networks.start({}, identity)
    await after.net.connect(witness.address)
    await until('they know each other', async () => (await witness.net.protocolsOf(after.net.peerId)).length > 0)
    expect([witness, before, after].flatMap(errorsOf)).toEqual([])
  })
})
