import { cannedPeer } from '@ipfs-cluster/testing/ctl/canned-peer'
import type { CannedPeer } from '@ipfs-cluster/testing/ctl/canned-peer'
import { describe, expect, it } from '@jest/globals'
import { run } from '../run.ts'

const GO_PEER = '12D3KooWMAWNNLgRRsWu5Ah4hd6ecnoWGg78kCGpHaY7UAAJiLrF'

const down = {
  name: 'replicas',
  state: 'critical',
  text: '1 pin is unavailable',
  advice: 'start node5 again',
  since: '2026-12-20T10:00:00Z'
}
const disk = {
  name: 'storage',
  state: 'warning',
  text: 'the IPFS storage of node2 is nearly full',
  advice: 'free space'
}
const unknown = { name: 'shards', state: 'unknown', text: 'not known yet' }
const fine = { name: 'clock', state: 'ok', text: 'the clocks of the peers agree' }

async function peerWith(checks: readonly object[], version = '1.1.6+ts.0.1.0'): Promise<CannedPeer> {
  return cannedPeer((request) => ({ document: request === 'GET /version' ? { version } : checks }))
}

describe('health checks', () => {
  it('begins with a line for monitoring programs, and prints each problem before its fix', async () => {
    await using peer = await peerWith([down, disk, fine])
    const { status, stdout } = await run(['--host', peer.host, 'health', 'checks'])
    expect(stdout).toBe(`CRITICAL: ${down.text}; ${disk.text}

STATE     CHECK     DETAILS
critical  replicas  1 pin is unavailable (since 2026-12-20T10:00:00Z)
                    Fix: start node5 again
warning   storage   the IPFS storage of node2 is nearly full
                    Fix: free space
`)
    expect(status).toBe(2)
  })

  it('lists passing checks only on request, and never those of disabled features', async () => {
    await using peer = await peerWith([fine, { name: 'bucket', state: 'ok', text: 'fine', disabled: true }])
    const print = async (...flags: string[]): Promise<string> =>
      (await run(['--host', peer.host, 'health', 'checks', ...flags])).stdout
    expect(await print('--skip', 'bucket')).toBe('OK: 1 check passed\n')
    expect(await print('--enc', 'json')).toBe('')
    expect(await print('--all')).toMatch(/\nSTATE .*\nok +clock +the clocks of the peers agree\n$/)
  })

  it.each([
    [[fine], [], 0, 'OK: 1 check passed'],
    [[unknown, fine], [], 3, 'UNKNOWN: no result for 1 of 2 checks'],
    [[disk, unknown, fine], [], 1, 'WARNING: the IPFS'],
    [[down, disk, fine], ['--skip', 'replicas,storage'], 0, 'OK: 1 check passed'],
    [[{ ...fine, state: 'new' }], [], 3, 'UNKNOWN: no result for 1 of 1']
  ])('exits with the Nagios status of the worst of %j %j', async (checks, flags, expected, summary) => {
    await using peer = await peerWith(checks)
    const { status, stdout } = await run(['--host', peer.host, 'health', 'checks', ...flags])
    expect({ status, isSummary: stdout.startsWith(summary) }).toEqual({ status: expected, isSummary: true })
  })

  it('is unknown if the peer is unreachable or runs the Go release', async () => {
    expect((await run(['--host', '/ip4/127.0.0.1/tcp/1', 'health', 'checks'])).status).toBe(3)
    await using peer = await peerWith([], '1.1.6')
    expect((await run(['--host', peer.host, 'health', 'checks'])).status).toBe(3)
  })

  it('shows the history check with both sets and their problems', async () => {
    const check = { name: 'history', state: 'warning', text: 'old changes are missing' }
    const history = {
      pinset: { keep: '1h0m0s', pruned: true, base_changes: 7, stranded: [GO_PEER] },
      records: { keep: 'all', join_error: 'the disk is full' }
    }
    const documents: Record<string, object> = {
      'GET /version': { version: '1.1.6+ts.0.1.0' },
      'GET /sync': { state: 'complete', history }
    }
    await using peer = await cannedPeer((request) => ({ document: documents[request] ?? [down, check] }))
    const words = ['--host', peer.host, 'health', 'checks', '--history']
    const { status, stdout } = await run(words)
    expect(status).toBe(1)
    expect(stdout).toMatch(/^WARNING: old changes are missing\n[^]*pinset +1h0m0s +pruned +7 .*\nrecords +all +full/)
    expect(stdout).toContain(`pinset: the Go peer ${GO_PEER} cannot fetch old changes\nrecords: the disk is full\n`)
    expect(JSON.parse((await run(['--enc', 'json', ...words])).stdout)).toMatchObject({ check, history })
    expect(await run([...words, '--all'])).toMatchObject({ status: 3, stdout: '' })
  })

  it('refuses to ignore an unknown check', async () => {
    await using peer = await peerWith([disk, fine])
    const { status, stderr } = await run(['--host', peer.host, 'health', 'checks', '--skip', 'storge'])
    expect({ status, stderr }).toMatchObject({
      status: 3,
      stderr: expect.stringContaining('"storge". Valid checks: storage, clock')
    })
  })
})
