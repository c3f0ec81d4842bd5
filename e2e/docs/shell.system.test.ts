/** Runs the shell examples, each on a simulated machine with its own files, processes and network. */
import { dirname } from 'node:path'
import { afterAll, afterEach, beforeAll, expect, it } from '@jest/globals'
import { needs } from '../../scripts/jest/needs.ts'
import { root } from '../../scripts/lib/project.ts'
import { TestCluster } from '../harness/cluster.ts'
import { Namespace } from '../harness/namespace.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { Terminal } from '../harness/terminal.ts'
import type { Example } from './examples.ts'
import { findExamples, isRunHere, outputPattern } from './examples.ts'

/** Erasure coding needs at least four peers. */
const PEERS = ['node1', 'node2', 'node3', 'node4']

/** Runs before each example. `run_until_ready` starts a daemon and stops it when it is ready, like a reader would. */
const SETUP = `
  ln -s ${root}/node_modules .
  mkdir docs photos
  echo Hello | tee docs/hello.txt > photos/cat.jpg
  echo fail-with-body > .curlrc
  run_until_ready() {
    env "$@" > daemon.log 2>&1 &
    until grep -qs 'IPFS Cluster is READY' daemon.log || ! kill -0 $!; do sleep 0.1; done
    kill $! && wait $! || { cat daemon.log; false; }
  }`

/** Further commands to run before an example: the first pattern that matches its code selects them. */
const PREPARATIONS: readonly (readonly [RegExp, string])[] = [
  [/ipfs-cluster-service init/, ''],
  [/--encrypt/, 'ipfs-cluster-ctl key add'],
  [/ipfs-cluster-service/, 'ipfs-cluster-service init --embedded-ipfs'],
  [
    /ipfs-cluster-follow/,
    `ipfs-cluster-service --config template init
     URL=$GATEWAY/ipfs/$(ipfs-cluster-ctl add --quieter --wait template/service.json)`
  ],
  [/bafy\w*\.\.\.|cids\.txt/, 'CID=$(ipfs-cluster-ctl add -r -w --quieter photos); echo $CID > cids.txt']
]

/** Replacements for placeholders, and for commands that run until they are interrupted. */
const REPLACEMENTS: readonly (readonly [RegExp, string])[] = [
  [/bafy\w*\.\.\./g, '$CID'],
  [/CONFIG_URL|https:\/\/example\.org\/service\.json/g, '$URL'],
  [/\/dns4\/cluster\.example\.org\S+/g, '/ip4/127.0.0.1/tcp/9094 --force-http'],
  [/^.*ipfs-cluster-(service daemon|follow \w+ run)[^&\n]*$/gm, 'run_until_ready $&'],
  // Exit codes 1 and 2 report problems, which depend on the machine.
  [/health checks$/gm, '$& || [ $? -le 2 ]']
]

needs('namespaces', 'bash', 'curl').describe('shell examples', () => {
  const resources = new AsyncDisposableStack()
  let shared: Namespace
  let cluster: TestCluster

  beforeAll(async () => {
    shared = resources.use(await Namespace.open())
    cluster = resources.use(new TestCluster({ namespace: shared }))
    for (const name of PEERS) await cluster.make(OUR_BINS, { ipfsPort: undefined, env: { CLUSTER_PEERNAME: name } })
    // The first peer also listens on the default ports, which the examples use.
    const { env } = cluster.at(0)
    env['CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS'] += ',/ip4/127.0.0.1/tcp/9094'
    env['CLUSTER_PINSVCAPI_HTTPLISTENMULTIADDRESS'] += ',/ip4/127.0.0.1/tcp/9097'
    await cluster.joinAll(cluster.peers)
  })

  // Examples that change all pins must not depend on those that ran before.
  afterEach(async () => {
    const { stdout } = await cluster.at(0).ctl('pin', 'ls', '--filter', 'pin,meta-pin')
    for (const cid of stdout.match(/^\w+/gm) ?? []) await cluster.at(0).ctl('pin', 'rm', '--no-status', cid)
  })

  afterAll(() => resources.disposeAsync())

  it.each(findExamples('sh').filter(isRunHere))('runs $place', async (example) => {
    // An example that runs its own peer needs the default ports.
    await using own = example.code.includes('ipfs-cluster-service') ? await Namespace.open() : undefined
    await using terminal = openTerminal(own ?? shared)
    const [, preparation = ''] = PREPARATIONS.find(([pattern]) => pattern.test(example.code)) ?? []
    await run(terminal, `${SETUP}\n${preparation}`)
    expect(await run(terminal, commandsOf(example))).toMatch(outputPattern(example))
  })

  function openTerminal(namespace: Namespace): Terminal {
    const tools = [dirname(process.execPath)]
    const env = {
      PATH: [OUR_BINS, ...tools, process.env['PATH']].join(':'),
      GATEWAY: `http://127.0.0.1:${cluster.at(0).gatewayPort}`
    }
    return new Terminal({ namespace, host: '127.0.0.1' }, { name: 'reader', env, shared: tools })
  }

  function commandsOf({ code }: Example): string {
    const commands = code.replaceAll(/12D3KooW\w+/g, cluster.at(1).id)
    return REPLACEMENTS.reduce((text, [pattern, value]) => text.replaceAll(pattern, value), commands)
  }
})

/** Returns the output of commands. Throws if any of them fails. */
async function run(terminal: Terminal, commands: string): Promise<string> {
  const { output, failures } = await terminal.run(commands)
  if (failures.length > 0) throw new Error(`failed: ${failures.join('\nfailed: ')}\n${output}`)
  return output
}
