import { createServer } from 'node:http'
import type { Server } from 'node:http'
import { once } from 'node:events'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { runHere } from '@ipfs-cluster/testing/service/run-here'
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { createIdentity, formatIdentity, loadIdentity } from '@ipfs-cluster/config'
import { differences } from '../../lib/cli-kit/test-suites/replay/differences.ts'
import { fillIn, readTranscripts } from '../../lib/cli-kit/test-suites/replay/transcript.ts'
import type { Placeholders } from '../../lib/cli-kit/test-suites/replay/transcript.ts'

const transcripts = readTranscripts(import.meta.dirname, 'service-daemon-failures')

/** Tested in e2e/cli/daemon.system.test.ts, since it needs another process that holds the lock. */
const ELSEWHERE = new Set(['second-daemon-same-folder'])

type Document = Record<string, Record<string, unknown>>

/** Changes that break a directory created by `init`, by transcript. */
const FAULTS: Record<string, (directory: string, url: string) => Promise<unknown>> = {
  none: (directory) => rm(directory, { recursive: true }),
  bad: (directory) => writeFile(join(directory, 'service.json'), '{nope'),
  'cfg-secret-short': edit(({ cluster }) => (cluster!['secret'] = 'abcd')),
  'cfg-secret-nonhex': edit(({ cluster }) => (cluster!['secret'] = 'z'.repeat(64))),
  'cfg-listen-bad': edit(({ cluster }) => (cluster!['listen_multiaddress'] = 'nope')),
  'cfg-duration-bad': edit(({ cluster }) => (cluster!['state_sync_interval'] = 'often')),
  'cfg-repl-bad': edit(({ cluster }) => (cluster!['replication_factor_min'] = 3)),
  'cfg-wrong-type': edit(({ cluster }) => (cluster!['peername'] = 5)),
  'cfg-both-consensus': edit(({ consensus }) => (consensus!['raft'] = {})),
  'cfg-no-cluster': edit((document) => delete document['cluster']),
  'cfg-api-bad': edit(({ api }) => (api!['restapi'] = { http_listen_multiaddress: 'x' })),
  'cfg-trusted-bad': edit(({ consensus }) => (consensus!['crdt'] = { trusted_peers: ['nobody'] })),
  noident: (directory) => rm(join(directory, 'identity.json')),
  badident: (directory) => writeFile(join(directory, 'identity.json'), '{}'),
  badident2: (directory) => writeFile(join(directory, 'identity.json'), 'xyz'),
  idmis: async (directory) => {
    const path = join(directory, 'identity.json')
    const own = await loadIdentity(path)
    await writeFile(path, formatIdentity({ ...(await createIdentity()), id: own!.id }))
  },
  src: (directory) => writeSource(directory, 'http://127.0.0.1:1/t.json'),
  src3: (directory, url) => writeSource(directory, `${url}/redir.json`),
  src4: (directory, url) => writeSource(directory, `${url}/404.json`),
  src5: (directory, url) => writeSource(directory, `${url}/bad.json`),
  p: async () => {}
}

function edit(change: (document: Document) => unknown): (directory: string) => Promise<void> {
  return async (directory) => {
    const path = join(directory, 'service.json')
    const document = JSON.parse(await readFile(path, 'utf8')) as Document
    change(document)
    await writeFile(path, JSON.stringify(document, null, 2))
  }
}

async function writeSource(directory: string, source: string): Promise<void> {
  await writeFile(join(directory, 'service.json'), JSON.stringify({ source }))
}

let root: string
let server: Server
let placeholders: Placeholders

beforeAll(async () => {
  root = await mkdtemp(join(tmpdir(), 'service-daemon-'))
  server = createServer((request, response) => {
    if (request.url === '/redir.json') response.end('{"source": "http://127.0.0.1:1/t.json"}')
    else if (request.url === '/bad.json') response.end('not json')
    else response.writeHead(404).end('missing')
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  placeholders = { $CLUSTER_ROOT: root, $CLOSED: '1', $TEMPLATE_PORT: String((server.address() as AddressInfo).port) }
})

afterAll(async () => {
  server.close()
  await rm(root, { recursive: true })
})

describe('Go compatibility of startup errors', () => {
  for (const transcript of transcripts) {
    if (ELSEWHERE.has(transcript.name)) continue
    it(transcript.name, async () => {
      const directory = fillIn(transcript.argv[2] ?? '', placeholders)
      await runHere(['-c', directory, 'init', '-f'], { HOME: root })
      await FAULTS[directory.slice(root.length + 1)]!(directory, `http://127.0.0.1:${placeholders['$TEMPLATE_PORT']}`)
      const argv = transcript.argv.slice(1).map((word) => fillIn(word, placeholders))
      const env = Object.entries(transcript.env).map(([name, value]) => [name, value.replace(/\$[A-Z_]+/, '0')])
      const run = await runHere(argv, { HOME: root, ...(Object.fromEntries(env) as Record<string, string>) })
      const recorded = { ...transcript, stderr: transcript.stderr.replace('error error parsing', 'error parsing') }
      expect(differences(recorded, run, placeholders)).toEqual([])
    })
  }
})

describe('a daemon that cannot start', () => {
  it('reports the location of an invalid value and the allowed values', async () => {
    const directory = join(root, 'hint')
    await runHere(['-c', directory, 'init'], { HOME: root })
    await FAULTS['cfg-duration-bad']!(directory, '')
    const { stderr } = await runHere(['-c', directory, 'daemon'], { HOME: root })
    expect(stderr).toContain(
      'error loading configurations: error parsing cluster.state_sync_interval: time: invalid duration "often"\n' +
        `hint: ${directory}/service.json:32: cluster.state_sync_interval is "often"; allowed: a duration such as "1h30m", "5s" or "200ms", greater than 0\n`
    )
  })

  it.each([['daemon'], ['state', 'export'], ['init']])(
    'reports that its directory is not writable: %s',
    async (...words) => {
      const { status, stderr } = await runHere(['-c', '/dev/null/peer', ...words], { HOME: root })
      expect(status).toBe(1)
      expect(stderr).toMatch(
        /error [^:]+: .*\/dev\/null\/peer.*not a directory|error [^:]+: ENOTDIR.*\/dev\/null\/peer/
      )
    }
  )
})
