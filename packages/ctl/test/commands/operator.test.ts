import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { describe, expect, it } from '@jest/globals'
import { cannedPeer } from '../canned-peer.ts'
import type { CannedResponse } from '../canned-peer.ts'
import { run } from '../run.ts'

const CID = 'QmVGesKuD2wD5rZoYqnsT8d2UYefxgZ47ubWtT8gwgs1Gm'
const HELLO = 'bafkqabtimvwgy3yk'
const PEER = '12D3KooWA768LzHMatxkjD1f9DrYW375GZJr6MHPCNEdDtHeTNRt'
const OTHER = '12D3KooWHVXoJnv2ifmr9K6LWwJPXxkfvzZRHzjiTZMvybeTnwPy'

/** Adds the names of two peers to other responses. */
function named(answer: (request: string) => CannedResponse): (request: string) => CannedResponse {
  const peers = [
    { id: PEER, peername: 'node2' },
    { id: OTHER, peername: 'node1' }
  ]
  return (request) => (request === 'GET /peers/known' ? { document: peers } : answer(request))
}

describe('peers drain', () => {
  it('starts, and prints the progress, the reasons for delays and the next step', async () => {
    const reasons = [`${CID}: not enough peers: 1 more are needed, 0 can take it`]
    const progress = { peer: PEER, total: 60, left: 21, moving: 18, everywhere: 2, reasons }
    await using peer = await cannedPeer(named(() => ({ document: progress })))
    const { status, stdout } = await run(['--host', peer.host, 'peers', 'drain', '--to-minimum', 'node2'])
    expect(status).toBe(0)
    expect(stdout).toBe(
      'node2: 39 of 60 pins moved; 2 pins are on every peer and need no move\n' +
        '  > 18 pins wait until another peer has their content\n' +
        `  > ${CID}: not enough peers: 1 more are needed, 0 can take it\n` +
        'Next: ipfs-cluster-ctl peers drain --wait node2\n'
    )
    expect(peer.requests.filter((request) => request !== 'GET /peers/known')).toEqual([
      `POST /peers/${PEER}/drain?to-minimum=true`,
      `GET /peers/${PEER}/drain`
    ])
  })

  it('names the pins that block it, and those that no peer held', async () => {
    const blocking = [{ cid: CID, reason: 'node1 failed:\ndisk full' }]
    const progress = { peer: PEER, total: 9, left: 3, blocking, never_held: [HELLO] }
    await using peer = await cannedPeer(named(() => ({ document: progress })))
    const { stdout } = await run(['--host', peer.host, 'peers', 'drain', '--status', 'node2'])
    expect(stdout.split('\n')).toEqual([
      'node2: 6 of 9 pins moved',
      expect.stringMatching(`^  > ${CID}: node1 failed:.+disk full$`),
      '  > and 2 more',
      `  > ${HELLO}: moved without content, which no peer has`,
      'Next: ipfs-cluster-ctl peers drain --wait node2',
      ''
    ])
  })

  it('waits until no pins are left', async () => {
    let left = 2
    await using peer = await cannedPeer(named(() => ({ document: { peer: PEER, total: 0, left: left-- } })))
    const words = ['--host', peer.host, 'peers', 'drain', '--status', '--wait', PEER]
    const { stdout, stderr } = await run(words, {}, { isTTY: true })
    expect(stdout).toBe(
      'node2: 0 of 0 pins moved\nNext: stop the daemon of node2 if it still runs. The other peers forget it an hour later\n'
    )
    expect(stderr).toContain('node2: 0 of 2 pins moved')
    expect(peer.requests.slice(1)).toEqual(new Array(3).fill(`GET /peers/${PEER}/drain`))
  })

  it('prints each reason for a delay once, on standard error', async () => {
    let left = 3
    const reason = 'peer4 does not trust peer2'
    await using peer = await cannedPeer(
      named(() => ({ document: { peer: PEER, left: --left, reasons: left > 0 ? [reason] : [] } }))
    )
    const words = ['--host', peer.host, 'peers', 'drain', '--status']
    const { stdout, stderr } = await run([...words, '--wait', PEER])
    expect({ stdout, stderr }).toEqual({
      stdout:
        'node2: 0 of 0 pins moved\nNext: stop the daemon of node2 if it still runs. The other peers forget it an hour later\n',
      stderr: `delayed: ${reason}\n`
    })
    left = 3
    expect((await run([...words, PEER])).stdout).toContain('\n  > peer4 does not trust peer2\n')
  })

  it('is stopped by --stop', async () => {
    await using peer = await cannedPeer(() => (_, response) => response.writeHead(204).end())
    expect(await run(['--host', peer.host, 'peers', 'drain', '--stop', PEER])).toMatchObject({ status: 0, stdout: '' })
    expect(peer.requests).toEqual([`DELETE /peers/${PEER}/scheduling`])
  })

  it('explains that a peer of the Go release cannot do it', async () => {
    await using peer = await cannedPeer(() => ({ status: 404, document: { code: 404, message: 'not found' } }))
    const { status, stdout, stderr } = await run(['--host', peer.host, 'peers', 'drain', PEER])
    expect({ status, stdout }).toEqual({ status: 2, stdout: 'An error occurred:\n  Code: 404\n  Message: not found\n' })
    expect(stderr).toMatch(/^hint: The peer may run the Go release/)
  })

  it.each([[['drain']], [['drain', 'x']], [['drain', PEER, OTHER]], [['drain', '--stop', '--wait', PEER]]])(
    'rejects %j',
    async (words) => {
      expect(await run(['--host', '/ip4/127.0.0.1/tcp/1', 'peers', ...words])).toMatchObject({ status: 1, stdout: '' })
    }
  )
})

