import { randomBytes } from 'node:crypto'
import { mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { cannedPeer } from '@ipfs-cluster/testing/ctl/canned-peer'
import type { CannedPeer, CannedResponse } from '@ipfs-cluster/testing/ctl/canned-peer'
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import { ONLY_INTERVALS } from '../../client/test-suites/fake-intervals.ts'
import { run } from './run.ts'

const CID = 'QmVGesKuD2wD5rZoYqnsT8d2UYefxgZ47ubWtT8gwgs1Gm'
const PEER = '12D3KooWA768LzHMatxkjD1f9DrYW375GZJr6MHPCNEdDtHeTNRt'

beforeEach(() => void jest.useFakeTimers(ONLY_INTERVALS))
afterEach(() => void jest.useRealTimers())

function ignore(): void {}

function freezeAtStatus(request: string): CannedResponse {
  return /^GET \/(pins|health)/.test(request) ? ignore : { document: { cid: CID } }
}

/** Runs a command, and lets 65 seconds pass once the peer has received a certain request. */
async function runWithStall(argv: string[], peer: CannedPeer, silent: RegExp): ReturnType<typeof run> {
  let hasEnded = false
  const result = run(argv).finally(() => (hasEnded = true))
  while (!hasEnded && !silent.test(peer.requests.join('\n'))) await nextTurn()
  jest.advanceTimersByTime(65_000)
  return result
}

describe('a frozen peer', () => {
  it('fails a read', async () => {
    await using peer = await cannedPeer(() => ignore)
    expect(await runWithStall(['--host', peer.host, '--enc', 'table', 'id'], peer, /GET/)).toEqual({
      status: 1,
      stdout: '',
      stderr:
        `error : the peer at 127.0.0.1:${peer.port}: no response for 60 seconds, not even to a liveness probe\n` +
        'hint: The peer is frozen or cut off. Check its process and the network. Then try again, or use another peer.\n'
    })
  })

  it('does not cause a change to be repeated', async () => {
    await using peer = await cannedPeer(() => ignore)
    await using other = await cannedPeer(() => ({ document: {} }))
    const { status, stderr } = await runWithStall(['--host', `${peer.host},${other.host}`, 'ipfs', 'gc'], peer, /POST/)
    expect(status).toBe(1)
    expect(stderr).toMatch(/outcome is unknown\nhint: .* check whether it took effect/)
    expect(other.requests).toEqual([])
  })

  it('delays --wait until it recovers', async () => {
    const pinned = { document: { cid: CID, peer_map: { [PEER]: { status: 'pinned' } } } }
    const statusRequests = (): number => peer.requests.filter((each) => each.startsWith('GET /pins')).length
    await using peer: CannedPeer = await cannedPeer((request) =>
      statusRequests() > 1 ? pinned : freezeAtStatus(request)
    )
    const argv = ['--host', peer.host, 'pin', 'add', '--wait', CID]
    expect(await runWithStall(argv, peer, /GET \/pins/)).toMatchObject({ status: 0 })
    expect(statusRequests()).toBe(2)
  })

  it('delays only one poll of --wait if there is another host', async () => {
    await using peer = await cannedPeer(freezeAtStatus)
    const statuses = ['pinning', 'pinned']
    await using other = await cannedPeer(() => ({
      document: { cid: CID, peer_map: { [PEER]: { status: statuses.shift() ?? 'pinned' } } }
    }))
    const argv = ['--host', `${peer.host},${other.host}`, 'pin', 'add', '--wait', CID]
    expect(await runWithStall(argv, peer, /GET \/pins/)).toMatchObject({ status: 0 })
    expect(statuses).toEqual([])
  })

  it('ends an incremental upload at the first silent query', async () => {
    await using directory = await mkdtempDisposable(join(tmpdir(), 'ctl-'))
    const file = join(directory.path, 'a')
    await writeFile(file, randomBytes(20 << 20))
    await using peer = await cannedPeer((request) =>
      /holders=|health/.test(request) ? ignore : { document: { missing: [], holders: [PEER] } }
    )
    const argv = ['--host', peer.host, 'add', '--no-cache', file]
    const { status, stderr } = await runWithStall(argv, peer, /missing\S*holders=/)
    expect(status).toBe(1)
    expect(stderr).toMatch(/^error : .*no response for 60 seconds/)
  })
})
