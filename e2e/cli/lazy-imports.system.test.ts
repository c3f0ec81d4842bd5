/**
 * Code that is loaded on demand can work from source and fail in a bundle. These scenarios use each such feature in the
 * built programs. They must check its result, because a peer only logs many failures.
 */
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from '@jest/globals'
import { unpackFixtures } from '../../packages/lib/go-datastores/test-suites/fixtures.ts'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { rawCid } from '../harness/cids.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { Garage } from '../harness/s3.ts'
import { lazyImports, recordImports } from '../harness/lazy-imports.ts'
import { Namespace } from '../harness/namespace.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { Program, runProgram } from '../harness/process.ts'
import type { Outcome, RunOptions } from '../harness/process.ts'
import { PublicNetwork } from '../harness/public-network.ts'
import { Publisher, templateOf } from '../harness/publisher.ts'
import { until } from '../harness/until.ts'
import { ROUTER_IP } from '../harness/wan.ts'
import { openVerifyBed } from '../replication/verify.shared.ts'

/** The launcher, which selects the form of ctl. */
const CTL = join(import.meta.dirname, '../../packages/ctl/bin/ipfs-cluster-ctl')
const PROGRAMS = join(import.meta.dirname, '../harness/programs')
const EMBEDDED = { ipfsPort: undefined }

type Env = Record<string, string>
type Scenario = (env: Env, stack: AsyncDisposableStack) => Promise<void>

