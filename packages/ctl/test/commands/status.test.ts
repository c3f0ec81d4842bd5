import { LATE_FOLLOWER } from '@ipfs-cluster/api'
import { cannedPeer } from '@ipfs-cluster/testing/ctl/canned-peer'
import { describe, expect, it } from '@jest/globals'
import { rowsOf, run } from '../run.ts'

const CID = 'QmVGesKuD2wD5rZoYqnsT8d2UYefxgZ47ubWtT8gwgs1Gm'
const OTHER = 'QmUziqrwUSLDmuMXZtZTRxdaMy5DcueT39tjiE8zXejjUd'
const PEER = '12D3KooWA768LzHMatxkjD1f9DrYW375GZJr6MHPCNEdDtHeTNRt'
const SECOND = '12D3KooWG5GFPyrHAH2MziL7Ud8sD6vLJkg2qyV8nbT4BSQuZsi9'
const THIRD = '12D3KooWHVXoJnv2ifmr9K6LWwJPXxkfvzZRHzjiTZMvybeTnwPy'
const DOWN = '12D3KooWG7cNSH8CAfiCZ619K5XxHCrEMcZggvhF9M96EEBeVDo6'

function pinInfo(status: string, cid = CID, more = {}): object {
  const entry = { peername: 'peer0', status, timestamp: '2026-11-21T09:36:40Z', error: '', ...more }
  return { cid, name: '', peer_map: { [PEER]: entry } }
}

function line(status: string): string {
  return `    > peer0                : ${status} | 2026-11-21T09:36:40Z | Attempts: 0 | Priority: false\n`
}

