import { cannedPeer } from '@ipfs-cluster/testing/ctl/canned-peer'
import type { CannedResponse, CannedPeer } from '@ipfs-cluster/testing/ctl/canned-peer'
import { describe, expect, it } from '@jest/globals'
import { run } from '../run.ts'

const A = 'QmVGesKuD2wD5rZoYqnsT8d2UYefxgZ47ubWtT8gwgs1Gm'
const B = 'QmUziqrwUSLDmuMXZtZTRxdaMy5DcueT39tjiE8zXejjUd'
const C = 'bafkreiakgkiepncpc7upcd5yyxeheubn4iahbqcsiyqlh56ioccufs7ogq'
const NOT_PINNED = { code: 404, message: 'pin is not part of the pinset' }

/** Starts a peer on which B is not pinned. */
async function peerOf(
  version = '1.1.6+ts.0.1.0',
  answer?: (request: string) => CannedResponse | undefined
): Promise<CannedPeer> {
  return cannedPeer((request) => {
    const own = answer?.(request)
    if (own !== undefined) return own
    if (request === 'GET /version') return { document: { version } }
    if (request.endsWith('/batch')) {
      return {
        stream: [
          { line: 1, pin: { cid: A } },
          { line: 2, error: NOT_PINNED },
          { line: 3, pin: { cid: C } }
        ]
      }
    }
    if (request.includes(B)) return { document: NOT_PINNED, status: 404 }
    return { document: { cid: [A, C].find((cid) => request.includes(cid)), name: 'film' } }
  })
}

const cidsOf = (text: string): string[] => text.split('\n').flatMap((line) => line.split(' ', 1)[0] || [])
const sentTo = (peer: CannedPeer, path: string): unknown[] =>
  (peer.bodies[peer.requests.findIndex((request) => request.endsWith(path))] ?? '')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as unknown)

describe('pin rm', () => {
  it('says below a table how many pins were removed', async () => {
    await using peer = await peerOf()
    const { stderr } = await run(['--host', peer.host, 'pin', 'rm', A, B, C, '--enc', 'table'])
    expect(stderr).toMatch(/\nRemoved 2 pins from the pinset\.\n$/)
  })

  it('removes several pins in one request, and reports each failure', async () => {
    await using peer = await peerOf()
    const { status, stdout, stderr } = await run(['--host', peer.host, 'pin', 'rm', A, B, 'bogus', `/ipfs/${C}`])
    expect({ status, removed: cidsOf(stdout) }).toEqual({ status: 2, removed: [A, C] })
    expect(stderr).toMatch(/^error : invalid CID "bogus"\nerror : Qm\w+: pin is not part of the pinset\n$/)
    expect(sentTo(peer, '/pins/batch')).toEqual([A, B, C].map((cid) => ({ op: 'rm', cid })))
  })

  it('reads the CIDs from standard input', async () => {
    await using peer = await peerOf()
    const text = `# old\n${A}\n${B}\n${C}\n`
    const outcome = await run(['--host', peer.host, 'pin', 'rm', '-'], {}, { stdin: text })
    expect(outcome).toMatchObject({ status: 2, stderr: `error : line 3: ${B}: pin is not part of the pinset\n` })
    expect(cidsOf(outcome.stdout)).toEqual([A, C])
  })

  it('sends single requests to a peer of the Go release', async () => {
    await using peer = await peerOf('1.1.6')
    const { status, stdout, stderr } = await run(['--host', peer.host, 'pin', 'rm', A, B, C])
    expect({ status, removed: cidsOf(stdout) }).toEqual({ status: 2, removed: [A, C] })
    expect(stderr).toBe(`error : ${B}: pin is not part of the pinset\n`)
    expect(peer.requests.slice(1)).toEqual([A, B, C].map((cid) => `DELETE /pins/ipfs/${cid}`))
  })

  it('rejects options that it would ignore', async () => {
    expect(await run(['pin', 'rm', '--wait', A, B])).toMatchObject({ status: 1, stdout: '' })
  })
})