describe('peers release', () => {
  const retained = [
    { cid: CID, peer: PEER },
    { cid: HELLO, peer: PEER },
    { cid: CID, peer: OTHER }
  ]
  const advice = 'Nothing was released; --force unpins without a confirmation.'

  it.each([
    [['node2'], `${CID}\n${HELLO}\n`, `The peer retains 2 pins. ${advice}\n`],
    [['node2', HELLO], `${HELLO}\n`, `The peer retains 1 pin. ${advice}\n`],
    [['node1', HELLO], '', 'The peer retains 0 pins.\n']
  ])('%j only lists the retained pins', async (words, stdout, stderr) => {
    await using peer = await cannedPeer(named(() => ({ document: retained })))
    expect(await run(['--host', peer.host, 'peers', 'release', ...words])).toMatchObject({ status: 0, stdout, stderr })
    expect(peer.requests.filter((request) => request !== 'GET /peers/known')).toEqual([
      `GET /retained?peer=${words[0] === 'node2' ? PEER : OTHER}`
    ])
  })

  it.each([
    [['node2'], ''],
    [['node2', CID], `?cid=${CID}`]
  ])('--force %j releases them', async (words, query) => {
    await using peer = await cannedPeer(named(() => ({ document: { released: 1 } })))
    const result = await run(['--host', peer.host, 'peers', 'release', '--force', ...words])
    expect(result).toMatchObject({ status: 0, stdout: 'Released 1 pin.\n' })
    expect(peer.requests.at(-1)).toBe(`DELETE /peers/${PEER}/retained${query}`)
  })

  it.each([[[]], [[PEER, 'x']], [[PEER, '']]])('--force %j is rejected, and releases nothing', async (words) => {
    await using peer = await cannedPeer(named(() => ({ document: { released: 1 } })))
    expect(await run(['--host', peer.host, 'peers', 'release', '--force', ...words])).toMatchObject({
      status: 1,
      stdout: ''
    })
    expect(peer.requests.filter((request) => request.startsWith('DELETE'))).toEqual([])
  })
})

describe('pin update', () => {
  async function update(version: string, ...flags: string[]): Promise<{ status: number; posts: string[] }> {
    await using peer = await cannedPeer((request) => ({
      document: request === 'GET /version' ? { version } : { cid: HELLO }
    }))
    const { status } = await run(['--host', peer.host, 'pin', 'update', '--no-status', ...flags, CID, HELLO])
    return { status, posts: peer.requests.filter((request) => !request.startsWith('GET')) }
  }

  it('has the peer remove the existing pin only with --unpin', async () => {
    const {
      posts: [plain = '']
    } = await update('1.1.6+ts.0.1.0')
    expect(plain).toContain(`pin-update=${CID}`)
    expect(plain).not.toContain('unpin')
    expect(await update('1.1.6+ts.0.1.0', '--unpin')).toEqual({ status: 0, posts: [`${plain}&unpin=true`] })
  })

  it('refuses --unpin for a Go peer, which would ignore it', async () => {
    expect(await update('1.1.6', '--unpin')).toEqual({ status: 1, posts: [] })
  })
})

describe('peers rm', () => {
  it('explains the alternative with CRDT', async () => {
    const message = 'crdt consensus component cannot remove peers'
    await using peer = await cannedPeer(() => ({ status: 500, document: { code: 500, message } }))
    const { status, stdout, stderr } = await run(['--host', peer.host, 'peers', 'rm', PEER])
    expect({ status, stdout }).toEqual({
      status: 2,
      stdout: `An error occurred:\n  Code: 500\n  Message: ${message}\n`
    })
    expect(stderr).toMatch(/^hint: To remove a CRDT peer, .*peers drain.*stop its daemon/)
  })
})