const SCENARIOS: Record<string, Scenario> = {
  'the Node bundle of ctl': (env, stack) => useCtl({ ...env, IPFS_CLUSTER_CTL_FORM: 'node' }, stack),

  // Bun cannot record its imports. It runs the same commands, which reach the same code.
  'the executable of ctl': useCtl,

  async 'the commands of service and follow'(env, stack) {
    const cluster = stack.use(new TestCluster({ env }))
    const peer = await cluster.make(OUR_BINS, { init: ['--datastore', 'pebble'] })
    // The help of a group loads its commands.
    for (const group of ['', 'state', 'state crdt', 'state raft', 'config', 'access'])
      await output(peer.service(`help ${group}`.trim().split(' ')))
    const { location, pinset } = stack.use(await unpackFixtures('pebble-13')).get('pebble-13')
    cpSync(location, join(peer.directory, 'peer/pebble'), { recursive: true })
    expect((await output(peer.service(['state', 'export']))).split('\n')).toHaveLength(pinset.split('\n').length)
    await output(peer.service(['state', 'crdt', 'info']))
    expect((await peer.service(['doctor'])).stdout).toContain('service.json is valid')
    const raft = await cluster.make(OUR_BINS, { init: ['--consensus', 'raft'] })
    await output(raft.service(['state', 'export']))
    expect((await peer.service(['--config', 'joined', 'init', '--join', 'icj_cut'])).stderr).toContain('mistyped')

    const { path } = stack.use(temporaryDirectory())
    const url = stack.use(await Publisher.start(path)).publish('template.json', templateOf(peer))
    const follow = (...args: string[]): Promise<string> =>
      output(runProgram(join(OUR_BINS, 'ipfs-cluster-follow'), args, { env: { ...env, HOME: path } }))
    await follow('friends', '--help')
    await follow('friends', 'init', url)
    expect(await follow('friends', 'info')).toContain(url)
    expect(await follow()).toContain('friends')
    expect(await follow('friends', 'list')).toBe('')
  },

  async 'the optional features of a peer'(env, stack) {
    const namespace = stack.use(await Namespace.open())
    const cluster = stack.use(new TestCluster({ namespace, env: { ...env, CLUSTER_MDNSINTERVAL: '1s' } }))
    const [metrics = 0, traces, webSocket] = namespace.ports(3)
    const collector = await serve(stack, namespace, traces, 'console.log(request.url); response.end()')
    const peer = await cluster.make(OUR_BINS, {
      ...EMBEDDED,
      env: {
        // The peer must still reach the collector and its node, which are on this machine.
        HTTP_PROXY: '127.0.0.1:1',
        CLUSTER_LISTENMULTIADDRESS: `/ip4/127.0.0.1/tcp/${webSocket}/ws`,
        CLUSTER_METRICS_PROMETHEUSENDPOINT: `/ip4/127.0.0.1/tcp/${metrics}`,
        CLUSTER_TRACING_OTLPENDPOINT: `http://127.0.0.1:${traces}`,
        CLUSTER_TRACING_SAMPLINGPROB: '1'
      }
    })
    writeFileSync(join(peer.directory, 'peer/plugin.mjs'), 'export const allocator = () => (peer) => peer.balanced')
    configure(peer, { allocator: { plugin: { module: './plugin.mjs' } } })
    const lists = join(peer.directory, '.config/ipfs/denylists')
    const denied = rawCid('denied').toString()
    mkdirSync(lists, { recursive: true })
    writeFileSync(join(lists, 'valid.deny'), `version: 1\n---\n/ipfs/${denied}\n`)
    writeFileSync(join(lists, 'broken.deny'), 'version: [\n---\n')
    await peer.start('ready', ['--stats', '--tracing'])

    expect((await fetch(`${peer.gateway}/ipfs/${denied}`)).status).toBe(410)
    expect((await peer.ctl('pin', 'add', denied)).stdout).toMatch(/denied|denylist/)
    expect(peer.daemon.stderr).toMatch(/ERROR.*broken\.deny: the header is not valid YAML/)
    await until(async () => /denylist file on .* is malformed/.test((await peer.ctl('health', 'checks')).stdout))
    expect(await text(`http://127.0.0.1:${await namespace.reach(metrics)}/metrics`)).toContain('ipfscluster_pins')
    await collector.waitFor(/v1\/traces/)
  },

  async 'the public network'(env, stack) {
    const network = stack.use(await PublicNetwork.open(pathOf('kubo'), 1))
    await network.startRouter()
    const swarm = ['tcp/4001', 'tcp/4002/ws', 'udp/4001/quic-v1'].map((each) => `/ip4/0.0.0.0/${each}`).join()
    const outside = await network.addPeer('public', { env: { ...env, CLUSTER_IPFSNODE_SWARMMULTIADDRESS: swarm } })
    const { ipfsRpc, id } = outside.peer
    for (const transport of ['/ws', '/quic-v1']) expect(await text(`${ipfsRpc}/id`, 'POST')).toContain(transport)

    const cid = rawCid('from a gateway').toString()
    network.index(cid, { ID: id, Addrs: [network.serve(cid, Buffer.from('from a gateway'))] })
    expect(await text(`${ipfsRpc}/cat?arg=${cid}`, 'POST')).toBe('from a gateway')

    const kubo = await network.addKubo('public')
    await text(`${kubo.rpc}/name/publish?arg=/ipfs/${cid}&resolve=false`, 'POST')
    expect(await text(`${ipfsRpc}/name/resolve?arg=${kubo.id}`, 'POST')).toContain(cid)
    await output(outside.peer.ctl('alias', 'set', 'www', cid, '--wait'))
    const published = (await output(outside.peer.ctl('alias', 'publish', 'www'))).trim()
    expect(await text(`${ipfsRpc}/name/resolve?arg=${published}`, 'POST')).toContain(cid)

    let router: Program | undefined
    await network.addPeer('nat', {
      env,
      joins: outside,
      prepare(home) {
        const args = [join(PROGRAMS, 'upnp-gateway.ts'), ROUTER_IP, home.ip]
        router = start(stack, process.execPath, args, { prefix: home.router!.prefix })
      }
    })
    await router!.waitFor(/AddAnyPortMapping 9096/, 180_000)
  },

  async 'the repair of a block in Kubo'(env, stack) {
    const bed = stack.use(await openVerifyBed(env))
    const cid = await bed.add()
    const isRestored = bed.damage((await bed.links(cid))[0]!, 'flipped')
    await bed.cluster.at(0).ctl('verify', cid)
    expect(isRestored()).toBe(true)
  },

  async 'blocks in S3'(env, stack) {
    const garage = stack.use(await Garage.start())
    const requests: string[] = []
    garage.onRequest = (request) => void requests.push(request)
    const peer = await stack.use(new TestCluster({ env })).add(OUR_BINS, {
      ...EMBEDDED,
      env: {
        CLUSTER_IPFSNODE_S3_ENDPOINT: garage.endpoint,
        CLUSTER_IPFSNODE_S3_REGION: 'garage',
        CLUSTER_IPFSNODE_S3_BUCKET: 'blocks',
        CLUSTER_IPFSNODE_S3_PREFIX: 'node',
        // The AWS SDK loads each source of credentials on demand.
        AWS_CONTAINER_CREDENTIALS_FULL_URI: `${garage.endpoint}/credentials`
      }
    })
    // The node starts only if it can take the lease of the bucket.
    expect(requests).toContainEqual(expect.stringContaining('prefix=node'))
    expect(await peer.stop()).toBe(0)
  }
}

