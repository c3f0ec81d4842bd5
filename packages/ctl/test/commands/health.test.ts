import { cannedPeer } from '@ipfs-cluster/testing/ctl/canned-peer'
import { expect, it } from '@jest/globals'
import { objectsOf, rowsOf, run } from '../run.ts'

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

it('health workers prints an escaped table or JSON, and explains that a Go peer has no list', async () => {
  const never = '0001-01-01T00:00:00Z'
  const idle = { state: 'idle', queued: 0, failing: 0, runs: 0, errors: 0, last_run: never, last_error_at: never }
  const failed = {
    last_run: '2020-01-01T00:00:00Z',
    last_error_at: '2020-01-01T00:00:00Z',
    last_error: 'a\u001B[2J\nb'
  }
  const workers = [
    { ...idle, name: 'expiry', state: 'paused', reason: 'syncing' },
    { ...idle, ...failed, name: 'placement', queued: 4, failing: 1, runs: 9, errors: 2 }
  ]
  let version = '1.1.6+ts.0.1.0'
  await using peer = await cannedPeer((request) => ({
    document: request === 'GET /health/workers' ? workers : { version }
  }))
  const ask = ['--host', peer.host, 'health', 'workers']
  expect(rowsOf((await run(ask)).stdout.replaceAll(/\d+ years/g, 'years'))).toEqual([
    'WORKER | STATE | QUEUED | FAILING | RUNS | ERRORS | LAST RUN | DETAILS',
    String.raw`placement | idle | 4 | 1 | 9 | 2 | years ago | last error (years ago): a\u001b[2J\nb`,
    'expiry | paused | 0 | 0 | 0 | 0 | never | paused: syncing'
  ])
  expect(objectsOf((await run(['--enc', 'json', ...ask])).stdout)).toEqual(workers)
  version = '1.1.6'
  expect(await run(ask)).toMatchObject({ status: 1, stderr: expect.stringContaining('runs the Go release') })
})
