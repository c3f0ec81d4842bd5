import { once } from 'node:events'
import { mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { MockIpfs } from '@ipfs-cluster/testing/service/mock-ipfs'
import { runHere } from '@ipfs-cluster/testing/service/run-here'
import { Service } from '@ipfs-cluster/testing/service/service'
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { differences } from '../../packages/lib/cli-kit/test-suites/replay/differences.ts'
import { fillIn, readTranscripts } from '../../packages/lib/cli-kit/test-suites/replay/transcript.ts'
import type { Placeholders, Transcript } from '../../packages/lib/cli-kit/test-suites/replay/transcript.ts'

const transcripts = readTranscripts(join(import.meta.dirname, '../../packages/service/test'), 'service-daemon')
const named = (name: string): Transcript => transcripts.find((transcript) => transcript.name === name)!

const READY = /\*\* IPFS Cluster is READY \*\*/
const REST = /RESTAPI \(HTTP\): \/ip4\/127\.0\.0\.1\/tcp\/(\d+)/

/** Expectations of a run that is ended by a signal: log lines before the signal, and further checks. */
interface Case {
  waitFor: readonly RegExp[]
  check?(daemon: Service): Promise<void> | void
}

const ALONE: Record<string, Case> = {
  'daemon-bootstrap-no-p2p': { waitFor: [READY, /bootstrap to \/ip4\/127\.0\.0\.1\/tcp\/1 failed/] },
  'daemon-ready-sigterm': { waitFor: [READY], check: expectAllInOrder },
  'daemon-ready-sigint': { waitFor: [READY] },
  'daemon-ready-sighup': { waitFor: [READY] },
  'daemon-upgrade-stats-tracing': {
    waitFor: [READY],
    check: (daemon) => expectNoMatch(daemon, /\tWARN\tservice\t/)
  },
  'daemon-leave-crdt': {
    waitFor: [READY],
    check: ({ stderr }) => expect(stderr).toContain('attempting to leave the cluster. This may take some seconds')
  },
  'daemon-ipfs-down': { waitFor: [REST, /waiting for the IPFS node/], check: (daemon) => expectNoMatch(daemon, READY) },
  'daemon-bootstrap-unreachable': { waitFor: [READY, /bootstrap to \S+ failed/] },
  'daemon-source-ok': {
    waitFor: [/loading configuration from http:/, READY],
    check: async () => expect(await readFile(join(root, 'src1', 'service.json'), 'utf8')).toBe(sourceFile())
  }
}

/** The same for a single Raft peer. */
const RAFT: Record<string, Case> = {
  'raft-ready': {
    waitFor: [READY],
    check: ({ stderr }) => expect(stderr).toMatch(/RESTAPI \(libp2p-http\): ENABLED. Listening on:/)
  },
  'raft-restart': { waitFor: [READY] },
  'raft-leave': {
    waitFor: [READY],
    check: ({ stderr }) => expect(stderr).toContain('cannot remove ourselves from a 1-peer cluster')
  }
}

const QUIET = ['daemon-debug', 'daemon-env-loglevel']

let root: string
let ipfs: MockIpfs
let server: Server
let placeholders: Placeholders

beforeAll(async () => {
  root = await mkdtemp(join(tmpdir(), 'service-replay-'))
  ipfs = await MockIpfs.start()
  for (const name of ['p', 'q', 'src1', 'src4']) await runHere(['-c', join(root, name), 'init'], { HOME: root })
  for (const name of ['r1', 'r2']) {
    await runHere(['-c', join(root, name), 'init', '--consensus', 'raft'], { HOME: root })
  }
  const template = await readFile(join(root, 'src1', 'service.json'), 'utf8')
  server = createServer((request, response) => {
    if (request.url === '/t.json') response.end(template)
    else response.writeHead(404).end('missing')
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  placeholders = { $CLUSTER_ROOT: root, $CLOSED: '1', $HOME: root }
  await writeFile(join(root, 'src1', 'service.json'), sourceFile())
  await writeFile(join(root, 'src4', 'service.json'), JSON.stringify({ source: `${serverUrl()}/404.json` }))
})

afterAll(async () => {
  await ipfs[Symbol.asyncDispose]()
  server.close()
  await rm(root, { recursive: true })
})

const serverUrl = (): string => `http://127.0.0.1:${(server.address() as AddressInfo).port}`
const sourceFile = (): string => JSON.stringify({ source: `${serverUrl()}/t.json` })

/** @param ports - ports by their placeholder; other listeners get free ones */
function environment({ name, env }: Transcript, ports: Record<string, string> = {}): Record<string, string> {
  const node = name === 'daemon-ipfs-down' ? '1' : String(ipfs.port)
  const values = { ...placeholders, $IPFS_RPC: node, ...ports }
  const filled = Object.entries(env).map(([key, value]) => [key, fillIn(value, values).replace(/\$[A-Z0-9_]+/, '0')])
  return {
    HOME: root,
    CLUSTER_METRICS_PROMETHEUSENDPOINT: '/ip4/127.0.0.1/tcp/0',
    ...(Object.fromEntries(filled) as Record<string, string>)
  }
}

function start(transcript: Transcript, ports: Record<string, string> = {}): Service {
  const argv = transcript.argv.slice(1).map((word) => fillIn(word, { ...placeholders, ...ports }))
  return new Service(argv, { env: environment(transcript, ports) })
}

/** The signal that ends the run. */
function signalOf({ signals = [] }: Transcript): NodeJS.Signals {
  const names: Record<number, NodeJS.Signals> = { 1: 'SIGHUP', 2: 'SIGINT', 15: 'SIGTERM' }
  return names[Number(signals.at(-1)?.[1])]!
}

async function runToItsEnd(transcript: Transcript, ports?: Record<string, string>): Promise<string[]> {
  await using run = start(transcript, ports)
  const status = (await run.exited) ?? -1
  return differences(transcript, { status, stdout: run.stdout, stderr: run.stderr }, { ...placeholders, ...ports })
}

/** Checks the log lines that scripts wait for. */
function expectAllInOrder({ stderr }: Service): void {
  const lines = [
    'Initializing. For verbose output run with "-l debug". Please wait...',
    'Datastore backend: leveldb',
    'IPFS Cluster v1.1.6',
    'RESTAPI (HTTP): /ip4/127.0.0.1/tcp/',
    'IPFS is ready. Peer ID: ',
    '** IPFS Cluster is READY **',
    'shutting down Cluster'
  ]
  const places = lines.map((line) => stderr.indexOf(line))
  expect(places).not.toContain(-1)
  expect(places).toEqual([...places].sort((a, b) => a - b))
  for (const line of ['PINSVCAPI (HTTP): ', 'IPFS Proxy: ', 'Cluster Peers (without including ourselves):']) {
    expect(stderr).toContain(line)
  }
}

function expectNoMatch({ stderr }: Service, pattern: RegExp): void {
  expect(stderr).not.toMatch(pattern)
}

/** docs/differences.md: the datastore is LevelDB, with Raft too, and a peer that cannot leave keeps its data. */
async function expectFiles({ name, files_after: recorded, argv }: Transcript): Promise<void> {
  if (recorded === undefined) return
  const kept = name === 'raft-leave' ? [{ path: 'raft/', mode: '700' }] : []
  const files = name.startsWith('raft-') ? [...recorded, ...kept, { path: 'leveldb/', mode: '700' }] : [...recorded]
  // A peer that has opened its datastore also has a database for users, tokens and sizes, and the stamps of both.
  if (files.some(({ path }) => /^(pebble|leveldb)\/$/.test(path)))
    files.push(
      { path: 'records/', mode: '700' },
      { path: 'stores.json', mode: '600' },
      { path: 'format.json', mode: '600' }
    )
  const directory = fillIn(argv[2]!, placeholders)
  const found = (await readdir(directory)).map(async (file) => {
    const entry = await stat(join(directory, file))
    return `${file}${entry.isDirectory() ? '/' : ''} ${(entry.mode & 0o777).toString(8)}`
  })
  expect((await Promise.all(found)).sort()).toEqual(
    files.map(({ path, mode }) => `${path.replace('pebble', 'leveldb')} ${mode}`).sort()
  )
}

describe('Go compatibility of a standalone daemon', () => {
  for (const [name, { waitFor, check }] of Object.entries({ ...ALONE, ...RAFT })) {
    it(name, async () => {
      const transcript = named(name)
      await using daemon = start(transcript)
      for (const pattern of waitFor) await daemon.logged(pattern)
      const status = (await daemon.end(signalOf(transcript))) ?? -1
      const run = { status, stdout: daemon.stdout, stderr: daemon.stderr }
      expect(differences(transcript, run, placeholders)).toEqual([])
      await check?.(daemon)
      await expectFiles(transcript)
    })
  }

  it.each(QUIET)('%s', async (name) => {
    const transcript = named(name)
    const env = { ...environment(transcript), CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS: `/unix${root}/${name}.sock` }
    await using daemon = new Service(
      transcript.argv.slice(1).map((word) => fillIn(word, placeholders)),
      { env }
    )
    // It logs nothing, so wait for its port.
    await daemon.until(async () => (await readdir(root)).includes(`${name}.sock`))
    expect(await daemon.end(signalOf(transcript))).toBe(transcript.exit_code)
    expect(daemon.stderr).not.toMatch(/\t(INFO|WARN)\t/)
  })

  it('raft-bootstrap-unreachable: keeps trying until it is stopped', async () => {
    await using daemon = start(named('raft-bootstrap-unreachable'))
    await daemon.logged(/bootstrap to \S+ failed/)
    await daemon.logged(/there is no leader: this peer has not been added to a cluster yet/)
    expectNoMatch(daemon, READY)
    expect(await daemon.end('SIGTERM')).toBe(0)
  })

  it('daemon-three-signals', async () => {
    const transcript = named('daemon-three-signals')
    await using daemon = start(transcript)
    await daemon.logged(READY)
    daemon.process.kill('SIGINT')
    daemon.process.kill('SIGINT')
    const status = await daemon.end('SIGINT')
    // The daemon may have stopped before the third signal.
    if (status !== 0) expect(daemon.stderr).toMatch(/Shutdown is taking too long!.*exiting cluster NOW/s)
    expect([0, 1]).toContain(status)
  })

  it('daemon-default-command', async () => {
    const transcript = named('daemon-default-command')
    const argv = transcript.argv.slice(1).map((word) => fillIn(word, placeholders))
    expect(differences(transcript, await runHere(argv, { HOME: root }), placeholders)).toEqual([])
  })

  it('state-export-source-404', async () => {
    const transcript = named('state-export-source-404')
    const argv = transcript.argv.slice(1).map((word) => fillIn(word, placeholders))
    expect(differences(transcript, await runHere(argv, environment(transcript)), placeholders)).toEqual([])
  })
})

describe('Go compatibility of commands while a daemon is running', () => {
  let daemon: Service
  let ports: Record<string, string>

  beforeAll(async () => {
    daemon = start(named('daemon-ready-sigterm'))
    await daemon.logged(READY)
    const [, swarm, peer] = await daemon.logged(/\/ip4\/127\.0\.0\.1\/tcp\/(\d+)\/p2p\/(12D3\w+)/)
    const [, rest] = await daemon.logged(REST)
    const [, proxy] = await daemon.logged(/IPFS Proxy: \/ip4\/127\.0\.0\.1\/tcp\/(\d+)/)
    const free = { $SWARM2: '0', $REST2: '0', $PROXY2: '0', $PINSVC2: '0' }
    ports = { $SWARM: swarm!, $REST: rest!, $PROXY: proxy!, $PEERID: peer!, ...free }
  })

  afterAll(() => daemon[Symbol.asyncDispose]())

  it.each([
    'second-daemon-same-folder',
    'init-while-running',
    'export-while-running',
    'cleanup-while-running',
    'import-while-running',
    'daemon-rest-port-busy',
    'daemon-proxy-port-busy'
  ])('%s', async (name) => {
    expect(await runToItsEnd(named(name), ports)).toEqual([])
  })

  it('daemon-swarm-port-busy: reported, unlike in the Go release', async () => {
    await using second = start(named('daemon-swarm-port-busy'), ports)
    expect(await second.exited).toBe(1)
    const address = `/ip4/127.0.0.1/tcp/${ports['$SWARM']}`
    expect(second.stderr).toContain(`error starting cluster: cannot listen on ${address}: bind: address already in use`)
    expect(second.stderr).toContain('Stop the process that uses the address')
  })

  it('daemon-bootstrap-ok', async () => {
    const transcript = named('daemon-bootstrap-ok')
    await using second = start(transcript, ports)
    await second.logged(READY)
    await second.logged(new RegExp(`joined the cluster of \\S+ \\(${ports['$PEERID']}\\)`))
    expect(await second.end('SIGTERM')).toBe(0)
    expect(await readFile(join(root, 'q', 'peerstore'), 'utf8')).toContain(
      `/ip4/127.0.0.1/tcp/${ports['$SWARM']}/p2p/${ports['$PEERID']}\n`
    )
  })

  it('daemon-wrong-secret', async () => {
    const transcript = named('daemon-wrong-secret')
    await using second = start(transcript, ports)
    await second.logged(READY)
    await second.logged(/bootstrap to \S+ failed/)
    expect(await second.end('SIGTERM')).toBe(0)
  })

  it('export-after-kill', async () => {
    expect(await daemon.end('SIGKILL')).toBeNull()
    expect(await runToItsEnd(named('export-after-kill'))).toEqual([])
  })
})
