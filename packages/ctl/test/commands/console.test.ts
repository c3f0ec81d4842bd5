import { cannedPeer } from '@ipfs-cluster/testing/ctl/canned-peer'
import { describe, expect, it } from '@jest/globals'
import { run } from '../run.ts'

describe('console', () => {
  it('prints the address of the web console', async () => {
    await using peer = await cannedPeer(() => ({ document: { version: '1.1.6+ts.0.1.0', ticket: 'abc' } }))
    const { status, stdout, stderr } = await run(['--host', peer.host, 'console', '--print-only'])
    expect({ status, stdout }).toEqual({ status: 0, stdout: `http://127.0.0.1:${peer.port}/console/\n` })
    expect(stderr).toContain(`\nhttp://127.0.0.1:${peer.port}/console/#ticket=abc\n`)
  })

  it('prints the link if the home directory is not writable', async () => {
    await using peer = await cannedPeer(() => ({ document: { version: '1.1.6+ts.0.1.0', ticket: 'abc' } }))
    const result = await run(['--host', peer.host, 'console'], { XDG_CONFIG_HOME: '/dev/null' })
    expect(result).toMatchObject({ status: 0, stderr: expect.stringMatching(/#ticket=abc\nwarning: cannot open/) })
  })

  it('has none for a Go peer', async () => {
    await using peer = await cannedPeer(() => ({ document: { version: '1.1.6' } }))
    const { status, stderr } = await run(['--host', peer.host, 'console', '--print-only'])
    expect(status).toBe(1)
    expect(stderr).toContain('this peer runs the Go release')
  })

  it('rejects an address that no browser can reach', async () => {
    const host = '/ip4/127.0.0.1/tcp/9096/p2p/12D3KooWDpJ7As7BWAwRMfu1VU2WCqNjvq387JEYKDBj4kx6nXTN'
    const { status, stderr } = await run(['--host', host, 'console', '--print-only'])
    expect(status).toBe(1)
    expect(stderr).toContain('a browser cannot connect')
  })
})