describe('marks on peers', () => {
  const schedulingState = { peer: PEER, kind: 'maintenance', at: '2026-11-21T09:36:40Z', until: '2026-11-21T11:36:40Z' }

  it('are set for a time, listed and removed', async () => {
    await using peer = await cannedPeer(
      named((request) => {
        if (request.startsWith('DELETE')) return (_, response) => response.writeHead(204).end()
        return { document: request.endsWith('/scheduling') ? [schedulingState] : schedulingState }
      })
    )
    const host = ['--host', peer.host, 'peers', 'maintenance']
    const line = 'node2 | maintenance | Since: 2026-11-21T09:36:40Z | Until: 2026-11-21T11:36:40Z\n'
    expect((await run([...host, '--for', '2h', PEER])).stdout).toBe(line)
    expect((await run(host)).stdout).toBe(line)
    expect((await run([...host, '--end', PEER])).stdout).toBe('')
    expect(peer.requests.filter((request) => request !== 'GET /peers/known')).toEqual([
      `POST /peers/${PEER}/maintenance?for=2h0m0s`,
      'GET /peers/scheduling',
      `DELETE /peers/${PEER}/scheduling`
    ])
  })

  it('exclude a peer from new allocations', async () => {
    await using peer = await cannedPeer(
      named(() => ({ document: { ...schedulingState, kind: 'cordon', until: undefined } }))
    )
    const { stdout } = await run(['--host', peer.host, 'peers', 'cordon', 'node2'])
    expect(stdout).toBe('node2 | cordon | Since: 2026-11-21T09:36:40Z | Until: it is ended\n')
    expect(peer.requests).toContain(`POST /peers/${PEER}/cordon`)
  })
})

describe('peers ls', () => {
  const seen = { last_seen: '2026-11-21T09:36:40Z' }
  const known = [
    { id: OTHER, peername: 'node1', down: false, pins: 63, ...seen },
    { id: PEER, peername: 'node2', down: true, scheduling_state: 'drain', pins: 5, ...seen }
  ]
  const id = {
    id: OTHER,
    peername: 'node1',
    version: '1.1.6',
    cluster_peers: [OTHER],
    addresses: ['/ip4/1.2.3.4/tcp/9']
  }
  const answer = (request: string): CannedResponse => {
    if (request === 'GET /peers') return { stream: [id] }
    return {
      document: request === 'GET /peers/known' ? known : [{ name: 'freespace', peer: OTHER, weight: 9_900_000_000 }]
    }
  }

  it('--all adds peers that are gone to the output of the Go release', async () => {
    await using peer = await cannedPeer(answer)
    const [all, usual] = [
      ['peers', 'ls', '--all'],
      ['peers', 'ls']
    ].map((words) => ['--host', peer.host, ...words])
    const { stdout } = await run(usual ?? [])
    expect((await run(all ?? [])).stdout).toBe(
      `${stdout}${PEER} | node2 | Gone, last seen: 2026-11-21T09:36:40Z | Pins: 5 | drained\n`
    )
    expect((await run(['--enc', 'json', ...(all ?? [])])).stdout).toContain('"down": true')
  })

  it('prints a table that fits the terminal, with peers that are gone', async () => {
    await using peer = await cannedPeer(answer)
    const words = ['--host', peer.host, 'peers', 'ls']
    const { stdout } = await run(['--enc', 'table', ...words], {}, { isTTY: true })
    const lines = stdout.trimEnd().split('\n')
    expect(lines.map((line) => line.split(/ {2,}/).slice(0, 3))).toEqual([
      ['NAME', 'STATE', 'PINS'],
      ['node1', 'up', '63'],
      ['node2', expect.stringMatching(/^down .*drained$/), '5']
    ])
    for (const line of lines) expect(line.length).toBeLessThanOrEqual(80)
    for (const form of ['wide', 'table']) {
      const whole = (await run(['--enc', form, ...words])).stdout
      for (const text of [PEER, OTHER, '/ip4/1.2.3.4/tcp/9', '9.9 GB']) expect(whole).toContain(text)
    }
  })

  it('works with a peer of the Go release', async () => {
    await using peer = await cannedPeer((request) => {
      return request === 'GET /peers/known' ? { status: 404, document: { code: 404, message: 'no' } } : answer(request)
    })
    const { status, stdout, stderr } = await run(['--host', peer.host, 'peers', 'ls', '--all'])
    expect({ status, stderr }).toEqual({
      status: 0,
      stderr: 'warning: this peer does not list peers that are down\n'
    })
    expect(stdout).toContain('node1')
    expect((await run(['--host', peer.host, '--enc', 'table', 'peers', 'ls'])).stdout).toMatch(/^node1 +up /m)
  })
})

