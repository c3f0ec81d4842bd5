import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { mkdirSync, readdirSync, readFileSync, readlinkSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ipfsNode } from '@ipfs-cluster/ipfs-node'
import { ipfsNodeSection } from '../../packages/config/src/sections/ipfs-node.ts'
import { COMMAND_OPTIONS } from '../../packages/http/src/proxy/options.ts'
import type { OptionRules } from '../../packages/http/src/proxy/options.ts'
import { COMMANDS } from '../../packages/ipfs-node/src/rpc/commands/index.ts'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { startKubo } from '../harness/ipfs.ts'
import type { Kubo } from '../harness/ipfs.ts'
import { Namespace } from '../harness/namespace.ts'
import type { Peer } from '../harness/peer.ts'
import { runProgram } from '../harness/process.ts'
import type { Outcome } from '../harness/process.ts'
import { proxyPort } from '../api/proxy.shared.ts'
import {
  CONVERSIONS,
  FAILING,
  INVALID_CONVERSIONS,
  OWN_STATE,
  REFUSED,
  SAME,
  SAME_IF_KNOWN
} from './kubo-commands.shared.ts'
import { files, flatten, objectsOf, rpc, store } from './kubo-rpc.shared.ts'
import type { Command } from './kubo-rpc.shared.ts'

needs('kubo', 'namespaces').describe("Kubo's command line with the embedded node", () => {
  const directory = temporaryDirectory()
  const cluster = new TestCluster()
  const addresses = { node: '', proxy: '' }
  let node: Awaited<ReturnType<typeof ipfsNode>>

  beforeAll(async () => {
    node = await ipfsNode({
      repo: join(directory.path, 'repo'),
      profile: 'offline',
      api: '/ip4/127.0.0.1/tcp/0',
      gateway: '',
      swarm: []
    })
    const peer = await cluster.add(undefined, { ipfsPort: Number(node.apiMultiaddr.split('/').at(-1)) })
    addresses.node = node.apiMultiaddr
    addresses.proxy = `/ip4/127.0.0.1/tcp/${proxyPort(peer)}`
  })
  afterAll(async () => {
    await cluster[Symbol.asyncDispose]()
    await node.stop()
    directory[Symbol.dispose]()
  })

  describe.each(['node', 'proxy'] as const)('at the %s', (api) => {
    const ipfs = (...args: string[]): Promise<Outcome> =>
      runProgram(pathOf('kubo'), ['--api', addresses[api], ...args], { env: { HOME: directory.path } })

    it('gets a nested directory', async () => {
      const source = join(directory.path, `${api}-in`)
      const output = join(directory.path, `${api}-out`)
      const deep = join('sub', 'ä'.repeat(70), 'x'.repeat(120))
      mkdirSync(join(source, deep, 'empty'), { recursive: true })
      writeFileSync(join(source, deep, 'file'), 'content')
      symlinkSync(`${deep}/file`, join(source, 'link'))
      const cid = (await ipfs('add', '-r', '-Q', source)).stdout.trim()
      expect(await ipfs('get', '--progress=false', '-o', output, cid)).toMatchObject({ code: 0, stderr: '' })
      expect(readdirSync(output, { recursive: true }).sort()).toEqual(readdirSync(source, { recursive: true }).sort())
      expect(readlinkSync(join(output, 'link'))).toBe(`${deep}/file`)
      expect(readFileSync(join(output, 'link'), 'utf8')).toBe('content')
    })

    it('keeps files apart whose names differ only in bytes that are not UTF-8', async () => {
      const source = join(directory.path, `${api}-latin1`)
      mkdirSync(source)
      for (const byte of [0xe8, 0xe9]) writeFileSync(Buffer.from([...Buffer.from(`${source}/caf`), byte]), String(byte))
      const root = (await ipfs('add', '-r', '-Q', source)).stdout.trim()
      const files = (await ipfs('refs', root)).stdout.trim().split('\n')
      expect(await Promise.all(files.map(async (cid) => (await ipfs('cat', cid)).stdout))).toEqual(['232', '233'])
    })
  })
})

