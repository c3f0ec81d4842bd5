import { BitswapClient } from '@ipfs-cluster/testing/ipfs-node/exchange/bitswap/bitswap-client'
import { expect, it } from '@jest/globals'
import { readFileSync } from 'node:fs'
import { CID } from 'multiformats/cid'
import { needs } from '../../scripts/jest/needs.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { Peer } from '../harness/peer.ts'
import { childOf } from '../harness/processes.ts'
import { call, identityOf } from '../harness/public-network.ts'
import { until } from '../harness/until.ts'

const READERS = 6
const BLOCKS = 1000
const BLOCK_SIZE = 256 << 10
/** MiB that the node may ever have had in memory. */
const MAX_MEMORY = 200

needs('linux').describe('an online node with six clients that request many blocks and never read', () => {
  it.each(['tcp/0', 'tcp/0/ws', 'udp/0/quic-v1'])(
    'uses bounded memory and serves other clients on %s',
    async (transport) => {
      using directory = temporaryDirectory()
      const peer = await Peer.init({ directory: directory.path })
      await using stack = new AsyncDisposableStack()
      stack.defer(() => peer.killWithNode())
      await peer.start()
      const cids: CID[] = []
      for (let n = 0; n < BLOCKS; n++) {
        const body = new FormData()
        body.append('file', new Blob([Buffer.alloc(BLOCK_SIZE, `block ${n} `)]))
        cids.push(CID.parse((JSON.parse(String(await call(peer.ipfsRpc, 'block/put', body))) as { Key: string }).Key))
      }
      await peer.stop()

      // With a bootstrap peer on loopback, the node sends nothing off this machine.
      peer.env['CLUSTER_IPFSNODE_BOOTSTRAP'] = `/ip4/127.0.0.1/tcp/1/p2p/${peer.id}`
      peer.env['CLUSTER_IPFSNODE_SWARMMULTIADDRESS'] = `/ip4/127.0.0.1/${transport}`
      peer.env['CLUSTER_IPFSNODE_PROFILE'] = 'online'
      await peer.start()
      const [address = ''] = (await identityOf(peer.ipfsRpc)).Addresses ?? []
      const connect = async (...args: Parameters<typeof BitswapClient.connect>): Promise<void> => {
        // A host accepts five new connections a second from one address.
        const attempt = async (): Promise<boolean> => (
          await stack.use(await BitswapClient.connect(...args)).sendWants(cids),
          true
        )
        await until(() => attempt().catch(() => false))
      }
      for (let n = 0; n < READERS; n++) await connect(address)
      let received = 0
      await connect(address, ({ blocks }) => (received += blocks.length))
      await until(async () => received === BLOCKS)

      const status = readFileSync(`/proc/${childOf(peer.daemon.pid)}/status`, 'utf8')
      expect(Number(/VmHWM:\s+(\d+)/.exec(status)?.[1]) / 1024).toBeLessThan(MAX_MEMORY)
    }
  )
})
