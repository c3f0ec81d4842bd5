import { nullLogger } from '@ipfs-cluster/runtime'
import { MemoryStream } from '@ipfs-cluster/testing/p2p/memory-streams'
import { OTHER_PEER, PEER } from '@ipfs-cluster/testing/peers'
import { expect, it } from '@jest/globals'
import { RaftTransport } from '../src/transport.ts'

it('stops waiting for a follower that accepts a snapshot and never responds', async () => {
  const [stream] = MemoryStream.pair()
  const transport = new RaftTransport({
    peerId: PEER,
    network: { open: async () => stream, handle: async () => async () => {} },
    timeout: 10,
    log: nullLogger.forComponent('raft'),
    handleRequest: () => Promise.reject(new Error('unexpected request'))
  })
  const position = {
    last: { index: 1, term: 1 },
    configuration: { voters: [PEER], learners: [] },
    configurationIndex: 1
  }
  async function* read(): AsyncGenerator<Uint8Array> {
    yield Uint8Array.of(1)
  }
  const request = { type: 'snapshot', term: 1, snapshot: position } as const
  await expect(transport.sendSnapshot(OTHER_PEER, request, { position, size: 1, read })).rejects.toThrow('timeout')
})
