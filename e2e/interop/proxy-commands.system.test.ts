import { RELAYED_COMMANDS } from '@ipfs-cluster/testing/http/proxy/relayed-commands'
import { until } from '@ipfs-cluster/testing/until'
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { join } from 'node:path'
import { COMMAND_OPTIONS } from '../../packages/http/src/proxy/options.ts'
import type { CommandPath, OptionRules } from '../../packages/http/src/proxy/options.ts'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { hasPin, hasStatus, proxyPort } from '../api/proxy.shared.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { startKubo } from '../harness/ipfs.ts'
import type { Kubo } from '../harness/ipfs.ts'
import { Namespace } from '../harness/namespace.ts'
import type { Peer } from '../harness/peer.ts'
import { runProgram } from '../harness/process.ts'
import { files, flatten, objectsOf, rpc, store } from './kubo-rpc.shared.ts'
import type { Command, RpcResponse } from './kubo-rpc.shared.ts'

const CID_TEXT = /\b(Qm|ba)\w{40,}/

const SERVED = Object.keys(COMMAND_OPTIONS) as CommandPath[]

/** A value that differs from the default, for each option that is not a boolean and has an effect. */
const VALUES: Readonly<Record<string, string>> = {
  chunker: 'size-50',
  'cid-base': 'base36',
  'cid-codec': 'json',
  'cid-version': '1',
  encoding: 'json',
  format: 'raw',
  hash: 'sha2-512',
  'inline-limit': '100&inline=true',
  'input-codec': 'json',
  'max-directory-links': '2',
  'max-file-links': '2&chunker=size-50',
  'max-hamt-fanout': '8&max-directory-links=2',
  mhlen: '24',
  mhtype: 'sha2-512',
  mode: '0700',
  mtime: '1600000000',
  'mtime-nsecs': '5&mtime=1600000000',
  'store-codec': 'dag-json',
  timeout: '5m',
  type: 'direct'
}

/** Parts of a response that must be equal: neither progress, order, empty members, nor the state of the repository. */
function resultOf(command: CommandPath, response: RpcResponse): unknown {
  if (response.status !== 200) return 'error'
  const objects = objectsOf(response)
  if (command.startsWith('repo/')) return objects.length > 0
  if (command === 'add') return objects.flatMap(({ Name, Hash }) => (Hash ? [JSON.stringify([Name, Hash])] : [])).sort()
  const text = JSON.stringify(objects.filter((object) => !command.endsWith('/add') || object['Pins']))
  return JSON.parse(text, (_key, value: unknown) => (value === '' ? undefined : value))
}

