import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { runHere } from '@ipfs-cluster/testing/service/run-here'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { parseServiceConfig } from '@ipfs-cluster/config'

let directory: string

beforeEach(async () => {
  directory = await temporaryDirectory()
})
afterEach(() => removeDirectory(directory))

const service = (line: string, env = {}, stdin = ''): ReturnType<typeof runHere> =>
  runHere(['-c', directory, ...line.split(' ')], env, { stdin })

const configText = (): Promise<string> => readFile(join(directory, 'service.json'), 'utf8')

/** Credentials of the proxy, the Pinning Service API and the REST API. */
async function credentials(): Promise<unknown[]> {
  return Object.values(parseServiceConfig(await configText(), 'file').api).map((api) => api.basicAuthCredentials)
}

it('closes all three APIs, enables the audit log, and can be repeated', async () => {
  await service('init')
  const { stdout } = await service('access init')
  expect(stdout).toMatch(/^[0-9a-f]{32}\n$/)
  expect(await service('access init')).toMatchObject({ status: 0, stdout: '' })
  expect(await credentials()).toEqual(Array(3).fill({ admin: stdout.trim() }))
  expect(JSON.parse(await configText()).access).toEqual({
    audit_log: '',
    require_credentials: true,
    unpin_after: '1h0m0s'
  })
})

it('reads the password of another peer, and keeps existing passwords', async () => {
  await service('init', { CLUSTER_PINSVCAPI_BASICAUTHCREDENTIALS: 'kubo:old' })
  expect(await service('access init --password-file -', {}, 'a:b\n')).toMatchObject({
    status: 0,
    stdout: ''
  })
  expect(await credentials()).toEqual([{ admin: 'a:b' }, { admin: 'a:b', kubo: 'old' }, { admin: 'a:b' }])
})

it.each([
  ['', {}, 'already has another password'],
  ['--password-file -', {}, 'single line'],
  ['', { CLUSTER_RESTAPI_BASICAUTHCREDENTIALS: 'a:b' }, 'would override']
])('changes nothing for %s with the environment %j', async (flags, env, message) => {
  await service('init', { CLUSTER_PINSVCAPI_BASICAUTHCREDENTIALS: 'admin:old' })
  const before = await configText()
  expect(await service(`access init ${flags}`.trim(), env)).toEqual({
    status: 1,
    stdout: '',
    stderr: expect.stringContaining(message)
  })
  expect(await configText()).toBe(before)
})
