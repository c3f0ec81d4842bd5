import { randomInt } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { FakeCluster } from '@ipfs-cluster/testing/http/fake-cluster'
import { expect, it } from '@jest/globals'
import { EventFeed, restRoutes } from '../../packages/http/src/rest/index.ts'
import { needs } from '../../scripts/jest/needs.ts'
import { pathOf } from '../../scripts/lib/testing/prerequisites.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { runProgram } from '../harness/process.ts'
import { seeds } from '../harness/seeds.ts'
import { until } from '../harness/until.ts'

/** Requests per operation. */
const EXAMPLES = 30

const HOOKS = join(import.meta.dirname, 'openapi-hooks.py')
const CHECKS = [
  'not_a_server_error',
  'status_code_conformance',
  'content_type_conformance',
  'response_schema_conformance'
]

/** Operations that keep the statuses of the Go release, which responds to some mistakes with 500. */
const GO_OPERATIONS = restRoutes(new EventFeed(new FakeCluster()))
  .filter(({ isExtension }) => isExtension !== true)
  .map(({ name }) => name)

/** Most generated CIDs and peer IDs are malformed, so some runs use real ones. */
const RUNS = seeds({ first: randomInt(1_000_000), count: 1 }).flatMap((seed) =>
  ['generated', 'existing', 'unknown'].map((ids) => ({ seed, ids }))
)

const UNKNOWN_CID = 'bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy'
const UNKNOWN_PEER = '12D3KooWGbDyNsNKHX2oMkWd2P9cQ4sNCMWWPXb6LoVMKAD8WfUU'

function configuration(parameters: Readonly<Record<string, string>>): string {
  return [
    '[checks]',
    'enabled = false',
    ...CHECKS.map((name) => `${name}.enabled = true`),
    '[parameters]',
    // A log that is followed has no end.
    ...Object.entries({ ...parameters, 'query.follow': 'false' }).map(([name, value]) => `"${name}" = "${value}"`),
    // The fuzzer pins CIDs whose content does not exist.
    '[[operations]]',
    'include-operation-id = ["measure", "measureAll"]',
    'checks.not_a_server_error.expected-statuses = ["2xx", "4xx", "504"]',
    // The dry run responds like the unpin of the Go release.
    '[[operations]]',
    `include-operation-id = ${JSON.stringify([...GO_OPERATIONS, 'unpinDryRun'])}`,
    'checks.not_a_server_error.enabled = false'
  ].join('\n')
}

needs('schemathesis').describe('the REST API under Schemathesis', () => {
  it.each(RUNS)('matches its OpenAPI document with $ids IDs (seed $seed)', async ({ seed, ids }) => {
    using directory = temporaryDirectory()
    await using cluster = new TestCluster()
    const peer = await cluster.add(OUR_BINS, { ipfsPort: undefined, env: { CLUSTER_IPFSNODE_PROFILE: 'offline' } })
    // Until then, 503 is the correct response of this route.
    await until(async () => (await fetch(`${peer.rest}/health/ready`)).ok)
    const cid = (await peer.ctl('add', '-Q', '--wait', HOOKS)).stdout.trim()
    const [someCid, somePeer] = ids === 'existing' ? [cid, peer.id] : [UNKNOWN_CID, UNKNOWN_PEER]
    const parameters = { 'path.cid': someCid, 'path.path': someCid, 'path.peer': somePeer, 'query.peer': somePeer }
    const config = join(directory.path, 'schemathesis.toml')
    writeFileSync(config, configuration(ids === 'generated' ? {} : parameters))
    // Events have no end. Unpinning would leave later operations without the pin.
    const excluded = ['events', ...(ids === 'existing' ? ['unpin', 'unpinPath'] : [])]

    const { code, stdout, stderr } = await runProgram(
      pathOf('schemathesis'),
      [
        ...['--config-file', config, '--no-color', 'run', `${peer.rest}/openapi.json`, '--url', peer.rest],
        ...['--header', 'Accept: application/json, application/x-ndjson'],
        ...['--phases', 'fuzzing', '--max-examples', String(EXAMPLES), '--seed', String(seed)],
        ...['--request-timeout', '30', '--generation-database', 'none', '--no-shrink', '--continue-on-failure'],
        ...['--suppress-health-check', 'all', ...excluded.flatMap((name) => ['--exclude-operation-id', name])]
      ],
      {
        cwd: directory.path,
        env: { SCHEMATHESIS_HOOKS: HOOKS, PYTHONDONTWRITEBYTECODE: '1' },
        prefix: ['timeout', '200']
      }
    )

    expect(code === 0 ? '' : stdout + stderr).toBe('')
    expect(Number(/Tested: (\d+)/.exec(stdout)?.[1])).toBeGreaterThan(50)
    expect(peer.running).toBe(true)
    expect(peer.daemon.stderr).not.toMatch(/TypeError|RangeError|Cannot read|is not a function/)
  })
})