needs('kubo').describe("Kubo's commands through the IPFS proxy", () => {
  const stack = new AsyncDisposableStack()
  let namespace: Namespace
  let cluster: TestCluster
  let home: string
  /** The node behind the proxy, and another one that defines the expected results. */
  let node: Kubo
  let reference: Kubo
  let peer: Peer
  let commands: Map<string, string[][]>
  let globalOptions: string[][]
  let counter = 0

  async function ipfs(args: string[], stdin = ''): Promise<string> {
    const env = { HOME: home, IPFS_PATH: join(home, 'ipfs') }
    const run = await runProgram(pathOf('kubo'), args, { env, stdin, prefix: namespace.prefix })
    if (run.code !== 0) throw new Error(`ipfs ${args.join(' ')}: ${run.stderr}`)
    return run.stdout
  }

  const viaProxy = (): string => `--api=/ip4/127.0.0.1/tcp/${proxyPort(peer)}`

  /** Stores a new file in both nodes. */
  async function newCid(): Promise<string> {
    const body = files({ a: `file ${++counter}` })
    return (await Promise.all([store(node.rpc, body), store(reference.rpc, body)]))[0]
  }

  async function newCar(): Promise<{ cid: string; car: Blob }> {
    const cid = await store(reference.rpc, files({ a: `car ${++counter}` }))
    return { cid, car: await (await fetch(`${reference.rpc}/dag/export?arg=${cid}`, { method: 'POST' })).blob() }
  }

  /** Creates new input for a command. */
  async function inputOf(command: CommandPath): Promise<{ args: string[]; body?: FormData }> {
    const id = String(++counter)
    if (command === 'add') {
      const tree = { d: null, 'd/a': id, 'd/b': 'b'.repeat(60), 'd/c': 'c'.repeat(200), 'd/empty': null }
      return { args: [], body: files(tree, 'file?mode=0750&mtime=1500000000') }
    }
    if (command.endsWith('/put')) return { args: [], body: files({ a: id }) }
    if (command === 'dag/import') return { args: [], body: files({ a: (await newCar()).car }) }
    if (command === 'repo/gc') await newCid()
    if (command.startsWith('repo/')) return { args: [] }
    const args = await Promise.all([newCid(), newCid()])
    const pinned = command === 'pin/add' ? [] : command === 'pin/update' ? args.slice(0, 1) : args
    for (const base of pinned.length === 0 ? [] : [reference.rpc, peer.ipfsProxy]) {
      expect((await rpc(base, `pin/add?name=before&arg=${pinned.join('&arg=')}`)).status).toBe(200)
    }
    return { args }
  }

  /** Runs a command, and returns its result with the pins that it has left. */
  async function outcome(base: string, command: CommandPath, target: string, body?: FormData): Promise<unknown> {
    const response = await rpc(base, target, body)
    const cids = command.startsWith('repo/') ? [] : (`${response.text} ${target}`.match(/\b(Qm|ba|k2)\w{40,}/g) ?? [])
    const pins = []
    // The last CID is the root of an add, and the new pin of an update.
    for (const cid of cids.slice(-1)) {
      for (const type of ['recursive', 'direct']) {
        const names = command !== 'pin/update'
        pins.push(resultOf('pin/ls', await rpc(base, `pin/ls?names=${names}&type=${type}&arg=${cid}`)))
      }
    }
    return { target, result: resultOf(command, response), pins }
  }

  beforeAll(async () => {
    home = stack.use(temporaryDirectory()).path
    namespace = stack.use(await Namespace.open())
    const start = async (directory: string): Promise<Kubo> =>
      stack.adopt(await startKubo(pathOf('kubo'), directory, namespace), (kubo) => kubo.stop())
    node = await start(home)
    reference = await start(stack.use(temporaryDirectory()).path)
    cluster = stack.use(new TestCluster({ namespace, intervals: 'default' }))
    peer = await cluster.add(undefined, {
      ipfsPort: node.port,
      env: { CLUSTER_IPFSHTTP_AUTHSECRET: 'basic:peer:s3cret' }
    })
    const root = JSON.parse(await ipfs(['commands', '--flags', '--enc=json'])) as Command
    commands = new Map(flatten(root))
    globalOptions = root.Options.map(({ Names }) => Names)
  })
  afterAll(() => stack.disposeAsync())

  it('are all classified, with all their options', () => {
    const served: Partial<Record<string, OptionRules>> = COMMAND_OPTIONS
    const unclassified = [...commands].flatMap(([command, options]) => {
      const rules = served[command]
      const relayed = RELAYED_COMMANDS[command]?.split(' ')
      if (rules === undefined && relayed === undefined) return [command]
      const isKnown = ([name = '', ...aliases]: string[]): boolean =>
        relayed?.includes(name) ?? (rules?.[name] !== undefined && (rules[name].alias ?? '') === aliases.join())
      const all = rules === undefined ? options : [...options, ...globalOptions]
      return all.filter((names) => !isKnown(names)).map(([name]) => `${command} --${name}`)
    })
    expect(commands.size).toBeGreaterThan(SERVED.length)
    expect(unclassified).toEqual([])
  })

  // Garbage collection is fastest while there are few pins.
  it.each(SERVED.toReversed())("%s gives Kubo's result with each option, or refuses it by name", async (command) => {
    const actual = []
    const expected = []
    for (const [name = '', ...aliases] of [...commands.get(command)!, ...globalOptions]) {
      const { type, handling } = COMMAND_OPTIONS[command][name]!
      const hasEffect = handling === 'applied' || handling === 'forwarded'
      const values = type === 'bool' ? (hasEffect ? ['', '0'] : ['']) : [VALUES[name] ?? 'x']
      for (const option of [name, ...aliases].flatMap((key) => values.map((value) => `${key}=${value}`))) {
        const { args, body } = await inputOf(command)
        const pin = command.endsWith('/put') && name !== 'pin' ? ['pin=1'] : []
        const target = `${command}?${[option, ...pin, ...args.map((arg) => `arg=${arg}`)].join('&')}`
        if (handling === 'refused') {
          expect(await rpc(peer.ipfsProxy, target, body)).toEqual({ status: 500, text: expect.stringContaining(name) })
          continue
        }
        const results = await Promise.all(
          [peer.ipfsProxy, reference.rpc].map((base) => outcome(base, command, target, body))
        )
        actual.push(results[0])
        expected.push(results[1])
      }
    }
    expect(actual).toEqual(expected)
  })

  it.each(['add/', 'add/name', 'block/put/?pin=T', 'dag/put/?pin', 'dag/import/'])(
    '%s pins in the cluster, and leaves no pin on the node after an unpin',
    async (target) => {
      const body = files({ a: target === 'dag/import/' ? (await newCar()).car : String(++counter) })
      const { text } = await rpc(peer.ipfsProxy, target, body)
      expect(text).toMatch(CID_TEXT)
      const [cid = ''] = CID_TEXT.exec(text) ?? []
      expect(await hasPin(peer, cid)).toBe(true)
      await hasStatus(peer, cid, ['pinned'])
      await rpc(peer.ipfsProxy, `pin/rm?arg=${cid}`)
      await until(
        'the node unpins',
        async () => (await rpc(node.rpc, `pin/ls?type=recursive&arg=${cid}`)).status === 500
      )
    }
  )

  it('dag/import pins the roots of all files, and none of a damaged upload', async () => {
    const a = await newCar()
    const b = await newCar()
    for (const damaged of [b.car.slice(0, -3), 'not a CAR']) {
      expect((await rpc(peer.ipfsProxy, 'dag/import', files({ a: a.car, damaged }))).status).toBe(500)
    }
    const [headerSize = 0] = await b.car.bytes()
    const withoutBlocks = await rpc(peer.ipfsProxy, 'dag/import', files({ b: b.car.slice(0, headerSize + 1) }))
    expect(withoutBlocks.text).toMatch(/"PinErrorMsg":"[^"]*not f/)
    expect([await hasPin(peer, a.cid), await hasPin(peer, b.cid)]).toEqual([false, false])
    await rpc(peer.ipfsProxy, 'dag/import', files({ a: a.car, b: b.car }))
    await rpc(node.rpc, 'repo/gc')
    for (const { cid } of [a, b]) await hasStatus(peer, cid, ['pinned'])
  })

  it('take several arguments from the command line and from standard input', async () => {
    const cids = [await newCid(), await newCid(), await newCid()]
    const pinned = (): Promise<boolean[]> => Promise.all(cids.map((cid) => hasPin(peer, cid)))
    await ipfs([viaProxy(), 'pin', 'add'], cids.join('\n'))
    expect(await pinned()).toEqual([true, true, true])
    await ipfs([viaProxy(), 'pin', 'rm', ...cids])
    expect(await pinned()).toEqual([false, false, false])
  })

  it("follow the node's API.Authorizations", async () => {
    const restartWith = async (rules: object | null): Promise<void> => {
      await node.stop()
      expect((await rpc(peer.ipfsProxy, 'pin/ls')).status).toBe(502)
      await ipfs(['config', '--json', 'API.Authorizations', JSON.stringify(rules)])
      await node.start()
    }
    await using cleanup = new AsyncDisposableStack()
    cleanup.defer(() => restartWith(null))
    await restartWith({
      peer: { AuthSecret: 'basic:peer:s3cret', AllowedPaths: ['/api/v0'] },
      writer: { AuthSecret: 'bearer:s3cret-writer', AllowedPaths: ['/api/v0'] },
      reader: { AuthSecret: 'bearer:reader', AllowedPaths: ['/api/v0/pin/ls'] }
    })
    const writer = [viaProxy(), '--api-auth=s3cret-writer']
    const cid = (await ipfs([...writer, 'add', '-Q'], 'with credentials')).trim()
    await hasStatus(peer, cid, ['pinned'])
    expect(await ipfs([...writer, 'repo', 'stat'])).toMatch(/NumObjects: [1-9]/)
    const upload = files({ a: (await newCar()).car })
    const imported = await rpc(peer.ipfsProxy, 'dag/import', upload, { Authorization: 'Bearer s3cret-writer' })
    expect(imported.text).toContain('"PinErrorMsg":""')
    for (const command of [...SERVED, 'id']) {
      for (const token of ['', 'wrong', 'reader']) {
        const headers = token === '' ? {} : { Authorization: `Bearer ${token}` }
        const { status } = await rpc(peer.ipfsProxy, `${command}?pin=true&arg=${cid}`, undefined, headers)
        expect([command, token, status]).toEqual([
          command,
          token,
          token === 'reader' && command === 'pin/ls' ? 200 : 403
        ])
      }
    }
    expect(await hasPin(peer, cid)).toBe(true)
    const log = peer.daemon.stdout + peer.daemon.stderr
    expect(log).toContain('ignoring the unknown option "pin" of pin/ls')
    expect(log + (await peer.service(['config', 'show'])).stdout).not.toContain('s3cret')

    const withoutSecret = await cluster.make(undefined, { ipfsPort: node.port })
    expect((await withoutSecret.service(['config', 'show'])).stdout).toContain('CLUSTER_IPFSHTTP_AUTHSECRET')
    expect(await withoutSecret.service(['doctor'])).toMatchObject({
      code: 1,
      stdout: expect.stringContaining('auth_secret')
    })
  })
})