async function useCtl(env: Env, stack: AsyncDisposableStack): Promise<void> {
  const namespace = stack.use(await Namespace.open())
  const { prefix } = namespace
  const provider = start(stack, process.execPath, [pathOf('oidc-provider'), 'http://localhost/'], { prefix })
  await provider.waitFor(/issuer: .*\n/)
  const issuer = /issuer: (.*)/.exec(provider.stdout)?.[1]
  const cluster = stack.use(new TestCluster({ namespace, env }))
  const [libp2p, redirect] = namespace.ports(2)
  const peer = await cluster.make(OUR_BINS, EMBEDDED)
  const other = await cluster.make(OUR_BINS, EMBEDDED)
  const identity = readFileSync(join(other.directory, 'peer/identity.json'), 'utf8')
  const access = { oidc: [{ issuer, client_id: 'cluster', rules: [{ claims: { sub: 'a' }, user: 'a' }] }] }
  configure(peer, { access })
  Object.assign(peer.env, {
    CLUSTER_RESTAPI_BASICAUTHCREDENTIALS: 'root:secret',
    CLUSTER_RESTAPI_LIBP2PLISTENMULTIADDRESS: `/ip4/127.0.0.1/tcp/${libp2p}`,
    CLUSTER_RESTAPI_ID: other.id,
    CLUSTER_RESTAPI_PRIVATEKEY: (JSON.parse(identity) as { private_key: string }).private_key
  })
  await peer.start()
  const options = { env: { ...env, HOME: peer.directory }, cwd: peer.directory, prefix }
  const token = await tokenOf(peer)
  const withEnv = (more: Env = {}): RunOptions => ({
    ...options,
    env: { ...options.env, CLUSTER_TOKEN: token, ...more }
  })
  const run = (line: string, more?: Env): Promise<Outcome> => runProgram(CTL, line.split(' '), withEnv(more))
  const viaLauncher = (line: string, more?: Env): Promise<string> => output(run(line, more))

  // Loads all commands.
  expect(await viaLauncher('completion bash')).toContain('cordon')
  expect(await viaLauncher('--help')).toContain('COMMANDS')
  expect((await run('statsu')).stderr).toContain("did you mean 'status'")
  await viaLauncher(`context defaults host /dns4/localhost/tcp/${peer.restPort}`)
  await viaLauncher('context defaults timeout 600')
  expect(await viaLauncher('context defaults')).toContain('600')
  await viaLauncher('context defaults --cancel timeout')
  expect(await viaLauncher('context defaults')).toContain('localhost')

  expect(await viaLauncher('--enc table peers ls')).toContain('peer0')
  expect(await viaLauncher(`--host /ip4/127.0.0.1/tcp/${libp2p}/p2p/${other.id} id`)).toContain(peer.id)
  await until(async () => (await fetch(`${peer.rest}/health/ready`)).ok)
  const location = `'http://127.0.0.1:${peer.restPort}' + request.url`
  await serve(stack, namespace, redirect, `response.writeHead(307, { location: ${location} }).end()`)
  await viaLauncher(`--host /ip4/127.0.0.1/tcp/${redirect} health ready`)
  namespace.run('ip', 'address', 'add', '10.0.0.1/32', 'dev', 'lo')
  const key = join(peer.directory, 'key.pem')
  const cert = join(peer.directory, 'cert.pem')
  const request = 'req -x509 -newkey rsa:2048 -nodes -subj /CN=test -addext subjectAltName=IP:10.0.0.1'
  namespace.run('openssl', ...request.split(' '), '-keyout', key, '-out', cert)
  writeFileSync(join(peer.directory, 'version.json'), '{"version":"9.8.7"}')
  const https = [join(PROGRAMS, 'https-files.ts'), peer.directory, '10.0.0.1']
  await start(stack, process.execPath, https, { prefix }).waitFor(/listening/)
  const direct = { SSL_CERT_FILE: cert, HTTPS_PROXY: 'http://127.0.0.1:1', NO_PROXY: '10.0.0.0/8' }
  expect(await viaLauncher('--host /ip4/10.0.0.1/tcp/443/https version', direct)).toContain('9.8.7')

  await start(stack, CTL, ['login'], options).waitFor(/confirm the code/)
  writeFileSync(join(peer.directory, 'file'), 'content')
  expect((await runProgram(CTL, ['login', '--jwt-file', 'file'], options)).stderr).toMatch(/JWT/)

  await viaLauncher('key add')
  await viaLauncher('user add alice')
  const alice = (await viaLauncher('token add --user alice')).trim()
  await viaLauncher('key publish', { CLUSTER_TOKEN: alice })
  await viaLauncher(`key trust alice ${(await viaLauncher('key show')).trim()}`)
  const cid = (await viaLauncher('add -Q --wait --encrypt file')).trim()
  await viaLauncher(`get --output copy ${cid}`)
  expect(readFileSync(join(peer.directory, 'copy'), 'utf8')).toBe('content')

  mkdirSync(join(peer.directory, 'tree'))
  for (const name of ['kept', 'ignored']) writeFileSync(join(peer.directory, 'tree', name), Buffer.alloc(2 << 20))
  await viaLauncher('add --archive --ignore ignored --alias alice:tree --wait tree')
  expect(await viaLauncher('ls @alice:tree')).toMatch(/^MODE.*\n.* kept\n$/)
  expect((await run('ls --encrypt @alice:tree')).stderr).toContain('is plaintext')
  await viaLauncher('add -r --encrypt --alias alice:secret --wait tree')
  await viaLauncher('user add bob')
  for (const flag of ['--write=false', '--cancel']) await viaLauncher(`alias share alice:secret bob ${flag}`)
  expect(await viaLauncher('ls @alice:secret')).toContain('ignored')
  await viaLauncher('get --output secret @alice:secret')
  await viaLauncher('get --output plain @alice:tree')
  expect(await viaLauncher('get --tar --output - @alice:tree')).not.toBe('')
  await viaLauncher('add -r --encrypt --ignore ignored --alias alice:secret --wait tree')
  expect(await viaLauncher('alias diff alice:secret')).toBe('- ignored\n')
  await start(stack, CTL, ['alias', 'serve', 'alice:secret'], withEnv()).waitFor(/^Password/m)
  for (const alias of ['alice:tree', 'alice:secret']) {
    for (const edit of [`put ${alias}/new file`, `mv ${alias}/new moved`, `rm --wait ${alias}/kept`])
      await viaLauncher(`alias ${edit}`)
    expect(await viaLauncher(`ls @${alias}`)).toMatch(/^MODE.*\n.* moved\n$/)
  }

  expect(await viaLauncher('pin ls --total')).toContain('WITH REPLICAS')
  const csv = { ...withEnv(), stdin: await viaLauncher('--enc csv pin ls') }
  expect((await runProgram(CTL, ['pin', 'set', '--dry-run', '-'], csv)).stderr).toContain('Would add or change 0 of')
  const hashed = (await viaLauncher('add -Q --wait --hash blake3 tree/kept')).trim()
  await viaLauncher(`get --car --output kept.car ${hashed}`)
  expect(await viaLauncher('add -Q --format car kept.car')).toContain(hashed)

  const watch = start(stack, CTL, ['status', '--watch'], withEnv())
  expect(await viaLauncher(`pin add --wait ${cid}`)).toContain('PINNED')
  expect(await viaLauncher(`status --why ${cid}`)).toContain(cid)
  await viaLauncher(
    `pin import --from kubo=http://127.0.0.1:${peer.env['CLUSTER_IPFSNODE_APIMULTIADDRESS']?.split('/')[4]}`
  )
  // The watch shows only changes after it has connected.
  await until(async () => {
    for (const command of ['add', 'set --name renamed', 'rm'])
      await output(runProgram(CTL, `pin ${command} -`.split(' '), { ...withEnv(), stdin: cid }))
    return watch.stdout.includes(cid)
  })
}

