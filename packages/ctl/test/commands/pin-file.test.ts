import { cannedPeer } from '@ipfs-cluster/testing/ctl/canned-peer'
import type { CannedPeer } from '@ipfs-cluster/testing/ctl/canned-peer'
import { describe, expect, it } from '@jest/globals'
import { run } from '../run.ts'

const A = 'QmVGesKuD2wD5rZoYqnsT8d2UYefxgZ47ubWtT8gwgs1Gm'
const B = 'QmUziqrwUSLDmuMXZtZTRxdaMy5DcueT39tjiE8zXejjUd'
const C = 'bafkreiakgkiepncpc7upcd5yyxeheubn4iahbqcsiyqlh56ioccufs7ogq'

/** Starts a peer that rejects the second pin of a batch. */
async function batchPeer(version = '1.1.6+ts.0.1.0'): Promise<CannedPeer> {
  const results = [
    { line: 1, pin: { cid: A } },
    { line: 2, error: { code: 500, message: 'disk full' } },
    { line: 3, pin: { cid: C } }
  ]
  return cannedPeer((request) => {
    if (request === 'GET /version') return { document: { version } }
    if (request.includes('/batch')) return { stream: results }
    return request.includes(B)
      ? { document: { code: 500, message: 'disk full' }, status: 500 }
      : { document: { cid: A } }
  })
}

describe('pin add -', () => {
  it('sends the CIDs of standard input in one request, and reports failures by line', async () => {
    await using peer = await batchPeer()
    const stdin = `# mine\n${A}\r\n\nnot a cid\n  ${B}\n${C}`
    const outcome = await run(['--host', peer.host, 'pin', 'add', '-', '--name', 'n', '-r', '2'], {}, { stdin })
    expect(outcome.status).toBe(2)
    expect(outcome.stdout.split('\n').map((line) => line.slice(0, A.length))).toEqual([A, C.slice(0, A.length), ''])
    expect(outcome.stderr).toMatch(/^error : line 4: invalid CID "not"\nerror : line 5: Qm.*: disk full\n$/)
    const sent = (peer.bodies[1] ?? '').trim().split('\n')
    expect(sent.map((line) => JSON.parse(line))).toEqual(
      [A, B, C].map((cid) => expect.objectContaining({ cid, name: 'n', replication_factor_max: 2 }))
    )
  })

  it('sends single requests to a peer of the Go release', async () => {
    await using peer = await batchPeer('1.1.6')
    const lines = Array.from({ length: 40 }, (_, i) => (i === 7 ? B : A)).join('\n')
    const outcome = await run(['--host', peer.host, 'pin', 'add', '-'], {}, { stdin: lines })
    expect(outcome).toMatchObject({ status: 2, stderr: `error : line 8: ${B}: disk full\n` })
    expect(outcome.stdout.split('\n')).toHaveLength(40)
    expect(peer.requests.filter((request) => request.startsWith('POST /pins/ipfs/'))).toHaveLength(40)
  })

  it('rejects --wait', async () => {
    expect(await run(['pin', 'add', '--wait', '-'])).toMatchObject({ status: 1, stdout: '' })
  })
})