describe('pin ls', () => {
  it('shows names of peers on a terminal, and IDs elsewhere', async () => {
    const pin = {
      cid: CID,
      name: 'x',
      replication_factor_min: 1,
      replication_factor_max: 2,
      allocations: [PEER, OTHER]
    }
    await using peer = await cannedPeer(named(() => ({ stream: [pin] })))
    const words = ['--host', peer.host, '--enc', 'table', 'pin', 'ls']
    expect((await run(words, {}, { isTTY: true })).stdout).toMatch(/ 1-2 +node1, node2$/m)
    const { stdout } = await run(words)
    for (const id of [PEER, OTHER]) expect(stdout).toContain(id)
  })
})

describe('rebalance', () => {
  const progress = { state: 'running', total: 5, done: 2, moving: 1, failed: 1, reasons: ['no way'] }
  const plan = {
    moves: [{ cid: CID, from: PEER, to: OTHER }],
    before: { [OTHER]: 1000, [PEER]: 5000 },
    after: { [OTHER]: 3000, [PEER]: 3000 },
    capacity: { [OTHER]: 10_000, [PEER]: 10_000 },
    is_complete: true
  }

  it.each([
    [[], 'GET /rebalance'],
    [['--apply'], 'POST /rebalance'],
    [['--stop'], 'DELETE /rebalance']
  ])('%j prints the progress', async (words, request) => {
    await using peer = await cannedPeer(() => ({ document: progress }))
    const { status, stdout } = await run(['--host', peer.host, 'rebalance', ...words])
    expect({ status, stdout }).toEqual({
      status: 0,
      stdout: 'running | Done: 2 of 5 | Moving: 1 | Failed: 1\n  > no way\n'
    })
    expect(peer.requests).toEqual([request])
  })

  it('shows a plan and the next step', async () => {
    await using peer = await cannedPeer(named(() => ({ document: plan })))
    const { stdout } = await run(['--host', peer.host, 'rebalance', '--plan'])
    expect(stdout).toBe(
      `${CID}: node2 -> node1\nMoves: 1\n` +
        '  > node1 : 1.0 kB (10 %) -> 3.0 kB (30 %)\n  > node2 : 5.0 kB (50 %) -> 3.0 kB (30 %)\n' +
        'Next: ipfs-cluster-ctl rebalance --apply\n'
    )
    expect(await run(['rebalance', '--plan', '--apply'])).toMatchObject({ status: 1, stdout: '' })
  })

  it('reports that there is nothing to do', async () => {
    await using peer = await cannedPeer(named(() => ({ document: { ...plan, moves: [], after: plan.before } })))
    const { stdout } = await run(['--host', peer.host, 'rebalance', '--plan'])
    expect(stdout).toMatch(/^Moves: 0\n( {2}> .*\n){2}Nothing to do: the peers are equally full\.\n$/)
  })
})

describe('state export', () => {
  it('keeps the file if some pins cannot be read, and has exit status 2', async () => {
    const error = `the stored pin of ${CID} cannot be read: malformed`
    await using peer = await cannedPeer(() => ({ stream: [{ cid: OTHER }], error }))
    const stderr: unknown = expect.stringMatching(`^error : some pins were left out: ${error}\nhint: .*unpin it`)
    const [file, text] = [join(mkdtempSync(join(tmpdir(), 'ctl-export-')), 'pins.json'), `{"cid":"${OTHER}"}\n`]
    const words = ['--host', peer.host, 'state', 'export']
    expect(await run(words)).toMatchObject({ status: 2, stdout: text, stderr })
    expect(await run([...words, '-f', file])).toMatchObject({ status: 2, stdout: '', stderr })
    expect(readFileSync(file, 'utf8')).toBe(text)
    rmSync(dirname(file), { recursive: true })
  })

  const directory = mkdtempSync(join(tmpdir(), 'ctl-export-'))
  const path = join(directory, 'pins.json')
  const lines = `{"cid":"${CID}","name":"ü"}\n`.repeat(3)

  it('writes to standard output, or a complete file', async () => {
    let isBroken = false
    await using peer = await cannedPeer(() => (_, response) => {
      response.write(lines.slice(0, 70), () => (isBroken ? response.destroy() : response.end(lines.slice(70))))
    })
    const words = ['--host', peer.host, 'state', 'export']
    expect((await run(words)).stdout).toBe(lines)
    expect(await run([...words, '-f', path])).toMatchObject({ status: 0, stdout: '' })
    expect(readFileSync(path, 'utf8')).toBe(lines)
    isBroken = true
    rmSync(path)
    expect(await run([...words, '-f', path])).toMatchObject({ status: 1 })
    expect(readdirSync(directory)).toEqual([])
    expect(await run([...words, '-f', '/no/dir/file'])).toMatchObject({
      status: 1,
      stderr: 'error creating output file: open /no/dir/file: no such file or directory\n'
    })
    rmSync(directory, { recursive: true })
  })
})
