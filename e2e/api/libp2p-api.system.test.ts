import { describe, expect, it } from '@jest/globals'
import { libp2pClient } from '@ipfs-cluster/client/libp2p'
import { TestCluster } from '../harness/cluster.ts'
import { freePorts } from '../harness/ports.ts'
import { ownHost, pinAndList } from './libp2p-api.shared.ts'

describe('the REST API of a daemon over libp2p', () => {
  it('is served under the identity configured in service.json', async () => {
    await using cluster = new TestCluster()
    const [port = 0] = await freePorts(1)
    const { env, address } = await ownHost(port)
    const peer = await cluster.add(undefined, { env })
    expect(await pinAndList(address, 'by libp2p')).toEqual(['by libp2p'])
    expect(peer.daemon.stderr).toContain(`        ${address}`)
    expect(await peer.stop()).toBe(0)
  })

  it('is not served on the cluster host of a CRDT peer, because followers share its secret', async () => {
    await using cluster = new TestCluster()
    const peer = await cluster.add()
    const client = libp2pClient({ host: peer.swarmAddress, secret: Buffer.from(cluster.secret, 'hex') })
    await expect(client.id()).rejects.toThrow('protocols not supported: [/libp2p-http]')
    await client.close()
  })
})
