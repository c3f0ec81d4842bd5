import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { temporaryDirectory } from '../harness/directory.ts'
import { emptyTrash } from '../harness/garbage.ts'
import type { MockIpfs } from '../harness/mock-ipfs.ts'
import { startMockIpfs } from '../harness/mock-ipfs.ts'
import { Peer } from '../harness/peer.ts'
import { pinMany, unpin } from '../harness/pins.ts'
import { NO_TRASH, SAFEGUARDS } from '../harness/safeguards.ts'
import { until } from '../harness/until.ts'

// The pending unpins are in the trash, or else in the outbox.
describe.each([
  ['with', SAFEGUARDS],
  ['without', NO_TRASH]
])('%s a trash, an IPFS node eventually unpins', (_, env) => {
  const directory = temporaryDirectory()
  let ipfs: MockIpfs
  let peer: Peer

  beforeAll(async () => {
    ipfs = await startMockIpfs()
    peer = await Peer.init({ directory: directory.path, ipfsPort: ipfs.port, env })
    await peer.start()
  })
  afterAll(async () => {
    await peer.dispose()
    await ipfs.stop()
    directory[Symbol.dispose]()
  })

  const statusOf = async (cid: string): Promise<string | undefined> => {
    const answer = await fetch(`${peer.rest}/pins/${cid}?local=true`)
    const { peer_map: peers } = (await answer.json()) as { peer_map: Record<string, { status: string }> }
    return peers[peer.id]?.status
  }

  it.each(['SIGTERM', 'SIGKILL'] as const)('pins removed while it hung, after a %s of the peer', async (signal) => {
    const cids = await pinMany(peer, signal, 50)
    await until(async () => ipfs.pinned === cids.length)
    ipfs.hang()
    await Promise.all(cids.map((cid) => unpin(peer, cid)))
    await peer.daemon.stop(signal)
    await peer.start('rest')
    const statuses = await Promise.all(cids.map(statusOf))
    expect(['unpinning', 'unpin_queued']).toEqual(expect.arrayContaining(statuses))
    ipfs.resume()
    await until(async () => ipfs.pinned === 0)
    await until(async () => (await statusOf(cids[0] ?? '')) === 'unpinned')
  })

  it('but not for pins that an import omits', async () => {
    const [kept = ''] = await pinMany(peer, 'import', 50)
    await until(async () => ipfs.pinned === 50)
    await peer.stop()
    const { stdout } = await peer.service(['state', 'export'])
    const line = stdout.split('\n').find((each) => each.includes(kept)) ?? ''
    expect((await peer.service(['state', 'import', '-f'], line)).code).toBe(0)
    await peer.start('rest')
    await until(async () => (await statusOf(kept)) === 'pinned')
    // Any unpin from the start would precede this one.
    await unpin(peer, kept)
    await until(async () => (await statusOf(kept)) === 'unpinned' && ipfs.pinned < 50)
    await emptyTrash(peer)
    expect(ipfs.pinned).toBe(49)
  })
})
