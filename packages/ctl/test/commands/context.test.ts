import { mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { serve } from '@ipfs-cluster/testing/client/server'
import { cannedPeer } from '@ipfs-cluster/testing/ctl/canned-peer'
import type { CannedPeer } from '@ipfs-cluster/testing/ctl/canned-peer'
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { rowsOf, run } from '../run.ts'

let HOME: string
let prod: CannedPeer
let other: CannedPeer

const ctl = (line: string, env = {}): ReturnType<typeof run> => run(line.split(' '), { HOME, ...env })

/** Reports its name and the credentials of the request as its version. */
function echo(name: string): Promise<CannedPeer> {
  return cannedPeer(() => ({ headers }, response) => {
    response.end(JSON.stringify({ version: `${name} ${headers.authorization ?? 'anonymous'}` }))
  })
}

beforeEach(async () => {
  HOME = mkdtempSync(join(tmpdir(), 'ctl-home-'))
  prod = await echo('prod')
  other = await echo('other')
  await ctl(`context add prod --host http://127.0.0.1:${prod.port} --token saved`)
})
afterEach(async () => {
  await Promise.all([prod, other].map((peer) => peer[Symbol.asyncDispose]()))
  rmSync(HOME, { recursive: true })
})

describe('a context', () => {
  it('overrides saved defaults, and is overridden by flags and variables', async () => {
    for (const option of [`host ${other.host}`, 'token default', 'https true']) await ctl(`context defaults ${option}`)
    expect((await ctl('--context prod version')).stdout).toBe('prod Bearer saved\n')
    expect((await ctl('version', { CLUSTER_CONTEXT: 'prod', CLUSTER_TOKEN: 'env' })).stdout).toBe('prod Bearer env\n')
    expect((await ctl('--context prod --basic-auth a:b version')).stdout).toBe(`prod Basic ${btoa('a:b')}\n`)
  })

  it('keeps its token from another host', async () => {
    await ctl('context use prod')
    expect((await ctl('version')).stdout).toBe('prod Bearer saved\n')
    expect((await ctl(`--host ${other.host} version`)).stdout).toBe('other anonymous\n')
  })

  it('keeps HTTPS even with --force-http', async () => {
    await ctl(`context set prod --host https://127.0.0.1:${prod.port}`)
    expect(await ctl('--context prod --force-http version')).toMatchObject({ status: 1 })
    expect(prod.requests).toEqual([])
  })

  it('is private, and listed without its token', async () => {
    await ctl('context use prod')
    expect(statSync(join(HOME, '.config/ipfs-cluster-ctl/contexts.json')).mode & 0o777).toBe(0o600)
    expect(rowsOf((await ctl('context ls')).stdout)[1]).toBe(`prod | yes | http://127.0.0.1:${prod.port} | saved | -`)
  })

  it('is an error if it does not exist, instead of selecting another cluster', async () => {
    await ctl('context use prod')
    await ctl('context rm prod')
    expect((await ctl('context defaults')).stdout).toBe('')
    for (const line of ['--context prod version', 'context use prod'])
      expect(await ctl(line)).toMatchObject({ status: 1, stderr: expect.stringContaining('no context "prod"') })
  })
})

describe('the hint of a failed connection', () => {
  const commandIn = (stderr: string): string => /^hint: .*"ipfs-cluster-ctl (.*?)"/m.exec(stderr)?.[1] ?? stderr

  it('selects the saved context, unless the user has named a host', async () => {
    expect((await ctl('--host 127.0.0.1:1 version')).stderr).not.toContain('context')
    const command = commandIn((await ctl('version')).stderr)
    expect(command).toBe('context use prod')
    await ctl(command)
    expect((await ctl('version')).stdout).toBe('prod Bearer saved\n')
  })

  it('saves an unknown certificate in the context', async () => {
    const file = join(import.meta.dirname, '../../../client/test/fixtures/tls.pem')
    await using server = await serve((_, response) => response.end('{"version":"tls"}'), readFileSync(file, 'utf8'))
    // The error of the last host must not hide the certificate, which the user can fix.
    await ctl(`context set prod --host https://127.0.0.1:${server.port},https://127.0.0.1:1`)
    const command = commandIn((await ctl('--context prod version')).stderr)
    expect(command).toBe('context set prod --ca-file FILE')
    await ctl(command.replace('FILE', file))
    expect((await ctl('--context prod version')).stdout).toBe('tls\n')
  })
})

it('uses HTTPS for a password, even if a token overrides it', async () => {
  expect((await ctl(`--host ${other.host} --token t version`)).stdout).toBe('other Bearer t\n')
  expect((await ctl(`--host ${other.host} --token t --basic-auth a:b version`)).stdout).toContain('https://')
})