needs('bun', 'garage', 'kubo', 'nftables', 'oidc-provider', 'openssl').describe(
  'lazy imports in the built programs',
  () => {
    const directory = temporaryDirectory()
    const log = join(directory.path, 'imports')
    const runs = new Map<Scenario, Promise<void>>()
    afterAll(() => directory[Symbol.dispose]())

    /** Runs a scenario only once, so that the tests work in any order and selection. */
    async function runOnce(scenario: Scenario): Promise<void> {
      await using stack = new AsyncDisposableStack()
      if (!runs.has(scenario)) runs.set(scenario, scenario(recordImports(log), stack))
      await runs.get(scenario)
    }

    it.each(Object.entries(SCENARIOS))('work for %s', (_name, scenario) => runOnce(scenario))

    it('have all run', async () => {
      // A failed scenario has its own test.
      for (const scenario of Object.values(SCENARIOS)) await runOnce(scenario).catch(() => {})
      const imports = lazyImports(log)
      expect(imports.size).toBeGreaterThan(0)
      const missed = [...imports].filter(([, hasRun]) => !hasRun).map(([name]) => name)
      if (missed.length === 0) return
      throw new Error(
        `These lazy imports did not run in the built programs:\n${missed.sort().join('\n')}\n` +
          'Use the feature of each in a scenario of this file and check its result, or replace it with a static import.'
      )
    })
  }
)

