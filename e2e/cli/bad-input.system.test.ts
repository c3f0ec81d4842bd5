import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { chmodSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { FreePorts } from '@ipfs-cluster/runtime/free-ports'
import { temporaryDirectory } from '../harness/directory.ts'
import type { MockIpfs } from '../harness/mock-ipfs.ts'
import { startMockIpfs } from '../harness/mock-ipfs.ts'
import { OUR_BINS, Peer } from '../harness/peer.ts'
import { freePorts } from '../harness/ports.ts'
import { processesIn } from '../harness/processes.ts'
import type { Outcome } from '../harness/process.ts'
import { runProgram } from '../harness/process.ts'

const directory = temporaryDirectory()
let ipfs: MockIpfs

beforeAll(async () => {
  ipfs = await startMockIpfs()
})
afterAll(async () => {
  await ipfs.stop()
  directory[Symbol.dispose]()
})

async function makePeer(name: string, embedded = false): Promise<Peer> {
  return await Peer.init({ directory: join(directory.path, name), ...(!embedded && { ipfsPort: ipfs.port }) })
}

describe('ipfs-cluster-ctl with invalid input', () => {
  const cases: [string[], number, Partial<Record<'stdout' | 'stderr', RegExp>>][] = [
    [['pin', 'add', 'xyz'], 1, { stderr: /^error : invalid path "\/ipfs\/xyz": invalid cid: / }],
    [['pin', 'rm', 'xyz'], 1, { stderr: /^error : invalid path "\/ipfs\/xyz": invalid cid: / }],
    [['pin', 'ls', 'xyz'], 1, { stderr: /^error parsing cid: invalid cid: / }],
    [['status', 'xyz'], 1, { stderr: /^error parsing cid: invalid cid: / }],
    [['recover', 'xyz'], 1, { stderr: /^error parsing cid: invalid cid: / }],
    [['add', '/no/such/file'], 1, { stderr: /^error : lstat \/no\/such\/file: no such file or directory\n$/ }],
    [['add', OUR_BINS], 1, { stderr: /^error : .* is a directory, but Recursive option is not set\nhint: .* -r\.\n$/ }],
    [['frobnicate'], 3, { stderr: /^No help topic for 'frobnicate'\nhint: .*\n$/ }],
    [['pin', 'frobnicate'], 3, { stderr: /^No help topic for 'frobnicate'\nhint: .*\n$/ }],
    [
      ['id', '--nope'],
      1,
      { stdout: /^Incorrect Usage: flag provided but not defined: -nope\n/, stderr: /-nope\nhint: / }
    ],
    [
      ['--nope', 'id'],
      1,
      { stdout: /^Incorrect Usage. flag provided but not defined: -nope\n/, stderr: /-nope\nhint: / }
    ]
  ]
  let port: number

  beforeAll(async () => {
    port = (await freePorts(1))[0] ?? 0
  })

  it.each(cases)('%j exits with status %i', async (args, code, { stdout = /^$/, stderr = /^$/ }) => {
    const outcome = await ctlWithoutPeer(...args)
    expect(outcome).toEqual({
      code,
      stdout: expect.stringMatching(stdout) as unknown as string,
      stderr: expect.stringMatching(stderr) as unknown as string
    })
  })

  it('prints the address of an unreachable peer', async () => {
    const refused = `Get "http://127.0.0.1:${port}/id": dial tcp 127.0.0.1:${port}: connect: connection refused`
    const text = await ctlWithoutPeer('id')
    expect(text).toMatchObject({ code: 1, stdout: `An error occurred:\n  Code: 0\n  Message: ${refused}\n` })
    const json = await ctlWithoutPeer('--enc', 'json', 'id')
    expect(json.code).toBe(1)
    expect(JSON.parse(json.stdout)).toEqual({ code: 0, message: refused })
  })

  async function ctlWithoutPeer(...args: string[]): Promise<Outcome> {
    const host = ['--host', `/ip4/127.0.0.1/tcp/${port}`]
    return await runProgram(join(OUR_BINS, 'ipfs-cluster-ctl'), [...host, ...args], { env: { HOME: directory.path } })
  }
})

describe('a daemon with an invalid peer directory', () => {
  let peer: Peer
  let service: string
  let identity: string

  beforeAll(async () => {
    peer = await makePeer('configured')
    service = readFileSync(file('service.json'), 'utf8')
    identity = readFileSync(file('identity.json'), 'utf8')
  })

  it.each([
    ['a comma too many', '"replication_factor_min": -1,', '$&,', /service\.json:\d+; allowed: JSON: .*no extra commas/],
    [
      'a value of another type',
      '"replication_factor_min": -1',
      '"replication_factor_min": "1"',
      /is a string; allowed/
    ],
    ['a value out of range', '"replication_factor_min": -1', '"replication_factor_min": 3', /larger than max/],
    ['an invalid duration', '"state_sync_interval": "', '$&x', /state_sync_interval is "x.*allowed: a duration/],
    ['an invalid secret', '"secret": "', '$&z', /cluster\.secret; allowed: 64 hexadecimal digits/],
    ['a truncation', /,[^,]*$/, '', /service\.json.*allowed: JSON/]
  ])('reports the location of %s in service.json', async (_what, search, replacement, message) => {
    const wrong = service.replace(search, replacement)
    expect(wrong).not.toBe(service)
    await refused({ 'service.json': wrong, 'identity.json': identity }, message)
  })

  it.each([
    ['is missing', undefined, /identity\.json is missing; allowed: .*backup.*init/],
    ['is truncated', '{', /identity\.json; allowed: a JSON object/],
    [
      'is of another key',
      '{"id": "QmXZrtE5jQwXNqCJMfHUTQkvhQ4ZAnqMnmzFMJfLewuabc", "private_key": ""}',
      /identity\.json/
    ]
  ])('reports an error when the identity %s', async (_what, text, message) => {
    await refused({ 'service.json': service, 'identity.json': text }, message)
  })

  it('suggests init when the configuration is missing', async () => {
    await refused({ 'service.json': undefined, 'identity.json': identity }, /no such file.*\n.*service init/)
  })

  it('uses the last duplicate key and ignores unknown keys, like the Go release', async () => {
    const text = service.replace('"peername": "', '"nobody_knows": [1], "peername": "first", $&')
    write({ 'service.json': text, 'identity.json': identity })
    await peer.start('rest')
    expect((await peer.ctl('id')).stdout).toContain('| peer0 |')
    expect(await peer.stop()).toBe(0)
  })

  it('reports which process has locked the directory', async () => {
    write({ 'service.json': service, 'identity.json': identity })
    await peer.start('rest')
    for (const args of [['daemon'], ['init', '--force']]) {
      const second = await peer.service(args)
      expect(second).toMatchObject({ code: 1, stdout: '' })
      expect(second.stderr).toContain(`It is held by process ${peer.daemon.pid}`)
    }
    expect(readFileSync(file('service.json'), 'utf8')).toBe(service)
    expect((await peer.ctl('pin', 'ls')).code).toBe(0)
    expect(await peer.stop()).toBe(0)
  })

  it('overwrites its configuration only after confirmation, and never its identity', async () => {
    const marked = `${service} `
    write({ 'service.json': marked, 'identity.json': identity })
    expect(await peer.service(['init'], 'n\n')).toMatchObject({ code: 0, stderr: 'nothing was changed\n' })
    expect(readFileSync(file('service.json'), 'utf8')).toBe(marked)
    expect(await peer.service(['init'], 'y\n')).toMatchObject({ code: 0 })
    expect(readFileSync(file('service.json'), 'utf8')).not.toBe(marked)
    expect(readFileSync(file('identity.json'), 'utf8')).toBe(identity)
  })

  /** The daemon ends with 1 and a message, and leaves the directory as it was. */
  async function refused(files: Record<string, string | undefined>, message: RegExp): Promise<void> {
    write(files)
    const before = readdirSync(file('.')).sort()
    const outcome = await peer.service(['daemon'])
    expect(outcome).toMatchObject({ code: 1, stdout: '' })
    expect(outcome.stderr).toMatch(message)
    expect(readdirSync(file('.')).sort()).toEqual(before)
  }

  function write(files: Record<string, string | undefined>): void {
    for (const [name, text] of Object.entries(files)) {
      if (text === undefined) rmSync(file(name), { force: true })
      else writeFileSync(file(name), text)
    }
  }

  function file(name: string): string {
    return join(peer.directory, 'peer', name)
  }
})

describe('init in an unwritable location', () => {
  it('reports the path and creates no files', async () => {
    const occupied = join(directory.path, 'occupied')
    writeFileSync(occupied, 'a file')
    const service = join(OUR_BINS, 'ipfs-cluster-service')
    for (const command of ['init', 'daemon']) {
      const outcome = await runProgram(service, ['--config', join(occupied, 'peer'), command], { env: {} })
      expect(outcome).toMatchObject({ code: 1, stdout: '' })
      expect(outcome.stderr).toMatch(/occupied.*not a directory/)
    }
    expect(readFileSync(occupied, 'utf8')).toBe('a file')
  })
})

describe('a daemon in a read-only directory', () => {
  it('reports the missing permission', async () => {
    using home = temporaryDirectory()
    // Root can write anywhere, so it runs the program as another user.
    const options = { env: { HOME: home.path }, ...(process.getuid?.() === 0 && { uid: 54321 }) }
    chmodSync(home.path, 0o777)
    const config = join(home.path, 'read-only')
    const service = async (command: string): Promise<Outcome> =>
      runProgram(join(OUR_BINS, 'ipfs-cluster-service'), ['--config', config, command], options)
    expect(await service('init')).toMatchObject({ code: 0 })
    chmodSync(config, 0o500)
    const { code, stderr } = await service('daemon')
    chmodSync(config, 0o700)
    expect(code).toBe(1)
    expect(stderr).toContain(`open ${config}/cluster.lock: permission denied`)
    expect(stderr).toContain('make sure that the config folder is writable for the user running ipfs-cluster-service')
  })
})

describe('a daemon with a port conflict', () => {
  it('reports the REST API address, stops its IPFS node and exits', async () => {
    const peer = await makePeer('rest taken', true)
    await using others = new FreePorts()
    await others.reserve(peer.restPort)
    const outcome = await peer.service(['daemon'])
    expect(outcome.code).toBe(1)
    expect(outcome.stderr).toMatch(
      new RegExp(`error creating REST API component: .*:${peer.restPort}: .*address already in use\\n.*listen address`)
    )
    expect(processesIn(peer.directory)).toEqual([])
  })

  it('reports the IPFS node address and exits before starting other components', async () => {
    await Promise.all(['API', 'GATEWAY', 'SWARM'].map(startWithTaken))
  })

  async function startWithTaken(what: string): Promise<void> {
    const peer = await makePeer(`${what} taken`, true)
    const port = Number(peer.env[`CLUSTER_IPFSNODE_${what}MULTIADDRESS`]?.split('/').at(-1))
    await using others = new FreePorts()
    await others.reserve(port)
    const outcome = await peer.service(['daemon'])
    expect(outcome.code).toBe(1)
    expect(outcome.stderr).toMatch(
      new RegExp(`error : starting the embedded IPFS node: .*/tcp/${port}: address in use.*\\n.*\`ipfs_node\``)
    )
    expect(outcome.stderr).not.toContain('RESTAPI (HTTP)')
    expect(processesIn(peer.directory)).toEqual([])
  }
})
