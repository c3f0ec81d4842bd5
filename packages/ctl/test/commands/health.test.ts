import { expect, it } from '@jest/globals'
import { cannedPeer } from '../canned-peer.ts'
import { run } from '../run.ts'

it('health ready has the exit status and the reason', async () => {
  const message = 'not ready: waiting for the IPFS node'
  let status = 503
  await using peer = await cannedPeer((request) =>
    request === 'GET /version'
      ? { document: { version: '1.1.6+ts.0.1.0' } }
      : { status, document: status === 503 ? { code: 503, message } : {} }
  )
  const ask = ['--host', peer.host, 'health', 'ready']
  const waiting = await run(ask)
  expect([waiting.status, waiting.stdout + waiting.stderr]).toEqual([2, expect.stringContaining(message)])
  status = 200
  expect(await run(ask)).toMatchObject({ status: 0, stdout: 'ready\n' })
  expect(peer.requests).toContain('GET /health/ready')
})

it('health ready needs no credentials', async () => {
  await using peer = await cannedPeer((request) =>
    request === 'GET /health/ready' ? { document: {} } : { status: 401, document: { code: 401, message: 'no auth' } }
  )
  expect(await run(['--host', peer.host, 'health', 'ready'])).toMatchObject({ status: 0, stdout: 'ready\n' })
})

it('health ready explains that a Go peer lacks the probe', async () => {
  await using peer = await cannedPeer((request) =>
    request === 'GET /version'
      ? { document: { version: '1.1.6' } }
      : { status: 404, document: { code: 404, message: 'not found' } }
  )
  expect((await run(['--host', peer.host, 'health', 'ready'])).stderr).toContain('runs the Go release')
})