/** Replaces sections of service.json. */
function configure(peer: Peer, sections: object): void {
  const file = join(peer.directory, 'peer/service.json')
  writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(file, 'utf8')), ...sections }))
}

/** Standard output of a program that must succeed. */
async function output(running: Promise<Outcome>): Promise<string> {
  const { code, stdout, stderr } = await running
  if (code !== 0) throw new Error(`the program exited with ${code}:\n${stdout}${stderr}`)
  return stdout
}

async function text(url: string, method = 'GET', headers: Env = {}): Promise<string> {
  const response = await fetch(url, { method, headers })
  if (!response.ok) throw new Error(`${url}: ${response.status} ${await response.text()}`)
  return response.text()
}

async function tokenOf(peer: Peer): Promise<string> {
  const body = await text(`${peer.rest}/token`, 'POST', { authorization: `Basic ${btoa('root:secret')}` })
  return (JSON.parse(body) as { token: string }).token
}

function start(stack: AsyncDisposableStack, path: string, args: string[], options: RunOptions): Program {
  return stack.adopt(new Program(path, args, options), async (program) => void (await program.stop('SIGKILL')))
}

/** Starts an HTTP server. @param handler - JavaScript that uses `request` and `response` */
async function serve(
  stack: AsyncDisposableStack,
  { prefix }: Namespace,
  port: number | undefined,
  handler: string
): Promise<Program> {
  const code = `http.createServer((request, response) => { ${handler} }).listen(${port}, () => console.log('listening'))`
  const server = start(stack, process.execPath, ['--eval', code], { prefix })
  await server.waitFor(/listening/)
  return server
}
