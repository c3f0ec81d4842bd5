import { once } from 'node:events'
import { chmod, mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { parseServiceConfig } from '@ipfs-cluster/config'
import { runHere } from './helpers/run-here.ts'

const FRIEND = '12D3KooWMAWNNLgRRsWu5Ah4hd6ecnoWGg78kCGpHaY7UAAJiLrF'
const OTHER = '12D3KooWG7cNSH8CAfiCZ619K5XxHCrEMcZggvhF9M96EEBeVDo6'
const THIRD = '12D3KooWG5GFPyrHAH2MziL7Ud8sD6vLJkg2qyV8nbT4BSQuZsi9'

let root: string
let directory: string
let file: string

beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'service-trust-'))
  directory = join(root, 'peer')
  file = join(directory, 'service.json')
  await runHere(['-c', directory, 'init', '--peers', `/ip4/10.1.2.3/tcp/9096/p2p/${FRIEND}`], { HOME: root })
})
afterEach(() => rm(root, { recursive: true }))

const trust = (words: string[], env: Record<string, string> = {}): ReturnType<typeof runHere> =>
  runHere(['-c', directory, 'trust', ...words], { HOME: root, ...env })

async function trustedPeers(): Promise<unknown> {
  return parseServiceConfig(await readFile(file, 'utf8'), 'file').consensus.crdt?.trustedPeers
}

describe('trust', () => {
  it('adds peers, and changes nothing else in the file', async () => {
    const before = await readFile(file, 'utf8')
    const run = await trust([OTHER, THIRD, FRIEND])
    expect(run).toMatchObject({
      status: 0,
      stdout: '',
      stderr: expect.stringContaining('applies the change without a restart')
    })
    expect(await trustedPeers()).toEqual([FRIEND, OTHER, THIRD])
    const after = await readFile(file, 'utf8')
    const indent = ' '.repeat(8)
    expect(after).toBe(
      before.replace(`"${FRIEND}"`, [FRIEND, OTHER, THIRD].map((id) => `"${id}"`).join(`,\n${indent}`))
    )
  })

  it('trusts all peers, after which there are none to add', async () => {
    expect((await trust(['all'])).status).toBe(0)
    expect(await trustedPeers()).toBe('*')
    const text = await readFile(file, 'utf8')
    expect(await trust([OTHER])).toMatchObject({ status: 0, stderr: expect.stringContaining('nothing was changed') })
    expect(await readFile(file, 'utf8')).toBe(text)
  })

  it('keeps unknown keys, large numbers and the mode of the file', async () => {
    const text = (await readFile(file, 'utf8')).replace('{', '{ "mine": { "a": 12345678901234567890 },')
    await writeFile(file, text)
    await chmod(file, 0o640)
    await trust([OTHER])
    expect(await readFile(file, 'utf8')).toMatch(/"mine": \{\n +"a": 12345678901234567890\n/)
    expect((await stat(file)).mode & 0o777).toBe(0o640)
  })

  it('warns if the environment overrides the file', async () => {
    const run = await trust([OTHER], { CLUSTER_CRDT_TRUSTEDPEERS: FRIEND })
    expect(run.stderr).toMatch(/warning: .*CLUSTER_CRDT_TRUSTEDPEERS/)
  })

  it.each([
    ['nobody', []],
    ['an invalid peer ID', ['peer1']]
  ])('refuses %s, and leaves the file alone', async (_, words) => {
    const before = await readFile(file, 'utf8')
    expect(await trust(words)).toMatchObject({ status: 1, stdout: '' })
    expect(await readFile(file, 'utf8')).toBe(before)
  })

  it('refuses remote configurations, and those without trusted peers', async () => {
    await runHere(['-c', directory, 'init', '-f', '--consensus', 'raft'], { HOME: root })
    expect(await trust([OTHER])).toMatchObject({ status: 1, stderr: expect.stringContaining('CRDT') })
    await writeFile(file, '{"source": "http://127.0.0.1:1/service.json"}')
    expect((await trust([OTHER])).status).toBe(1)
    expect(await readFile(file, 'utf8')).toContain('"source"')
  })
})

describe('untrust', () => {
  const untrust = (words: string[], env: Record<string, string> = {}): ReturnType<typeof runHere> =>
    runHere(['-c', directory, 'untrust', ...words], { HOME: root, ...env })
  const revoked = (): Promise<string> => readFile(join(directory, 'revoked_peers'), 'utf8')

  it('revokes a listed peer, and trust undoes that', async () => {
    const before = await readFile(file, 'utf8')
    expect(await untrust([FRIEND, OTHER])).toMatchObject({ status: 0, stdout: '' })
    expect(await trustedPeers()).toEqual([])
    expect(await revoked()).toBe(`${FRIEND}\n${OTHER}\n`)
    expect((await trust([FRIEND])).status).toBe(0)
    expect(await readFile(file, 'utf8')).toBe(before)
    expect(await revoked()).toBe(`${OTHER}\n`)
  })

  it('leaves "*" in service.json, and is not undone by trusting all', async () => {
    await trust(['all'])
    const before = await readFile(file, 'utf8')
    expect((await untrust([OTHER])).stderr).toContain('replace the cluster secret')
    expect((await trust(['all'])).stderr).toContain(`these peers remain revoked until you trust them by ID: ${OTHER}`)
    expect(await readFile(file, 'utf8')).toBe(before)
    expect(await revoked()).toBe(`${OTHER}\n`)
  })

  it('works with Raft', async () => {
    await runHere(['-c', directory, 'init', '-f', '--consensus', 'raft'], { HOME: root })
    expect(await untrust([OTHER])).toMatchObject({ status: 0, stderr: expect.stringContaining('peers rm') })
    expect((await trust([OTHER])).status).toBe(0)
    expect(await revoked()).toBe('')
  })

  it('works with a remote configuration', async () => {
    const text = await readFile(file, 'utf8')
    await using server = createServer((_, response) => response.end(text))
    await once(server.listen(0, '127.0.0.1'), 'listening')
    await writeFile(file, `{"source": "http://127.0.0.1:${(server.address() as AddressInfo).port}/service.json"}`)
    expect((await untrust([FRIEND])).status).toBe(0)
    expect(await revoked()).toBe(`${FRIEND}\n`)
    expect((await trust([FRIEND])).status).toBe(0)
    expect(await revoked()).toBe('')
  })

  it('refuses no peer, an invalid ID, and the ID of this peer', async () => {
    const { id } = JSON.parse(await readFile(join(directory, 'identity.json'), 'utf8')) as { id: string }
    for (const words of [[], ['all'], [OTHER, id]]) expect((await untrust(words)).status).toBe(1)
    await expect(revoked()).rejects.toThrow('ENOENT')
  })

  it('names a malformed line instead of dropping it', async () => {
    await writeFile(join(directory, 'revoked_peers'), `# stolen\n${THIRD}\nnode4\n`)
    expect(await untrust([OTHER])).toMatchObject({ status: 1, stderr: expect.stringContaining('line 3 of') })
  })
})
