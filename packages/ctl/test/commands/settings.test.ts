import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from '@jest/globals'
import { cannedPeer } from '../canned-peer.ts'
import { run } from '../run.ts'

const SETTINGS = [
  { key: 'cluster.peername', value: '"node1"', origin: 'service.json:3', doc: 'Name' },
  { key: 'cluster.secret', origin: 'environment CLUSTER_SECRET', doc: 'Secret' }
]

it('shows the settings of the peer without secrets', async () => {
  await using peer = await cannedPeer((request) => ({
    document: request === 'GET /config' ? SETTINGS : { version: '1.1.6+ts.0.1.0' }
  }))
  const { status, stdout } = await run(['--host', peer.host, 'settings'])
  expect(status).toBe(0)
  expect(stdout).toBe(
    `SETTING           ORIGIN                      VALUE
cluster.peername  service.json:3              "node1"
cluster.secret    environment CLUSTER_SECRET  (hidden)
`
  )
})

it('saves a global option, which then selects tables', async () => {
  await using peer = await cannedPeer(() => ({ document: ['ping'] }))
  const env = { HOME: mkdtempSync(join(tmpdir(), 'ctl-settings-')) }
  const words = ['health', 'metrics', '--host', peer.host]
  expect(await run(['settings', 'set', 'enc', 'table'], env)).toMatchObject({ status: 0 })
  expect((await run(words, env)).stdout).toBe('METRIC\nping\n')
  expect((await run([...words, '--enc', 'text'], env)).stdout).toBe('ping\n')
  rmSync(env.HOME, { recursive: true })
})

it.each([
  ['set cluster.peername x', 'edit its service.json'],
  ['set enc', 'invalid arguments'],
  ['cluster.peername', 'invalid arguments']
])('rejects "settings %s"', async (line, message) => {
  expect(await run(['settings', ...line.split(' ')])).toMatchObject({
    status: 1,
    stderr: expect.stringContaining(message)
  })
})
