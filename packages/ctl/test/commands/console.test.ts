import { cannedPeer } from '@ipfs-cluster/testing/ctl/canned-peer'
import { describe, expect, it } from '@jest/globals'
import { run } from '../run.ts'

describe('console', () => {
  it('prints the address of the web console', async () => {
    await using peer = await cannedPeer(() => ({ document: { version: '1.1.6+ts.0.1.0' } }))
    const { status, stdout } = await run(['--host', peer.host, 'console', '--print-only'])
    expect({ status, stdout }).toEqual({ status: 0, stdout: `http://127.0.0.1:${peer.port}/console/\n` })
  })

  it('has none for a Go peer', async () => {
    await using peer = await cannedPeer(() => ({ document: { version: '1.1.6' } }))
    const { status, stderr } = await run(['--host', peer.host, 'console', '--print-only'])
    expect(status).toBe(1)
    expect(stderr).toContain('this peer runs the Go release')
  })

  it('rejects an address that no browser can reach', async () => {
    const { status, stderr } = await run(['--host', '/unix/tmp/api.sock', 'console', '--print-only'])
    expect(status).toBe(1)
    expect(stderr).toContain('a browser cannot connect')
  })
})