describe('pin set', () => {
  it('sends only the given options', async () => {
    await using peer = await peerOf()
    const words = ['--rmin', '2', '--metadata', 'app=films', '--metadata', 'old-', '--expire-in', 'never']
    const { status, stdout, stderr } = await run(['--host', peer.host, 'pin', 'set', ...words, A])
    expect({ status, changed: cidsOf(stdout), stderr }).toEqual({ status: 0, changed: ['CID', A], stderr: '' })
    expect(sentTo(peer, `PATCH /pins/${A}`)).toEqual([
      { replication_factor_min: 2, expire_at: '0001-01-01T00:00:00Z', metadata: { app: 'films', old: null } }
    ])
  })

  it('changes several pins, or all of them by pages', async () => {
    await using peer = await peerOf()
    const some = await run(['--host', peer.host, 'pin', 'set', '--name', '', A, B, C])
    expect(some).toMatchObject({ status: 2, stderr: `error : ${B}: pin is not part of the pinset\n` })
    expect(sentTo(peer, '/pins/batch')).toEqual([A, B, C].map((cid) => ({ op: 'set', cid, name: '' })))
    await using other = await peerOf(undefined, (request) => {
      if (!request.startsWith('GET /allocations?')) return undefined
      if (request.includes('cursor=next')) return { stream: [{ cid: C }] }
      return (_, response) => {
        response.writeHead(200, { 'x-next-cursor': 'next' }).end(`{"cid":"${A}"}\n{"cid":"${B}"}\n`)
      }
    })
    await run(['--host', other.host, 'pin', 'set', '--all', '-r', '3'])
    expect(sentTo(other, '/pins/batch')).toEqual(
      [A, B, C].map((cid) => ({ op: 'set', cid, replication_factor_min: 3, replication_factor_max: 3 }))
    )
  })

  it('changes the mode', async () => {
    await using peer = await peerOf()
    await run(['--host', peer.host, 'pin', 'set', '--mode', 'direct', A, B])
    expect(sentTo(peer, '/pins/batch')).toEqual([A, B].map((cid) => ({ cid, op: 'set', mode: 'direct' })))
  })

  it('reports that a peer of the Go release cannot do it', async () => {
    await using peer = await peerOf('1.1.6')
    for (const words of [
      ['pin', 'set', '--name', 'x', A],
      ['pin', 'set', '--name', 'x', A, B]
    ]) {
      const { status, stdout, stderr } = await run(['--host', peer.host, ...words])
      expect({ status, stdout }).toEqual({ status: 1, stdout: '' })
      expect(stderr).toMatch(/^error : this peer runs the Go release, which cannot change /)
    }
    expect(new Set(peer.requests)).toEqual(new Set(['GET /version']))
  })

  it.each([
    [[A]],
    [['--name', 'x']],
    [['--name', 'x', '--all', A]],
    [['--name', 'x', '--all', '-']],
    [['--mode', 'deep', A]]
  ])('rejects %j', async (words) => {
    expect(await run(['pin', 'set', ...words])).toMatchObject({ status: 1, stdout: '' })
  })
})

describe('pin add', () => {
  const before = { cid: A, name: 'film', metadata: { app: 'films' }, expire_at: '2099-01-01T00:00:00Z' }

  it('reports overwritten options, but only to a terminal', async () => {
    await using peer = await peerOf(undefined, (request) => {
      if (request === `GET /allocations/${A}`) return { document: before }
      return request.startsWith('POST') ? { document: { cid: A } } : undefined
    })
    const argv = ['--host', peer.host, 'pin', 'add', '--ns', A]
    expect(await run(argv)).toMatchObject({ status: 0, stderr: '' })
    expect((await run(argv, {}, { isTTY: true })).stderr).toBe(
      `replaced: ${A} had the name "film", the metadata "app=films", the expiry 2099-01-01T00:00:00Z\n` +
        'hint: To keep the existing options of a pin, use "pin set".\n'
    )
  })

  it('reports them for many pins, with one hint', async () => {
    const results = [A, C].map((cid, i) => ({ line: i + 1, pin: { cid }, replaced: { ...before, cid } }))
    await using peer = await peerOf(undefined, (request) =>
      request.endsWith('/batch') ? { stream: results } : undefined
    )
    const { status, stderr } = await run(['--host', peer.host, 'pin', 'add', A, C], {}, { isTTY: true })
    expect(status).toBe(0)
    expect(stderr.match(/replaced: |hint: /g)).toEqual(['replaced: ', 'replaced: ', 'hint: '])
  })
})
