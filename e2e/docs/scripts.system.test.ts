/** Runs the TypeScript and JavaScript examples, with a running peer for those that need one. */
import { cpSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { levelDatastore } from '@ipfs-cluster/datastore'
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { unpackFixtures } from '../../packages/lib/go-datastores/test-suites/fixtures.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import type { Peer } from '../harness/peer.ts'
import { findExamples, isRunHere, outputPattern } from './examples.ts'
import { runScript, temporaryProject } from './scripts.ts'

/** Creates the files that the examples of a page read, in their working directory. */
const FIXTURES: Readonly<Record<string, (directory: string) => unknown>> = {
  'packages/client/README.md': (directory) => writeFileSync(join(directory, 'film.mp4'), 'a film'),
  'packages/config/README.md': (directory) => {
    for (const file of ['service.json', 'identity.json']) {
      cpSync(join(peer.directory, 'peer', file), join(directory, '.ipfs-cluster', file))
    }
  },
  'packages/lib/go-datastores/README.md': async (directory) => {
    using fixtures = await unpackFixtures('pebble-24')
    cpSync(fixtures.get('pebble-24').location, join(directory, '.ipfs-cluster/pebble'), { recursive: true })
  },
  'packages/lib/leveldb-verify/README.md': async (directory) => {
    const datastore = levelDatastore({ location: join(directory, 'data/leveldb') })
    await datastore.open()
    await datastore.batch([{ type: 'put', key: 'greeting', value: Buffer.from('hello') }])
    await datastore.close()
  },
  'packages/lib/multipart/README.md': (directory) => writeFileSync(join(directory, 'a.txt'), 'hello')
}

const cluster = new TestCluster()
/** Shared by all examples, so that Node strips the types of each source file only once. */
const compileCache = temporaryDirectory()
let peer: Peer

beforeAll(async () => {
  // Only a Raft peer serves the REST API over libp2p in its private network, as the client's example requires.
  peer = await cluster.add(undefined, { ipfsPort: undefined, init: ['--consensus', 'raft'] })
  await cluster.settled()
})

afterAll(async () => {
  await cluster[Symbol.asyncDispose]()
  compileCache[Symbol.dispose]()
})

const examples = findExamples('ts', 'js').filter(isRunHere)

it.each(examples)('runs $place', async (example) => {
  using project = temporaryProject()
  await FIXTURES[example.page]?.(project.path)
  const options = { cwd: project.path, env: { NODE_COMPILE_CACHE: compileCache.path } }
  const outcome = await runScript({ ...example, code: localize(example.code) }, options)
  expect(outcome).toEqual({ code: 0, stdout: expect.stringMatching(outputPattern(example)), stderr: '' })
})

/** Points clients at the test peer and its IPFS node, makes servers listen on free ports, and shortens long waits. */
function localize(code: string): string {
  const isClient = code.includes('@ipfs-cluster/client')
  return code
    .replaceAll(/\/(?:ip4|dns4)\/[^/]+\/tcp\/\d+[^']*/g, (address, offset: number) => {
      if (code.endsWith("nodeMultiaddress: '", offset)) return peer.env['CLUSTER_IPFSHTTP_NODEMULTIADDRESS'] ?? ''
      if (!isClient) return '/ip4/127.0.0.1/tcp/0'
      return address.includes('/p2p/') ? peer.swarmAddress : `/ip4/127.0.0.1/tcp/${peer.restPort}`
    })
    .replaceAll('http://127.0.0.1:9094', peer.rest)
    .replaceAll(/\b[\da-f]{64}\b/g, cluster.secret)
    .replaceAll('AbortSignal.timeout(60_000)', 'AbortSignal.timeout(500)')
}
