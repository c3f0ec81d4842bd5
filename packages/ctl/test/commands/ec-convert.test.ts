import { cannedPeer } from '@ipfs-cluster/testing/ctl/canned-peer'
import { expect, it } from '@jest/globals'
import { run } from '../run.ts'

const CID = 'QmVGesKuD2wD5rZoYqnsT8d2UYefxgZ47ubWtT8gwgs1Gm'

it('prints the converted pin with its redundancy', async () => {
  const redundancy = '4 data and 2 parity shards, 1.5 times the size: any 2 peers may be lost'
  const stream = [
    { name: 'a', cid: null, bytes: 5 },
    { name: 'a', cid: CID, size: 9, redundancy }
  ]
  await using peer = await cannedPeer((request) =>
    request.startsWith('POST') ? { stream } : { document: { version: '1.1.6+ts.1' } }
  )
  const { status, stdout, stderr } = await run(['--host', peer.host, 'ec', 'convert', '--redundancy', 'max', CID])
  expect({ status, stdout }).toEqual({ status: 0, stdout: `${'CID'.padEnd(46)}  SIZE  NAME\n${CID}  9 B   a\n` })
  expect(stderr).toContain(`${redundancy}\n`)
  expect(peer.requests).toContain(`POST /erasure/${CID}/convert?redundancy=max`)
})

it('rejects an unknown redundancy', async () => {
  await using peer = await cannedPeer(() => ({ stream: [] }))
  const { status, stderr, stdout } = await run(['--host', peer.host, 'ec', 'convert', '--redundancy', 'most', CID])
  expect(status).not.toBe(0)
  expect(stderr + stdout).toContain('--redundancy must be one of none, standard, strong, max')
  expect(peer.requests).toEqual([])
})