const EMPTY = 'QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn'
const MISSING = 'bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy'
/** CID of {@link SITE}, which both nodes must have in `IPFS_NS_MAP` when they start. */
const TREE = 'QmQkTgqExkgDxTEoML3AcPk2Vwb1bJyR295qAixSQBBwpu'
const SITE = { d: null, 'd/a': 'text', 'd/sub': null, 'd/sub/b': 'text', 'd/sub/c': 'other' }
const ORIGIN = 'https://app.example'

needs('kubo', 'namespaces').describe('a peer with the embedded node, compared with Kubo', () => {
  const stack = new AsyncDisposableStack()
  const content: Record<string, string> = { EMPTY, MISSING, TREE }
  let home: string
  let namespace: Namespace
  let kubo: Kubo
  let peer: Peer
  let commands: Map<string, string[][]>

  /** Parses a line of `kubo-commands.shared.ts`. */
  function parse(line: string): { words: string[]; stdin: Buffer<ArrayBuffer> } {
    const [words = '', input = ''] = line.replace(/\$([A-Z]+)/g, (_, name: string) => content[name]!).split(' < ')
    return {
      words: words.split(' '),
      stdin: input.startsWith('0x') ? Buffer.from(input.slice(2), 'hex') : Buffer.from(input)
    }
  }

  /** Sends a line of `dag get` or `dag put` to the RPC API. @returns the response in hexadecimal, or undefined for an error */
  async function convert(base: string, line: string): Promise<string | undefined> {
    const {
      words: [, command = '', ...args],
      stdin
    } = parse(line)
    const query = args.map((word) => (word.startsWith('--') ? word.slice(2) : `arg=${word}`)).join('&')
    const init = command === 'put' ? { body: files({ a: new Blob([stdin]) }) } : {}
    const response = await fetch(`${base}/dag/${command}?${query}`, { method: 'POST', ...init })
    const body = Buffer.from(await response.arrayBuffer())
    return response.ok ? body.toString('hex') : undefined
  }

  /** Runs a line with the CLI. Files that it writes are listed after its output. */
  async function run(port: number, line: string): Promise<Outcome> {
    const { words, stdin } = parse(line)
    using cwd = temporaryDirectory()
    const args = [`--api=/ip4/127.0.0.1/tcp/${port}`, ...words]
    const options = { env: { HOME: home }, cwd: cwd.path, prefix: namespace.prefix, stdin }
    const outcome = await runProgram(pathOf('kubo'), args, options)
    return { ...outcome, stdout: outcome.stdout + readdirSync(cwd.path, { recursive: true }).sort().join() }
  }

  const runOnBoth = (line: string): Promise<[ours: Outcome, kubos: Outcome]> =>
    Promise.all([run(proxyPort(peer), line), run(kubo.port, line)])

  /** Adds content to both nodes without a pin. */
  async function addContent(): Promise<void> {
    const modes = new FormData()
    const part = (type: string, name: string, mode: string, text = ''): void =>
      modes.append(`file?mode=${mode}&mtime=1500000000&mtime-nsecs=1200`, new Blob([text], { type }), name)
    part('application/x-directory', 'd', '0750')
    part('application/octet-stream', 'd%2Ffile', '04755', 'text')
    part('application/symlink', 'd%2Flink', '0777', 'file')
    part('application/x-directory', 'd%2Fsub', '01777')
    const partial = `{"Data":{"/":{"bytes":"CAE"}},"Links":[{"Hash":{"/":"${MISSING}"},"Name":"a","Tsize":1}]}`
    for (const base of [kubo.rpc, peer.ipfsRpc]) {
      const put = async (codec: string, json: string): Promise<string> => {
        const response = await rpc(base, `dag/put?store-codec=${codec}`, files({ a: json }))
        return objectsOf<{ Cid: { '/': string } }>(response)[0]!.Cid['/']
      }
      expect(await store(base, files(SITE))).toBe(TREE)
      content['MODES'] = await store(base, modes, 'preserve-mode=true&preserve-mtime=true')
      content['VALUE'] = await put('dag-cbor', '{"b":2.0,"10":[-0.0,"\\u2028"],"9":{}}')
      content['PARTIAL'] = await put('dag-pb', partial)
    }
    const car = await fetch(`${kubo.rpc}/dag/export?arg=${TREE}`, { method: 'POST' })
    content['CAR'] = `0x${Buffer.from(await car.arrayBuffer()).toString('hex')}`
  }

  beforeAll(async () => {
    home = stack.use(temporaryDirectory()).path
    namespace = stack.use(await Namespace.open())
    const env = { IPFS_NS_MAP: `site.example:/ipfs/${TREE}` }
    kubo = stack.adopt(await startKubo(pathOf('kubo'), home, namespace), (each) => each.stop())
    await kubo.stop()
    await kubo.start(env)
    const cluster = stack.use(new TestCluster({ namespace, intervals: 'default', env }))
    peer = await cluster.add(undefined, { ipfsPort: undefined })
    await addContent()
    const [{ ID, Addresses } = { ID: '', Addresses: [] }] = objectsOf<{ ID: string; Addresses: string[] }>(
      await rpc(kubo.rpc, 'id')
    )
    content['KUBO'] = ID
    expect(await run(proxyPort(peer), `swarm connect ${Addresses[0]}`)).toMatchObject({ code: 0 })
    commands = new Map(flatten(JSON.parse((await run(kubo.port, 'commands --flags --enc=json')).stdout) as Command))
  })
  afterAll(() => stack.disposeAsync())

  it('is tested with every option of every command that the node runs', () => {
    const lines = [...SAME, ...SAME_IF_KNOWN, ...Object.keys(OWN_STATE), ...Object.keys(REFUSED), 'swarm connect']
    const served: Partial<Record<string, OptionRules>> = COMMAND_OPTIONS
    const untested = [...commands].flatMap(([command, options]) => {
      if (!(command in COMMANDS)) return []
      const rules = served[command]
      const tested = lines.filter((line) => `${line} `.startsWith(`${command.replaceAll('/', ' ')} `))
      const flags = new Set(tested.flatMap((line) => line.match(/(?<= --)[\w-]+/g) ?? []))
      // proxy-commands.system.test.ts covers the options that the cluster implements.
      const ofNode = options.filter(([name = '']) => rules === undefined || rules[name]?.handling === 'forwarded')
      if (tested.length === 0 && rules === undefined) return [command]
      return ofNode.flatMap(([name = '']) => (flags.has(name) ? [] : [`${command} --${name}`]))
    })
    expect(untested).toEqual([])
  })

  it('refuses every other command with a reason and an alternative that exists', async () => {
    const advice = new Set<string>()
    for (const command of commands.keys()) {
      if (command in COMMANDS) continue
      const response = await rpc(peer.ipfsProxy, `${command}?arg=x`)
      const Message = expect.stringMatching(
        /is a group of commands: add one of|does not support "[\w -]+": .+\. .*("(ipfs|ssh)|service\.json|ipfs program)/
      )
      expect([command, response.status, objectsOf(response)]).toEqual([
        command,
        500,
        [{ Message, Code: 0, Type: 'error' }]
      ])
      const [, text = ''] = String(objectsOf(response)[0]?.['Message']).split(/: (.*)/)
      for (const [name] of text.matchAll(/(?<=")ipfs[^"]+|ipfs_node\.\w+/g)) advice.add(name)
    }
    expect(advice.size).toBeGreaterThan(10)
    for (const name of advice) expect([name, await exists(name)]).toEqual([name, true])
  })

  /** True for an option of `ipfs_node`, a command that the node runs, and a command of the cluster with its flags. */
  async function exists(name: string): Promise<boolean> {
    if (name.startsWith('ipfs_node.')) return name.slice('ipfs_node.'.length) in ipfsNodeSection.options
    const [program, ...args] = name.split(' ')
    const words = args.filter((word) => !word.startsWith('-'))
    if (program === 'ipfs') return words.join('/') in COMMANDS
    const help = [...words, '--help']
    const { code, stdout } = await (program === 'ipfs-cluster-ctl' ? peer.ctl(...help) : peer.service(help))
    return code === 0 && args.every((word) => stdout.includes(word))
  }

  it.each(SAME)('prints the same for: %s', async (line) => {
    const [ours, kubos] = await runOnBoth(line)
    expect(kubos).toMatchObject({ code: 0 })
    expect(ours).toEqual(kubos)
  })

  it.each(SAME_IF_KNOWN)('prints the same as a Kubo that has the options of: %s', async (line) => {
    const [ours, kubos] = await runOnBoth(line)
    expect(kubos.code === 0 || kubos.stderr.includes('unknown option')).toBe(true)
    expect(ours).toEqual(kubos)
  })

  // Kubo 0.40 accepts both, and Kubo 0.43 neither.
  it('accepts an integer that is too long, and refuses NaN', async () => {
    const put = (hex: string): string => `dag put --input-codec=dag-cbor < 0x${hex}`
    expect(await convert(peer.ipfsProxy, put('1801'))).toBe(await convert(kubo.rpc, put('01')))
    const { code, stderr } = await run(proxyPort(peer), put('f97e00'))
    expect([code, stderr]).toEqual([1, expect.stringContaining('does not have the number NaN')])
  })

  it.each(CONVERSIONS)('returns the same bytes for: %s', async (line) => {
    expect(await convert(peer.ipfsProxy, line)).toBe((await convert(kubo.rpc, line)) ?? 'an error of Kubo')
  })

  it.each(INVALID_CONVERSIONS)('also rejects: %s', async (line) => {
    expect(await convert(peer.ipfsProxy, line)).toBeUndefined()
    // Kubo starts the response of `dag get` before it encodes the value.
    if (line.startsWith('dag put')) expect(await convert(kubo.rpc, line)).toBeUndefined()
  })

  it.each(FAILING)('also fails for: %s', async (line) => {
    expect(await runOnBoth(line)).toMatchObject([{ code: 1 }, { code: 1 }])
  })

  it.each(Object.entries(OWN_STATE))('prints the same form for: %s', async (line, form) => {
    const expected = { code: 0, stdout: expect.stringMatching(form) }
    expect(await runOnBoth(line)).toMatchObject([expected, expected])
  })

  it.each(Object.entries(REFUSED))('refuses, unlike Kubo: %s', async (line, reason) => {
    expect(await runOnBoth(line)).toMatchObject([{ code: 1, stderr: expect.stringMatching(reason) }, { code: 0 }])
  })

  it('reports the addresses in use, and the blocks that it has sent', async () => {
    const gateway = await run(proxyPort(peer), 'config Addresses.Gateway')
    expect(gateway.stdout.trim()).toBe(peer.env['CLUSTER_IPFSNODE_GATEWAYMULTIADDRESS'])
    const stat = async (): Promise<Record<string, number>> =>
      objectsOf<Record<string, number>>(await rpc(peer.ipfsProxy, 'bitswap/stat'))[0]!
    const before = await stat()
    const cid = await store(peer.ipfsRpc, files({ a: 'x'.repeat(5000) }), 'raw-leaves=true')
    expect((await rpc(kubo.rpc, `cat?arg=${cid}`)).status).toBe(200)
    const after = await stat()
    expect(after['DataSent']).toBeGreaterThanOrEqual(before['DataSent']! + 5000)
    for (const name of ['BlocksSent', 'MessagesReceived']) expect(after[name]).toBeGreaterThan(before[name]!)
  })

  it.each(['the embedded node', 'Kubo'])('serves only the pages of cors_allowed_origins, with %s', async (kind) => {
    const env = { CLUSTER_IPFSPROXY_BASICAUTHCREDENTIALS: 'admin:secret' }
    await using own = new TestCluster({ namespace, env: { ...env, CLUSTER_IPFSPROXY_CORSALLOWEDORIGINS: ORIGIN } })
    const proxy = await own.add(undefined, { ipfsPort: kind === 'Kubo' ? kubo.port : undefined })
    const send = (target: string, Origin: string, body?: FormData): Promise<Response> => {
      const headers = {
        Origin,
        Referer: `${Origin}/`,
        'User-Agent': 'Mozilla/5.0',
        Authorization: `Basic ${btoa('admin:secret')}`
      }
      return fetch(`${proxy.ipfsProxy}/${target}`, { method: 'POST', headers, ...(body && { body }) })
    }
    for (const target of ['add', 'dag/put?pin=true', 'block/put', 'id', `ls?arg=${EMPTY}`]) {
      const response = await send(target, ORIGIN, /add|put/.test(target) ? files({ a: '1' }) : undefined)
      await response.text()
      expect([target, response.status, response.headers.get('access-control-allow-origin')]).toEqual([
        target,
        200,
        ORIGIN
      ])
      expect((await send(target, 'https://other.example')).status).toBe(403)
    }
  })
})