describe('status', () => {
  it('escapes control characters in names, without changing their value in JSON', async () => {
    const name = 'a\u001b[2Jb\rc\u001b[31md\u009be'
    await using peer = await cannedPeer(() => ({ document: { ...pinInfo('pinned'), name } }))
    const words = ['--host', peer.host, 'status', CID]
    const shown = String.raw`a\u001b[2Jb\rc\u001b[31md\u009be`
    expect((await run(words, {}, { isTTY: true })).stdout).toContain(`| ${shown}:\n`)
    expect((await run(words)).stdout).toContain(`| ${shown}:\n`)
    const table = await run(['--enc', 'table', ...words])
    expect(table.stdout).toContain(shown)
    expect(JSON.parse((await run(['--enc', 'json', ...words])).stdout)).toMatchObject({ name })
  })

  it('prints the same text on a terminal, with optional colors', async () => {
    await using peer = await cannedPeer(() => ({ document: pinInfo('pin_error') }))
    const words = ['--host', peer.host, 'status', CID]
    const { stdout } = await run(words, {}, { isTTY: true })
    expect(stdout).toContain('\u001b[31mPIN_ERROR\u001b[0m')
    const plain = (await run(words)).stdout
    expect(stdout.replace(/\u001b\[\d+m/g, '')).toBe(plain)
    for (const [key, value] of Object.entries({ NO_COLOR: '1', TERM: 'dumb' })) {
      expect((await run(words, { [key]: value }, { isTTY: true })).stdout).toBe(plain)
    }
    const json = ['--enc', 'json', ...words]
    expect((await run(json, {}, { isTTY: true })).stdout).toBe((await run(json)).stdout)
  })

  it('hints at allocated peers that did not respond', async () => {
    const document = { ...pinInfo('pinned'), allocations: [PEER, SECOND] }
    await using peer = await cannedPeer(() => ({ document }))
    const words = ['--host', peer.host, 'status']
    const { stdout, stderr } = await run([...words, CID])
    expect(stdout).toBe(`${CID}:\n${line('PINNED')}`)
    expect(stderr).toBe(
      `hint: The pin is also allocated to ${SECOND}, which did not respond. Run "status --why ${CID}"\n`
    )
    expect((await run([...words, '--local', CID])).stderr).toBe('')
  })

  it.each([
    ['pinned', [], 'partial | 1/2 | peer0,peer1 | - | peer1: no status (the peer may be down)'],
    ['remote', [], 'unknown | 0/1 | peer1 | - | peer1: no status (the peer may be down)'],
    ['pinned', ['--local'], 'pinned | 1/1 | peer0 | -'],
    [
      'pinning',
      ['--filter', 'pinning'],
      'pinning | ?/2 | peer0,peer1 | - | peer0: pinning; peer1: no status (filtered out or down)'
    ]
  ])('accounts for an allocated peer without a status: %s %j', async (status, flags, row) => {
    const stream = [{ ...pinInfo(status), allocations: status === 'remote' ? [DOWN] : [PEER, DOWN] }]
    await using peer = await cannedPeer((request) =>
      request === 'GET /peers/known' ? { document: [{ id: DOWN, peername: 'peer1' }] } : { stream }
    )
    const { stdout } = await run(['--host', peer.host, 'status', '--enc', 'table', ...flags])
    expect(rowsOf(stdout)[1]).toBe(`${CID} | ${row}`)
  })

  it('keeps the replica count at 80 columns, and prints a repeated error once', async () => {
    const failed = { ...pinInfo('cluster_error', CID, { error: `cannot dial ${PEER}` }), name: 'a'.repeat(30) }
    await using peer = await cannedPeer(() => ({ stream: [failed, failed] }))
    const { stdout } = await run(['--host', peer.host, 'status', '--enc', 'table'], {}, { isTTY: true, columns: 80 })
    expect(stdout.match(/^ .*/gm)).toEqual([
      '  0/1 pinned; peer0: cluster_error (cannot dial peer0)',
      '  0/1 pinned; peer0: cluster_error (as above)'
    ])
  })

  it('prints a table', async () => {
    await using peer = await cannedPeer(() => ({ stream: [pinInfo('pinned'), pinInfo('pin_queued', OTHER)] }))
    const { stdout } = await run(['--host', peer.host, '--enc', 'table', 'status'])
    expect(rowsOf(stdout)).toEqual([
      'CID | STATUS | PINNED | PEERS | NAME',
      `${CID} | pinned | 1/1 | peer0 | -`,
      `${OTHER} | queued | 0/1 | peer0 | -`
    ])
  })

  it.each([
    ['pinned pinned remote', 'pinned | 2/2 | n1,n2 | -'],
    ['pinned pinned cluster_error', 'pinned | 2/2 | n1,n2 | -'],
    ['cluster_error pinned remote', 'error | 1/2 | n1,n2 | - | n2: cluster_error'],
    ['pinned pinning remote', 'pinning | 1/2 | n1,n2 | - | n1: pinning'],
    ['pin_error pin_error remote', 'error | 0/2 | n1,n2 | - | n1,n2: pin_error']
  ])('summarizes %j in one row if the first two peers are allocated', async (statuses, row) => {
    const entries = [PEER, SECOND, THIRD].map(
      (id, i) => [id, { peername: `n${2 - i}`, status: statuses.split(' ')[i] }] as const
    )
    const document = { cid: CID, allocations: [PEER, SECOND], peer_map: Object.fromEntries(entries) }
    await using peer = await cannedPeer(() => ({ document }))
    const { stdout } = await run(['--host', peer.host, 'status', CID, '--enc', 'table'])
    expect(rowsOf(stdout).slice(1)).toEqual([`${CID} | ${row}`])
  })

  it('summarizes that an IPFS node is down, and shortens the error in a table', async () => {
    const refused = 'dial tcp 127.0.0.1:5001: connect: connection refused'
    const error = `Post "http://127.0.0.1:5001/api/v0/pin/ls?stream=true&type=recursive": ${refused}`
    await using peer = await cannedPeer(() => ({
      stream: [pinInfo('cluster_error', CID, { error }), pinInfo('cluster_error', OTHER, { error })]
    }))
    const words = ['--host', peer.host, 'status']
    const text = await run(words)
    expect(text.stdout.split(error)).toHaveLength(3)
    expect(text.stderr).toBe('peer0: the IPFS node is down (nothing is listening on 127.0.0.1:5001), 2 times\n')
    const table = await run(['--enc', 'table', ...words])
    expect(table.stdout).toContain(
      '  peer0: cluster_error (the IPFS node is down (nothing is listening on 127.0.0.1:5001))\n'
    )
    expect(table.stdout).not.toContain('/api/v0/')
  })

  it('--why shows reasons by peer', async () => {
    const waits = { reason: 'number 2 of 9 that wait', queue_place: 2, queue_length: 9, last_error: 'slow' }
    const holds = { reason: 'the IPFS node of this peer holds it' }
    const refuses = { reason: 'it does not trust peer0' }
    const document = pinInfo('pin_queued', CID, { detail: waits }) as { peer_map: Record<string, object> }
    const other = document.peer_map[PEER]
    document.peer_map[SECOND] = { ...other, peername: 'peer1', status: 'pinned', detail: holds }
    document.peer_map[THIRD] = { ...other, peername: 'peer2', status: 'cluster_error', detail: refuses }
    const verdict = { reason: 'candidate', rank: 1, of: 1 }
    const allocation = {
      outcome: 'extended',
      allocations: [PEER, SECOND],
      peers: [
        { peer: PEER, chosen: true, ...verdict, text: 'ranked 1 of 1' },
        { peer: SECOND, chosen: true, ...verdict, text: 'holds it already' },
        { peer: DOWN, chosen: false, ...verdict, text: 'its metric ping has expired' }
      ]
    }
    await using peer = await cannedPeer(() => ({ document: { ...document, allocation } }))
    const { stdout } = await run(['--host', peer.host, 'status', '--why', CID])
    expect(rowsOf(stdout)).toEqual([
      `CID: | ${CID}`,
      '',
      'PEER | STATUS | REASON',
      `peer0 | pin_queued | ${waits.reason}`,
      ' | previous error: slow',
      `peer1 | pinned | ${holds.reason}`,
      `peer2 | cluster_error | ${refuses.reason}`,
      '',
      'Allocation: a new allocation would add peers',
      'PEER | CHOSEN | REASON',
      'peer0 | yes | ranked 1 of 1',
      'peer1 | yes | holds it already',
      `${DOWN} | no | its metric ping has expired`
    ])
    expect(peer.requests).toEqual([`GET /pins/${CID}?explain=true`])
    expect(await run(['status', '--why'])).toMatchObject({ status: 1, stderr: 'error : --why needs one CID\n' })
  })
})

describe('status --watch', () => {
  it('prints pins again when their status changes', async () => {
    const states = ['pin_queued', 'pin_queued', 'pinning', 'pinned']
    await using peer = await cannedPeer(() => {
      const status = states.shift()
      return status === undefined
        ? { document: { code: 500, message: 'over' }, status: 500 }
        : { stream: [pinInfo(status)] }
    })
    const { stdout, stderr } = await run(['--host', peer.host, 'status', '--watch', CID])
    expect(stdout).toBe(['PIN_QUEUED', 'PINNING', 'PINNED'].map((status) => `${CID}:\n${line(status)}`).join(''))
    expect(stderr).toBe('error : over\n')
  })

  it('prints rows of a table at once, under one header', async () => {
    const states = ['pinning', 'pinned']
    await using peer = await cannedPeer((request) => {
      if (request === 'GET /peers/known') return { document: [] }
      if (request.endsWith('counted=true')) return { document: { cid: CID, peer_roles: {} } }
      const status = states.shift()
      return status === undefined
        ? { document: { code: 500, message: 'over' }, status: 500 }
        : { stream: [pinInfo(status)] }
    })
    const { stdout } = await run(['--host', peer.host, '--enc', 'table', 'status', '--watch', CID])
    const lines = stdout.split('\n').map((line) => line.split(/ {2,}/))
    expect(lines.slice(0, 3).map(([cid, status]) => [cid, status])).toEqual([
      ['CID', 'STATUS'],
      [CID, 'pinning'],
      [CID, 'pinned']
    ])
  })

  it('prints changes in the whole pinset', async () => {
    let end = (): void => undefined
    await using peer = await cannedPeer((request) => {
      if (request.startsWith('GET /events')) {
        return (_, response) => {
          response.writeHead(200, { 'content-type': 'text/event-stream' })
          response.write(`id: 1\nevent: pin:status\ndata: ${JSON.stringify({ cid: OTHER, status: 'pinned' })}\n\n`)
          end = () => response.end()
        }
      }
      if (!request.includes(`cids=${OTHER}`)) return { stream: [pinInfo('pinned')] }
      setImmediate(() => end())
      return { stream: [pinInfo('pinned', OTHER)] }
    })
    const { status, stdout, stderr } = await run(['--host', peer.host, 'status', '--watch'])
    expect(stdout).toBe(`${CID}:\n${line('PINNED')}${OTHER}:\n${line('PINNED')}`)
    // Requests active operations and changed pins, not the whole pinset.
    expect(peer.requests.filter((request) => request.startsWith('GET /pins?'))).toEqual([
      'GET /pins?local=false&filter=pinning%2Cunpinning&cids=',
      `GET /pins?local=false&filter=&cids=${OTHER}`
    ])
    expect({ status, stderr }).toEqual({ status: 1, stderr: 'error : the peer closed the event stream\n' })
  })

  it('needs CIDs if the peer has no events', async () => {
    await using peer = await cannedPeer((request) => {
      return request.startsWith('GET /events')
        ? { document: { code: 404, message: 'no' }, status: 404 }
        : { stream: [] }
    })
    const { status, stderr } = await run(['--host', peer.host, 'status', '--watch'])
    expect({ status, stderr }).toEqual({
      status: 1,
      stderr: 'error : this peer does not support event streams. Specify the CIDs to watch.\n'
    })
  })
})

describe('status with a late follower', () => {
  const WARNING = 'warning: left out late or unreachable followers, except for the pins allocated to them: sleeper\n'

  function withFollower(cid: string, error: string): object {
    const entry = { peername: 'peer0', status: 'pinned', timestamp: '2026-11-21T09:36:40Z', error: '' }
    const failed = { ...entry, peername: 'sleeper', status: 'cluster_error', error }
    return { cid, name: '', peer_map: { [PEER]: entry, [SECOND]: failed } }
  }

  it('leaves it out except for its allocations, and warns once', async () => {
    const late = withFollower(CID, `timeout${LATE_FOLLOWER}`)
    await using peer = await cannedPeer(() => ({ stream: [late, late, withFollower(OTHER, 'timeout')] }))
    const { stdout, stderr } = await run(['--host', peer.host, 'status'])
    const [before, allocated] = stdout.split(`${OTHER}:\n`)
    expect(before).toBe(`${CID}:\n${line('PINNED')}`.repeat(2))
    expect(allocated).toMatch(/sleeper +: CLUSTER_ERROR: timeout/)
    expect(stderr).toBe(WARNING)
  })

  it('leaves it out of the JSON for one pin', async () => {
    await using peer = await cannedPeer(() => ({ document: withFollower(CID, `timeout${LATE_FOLLOWER}`) }))
    const { stdout, stderr } = await run(['--host', peer.host, '--enc', 'json', 'status', CID])
    expect(Object.keys(JSON.parse(stdout).peer_map)).toEqual([PEER])
    expect(stderr).toBe(WARNING)
  })
})
