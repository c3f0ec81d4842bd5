import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { cannedPeer } from '@ipfs-cluster/testing/ctl/canned-peer'
import type { CannedResponse } from '@ipfs-cluster/testing/ctl/canned-peer'
import { afterAll, afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import { differences } from '../../lib/cli-kit/test-suites/replay/differences.ts'
import { fillIn, readTranscripts } from '../../lib/cli-kit/test-suites/replay/transcript.ts'
import type { Placeholders, Transcript } from '../../lib/cli-kit/test-suites/replay/transcript.ts'
import { run } from './run.ts'

/** Valid IDs in the same order as the peers of the transcripts. */
const IDS: Placeholders = {
  $PEER0: '12D3KooWA768LzHMatxkjD1f9DrYW375GZJr6MHPCNEdDtHeTNRt',
  $PEER2: '12D3KooWHVXoJnv2ifmr9K6LWwJPXxkfvzZRHzjiTZMvybeTnwPy',
  $PEER1: '12D3KooWKmHBwzDQUeKJhWjDEuDmvwCApkFrFRLWRuqmCCPT2eSG',
  $IPFS0: '12D3KooWCRscMgHgEo3ojm8ovzheydpvTEqsDtq7Vby38cMHrYjt',
  $IPFS1: '12D3KooWBJdYXoXCy9dZ6M2LUZ2Ljbkvq6ryLeJS9y9wQBtKxhh4',
  $IPFS2: '12D3KooWJgq5Uz5rJP5cAVpgvKAxMrFdZRDrxdV3ZnTbQdrxHUbi',
  $SWARM0: '19096',
  $SWARM1: '19097',
  $SWARM2: '19098',
  $IPFS_SWARM0: '14001',
  $IPFS_SWARM1: '14002',
  $IPFS_SWARM2: '14003'
}

const directory = mkdtempSync(join(tmpdir(), 'ctl-'))
const transcripts = ['ctl-crdt3', 'ctl-flag-syntax'].flatMap((name) => readTranscripts(import.meta.dirname, name))
const byName = new Map(transcripts.map((transcript) => [transcript.name, transcript]))

/** Time of the recording, as the transcripts contain relative times. */
const RECORDED_AT = Date.parse('2026-11-21T09:36:36.2Z')

beforeEach(() => void jest.spyOn(Date, 'now').mockReturnValue(RECORDED_AT))
afterEach(() => void jest.restoreAllMocks())
afterAll(() => rmSync(directory, { recursive: true }))

/** The responses differ between the two formats, or there is none. */
const NOT_PAIRED = ['ipfs-gc', 'timeout-expires', 'wait-timeout-expires']

/**
 * The documents in a JSON transcript are the responses of the peer. With the same responses, the program must print the
 * same JSON, and the same text for the text transcript.
 */
const PAIRED = transcripts.filter((text) => {
  const json = byName.get(`${text.name}-json`)
  if (json === undefined || NOT_PAIRED.includes(text.name)) return false
  return json.argv.join(' ').replace('--enc json ', '') === text.argv.join(' ')
})

describe('output of the Go release', () => {
  it.each(PAIRED.map(({ name }) => name))('%s, in text and JSON', async (name) => {
    const json = get(`${name}-json`)
    for (const transcript of [get(name), json]) expect(await replay(transcript, documentsOf(json))).toEqual([])
  })

  it('metrics-freespace, to the letter', async () => {
    const transcript = { ...get('metrics-freespace'), volatile: [] }
    expect(await replay(transcript, documentsOf(get('metrics-freespace-json')))).toEqual([])
  })
})

/** Arguments that only this program accepts. */
const ACCEPTED = ['host-bad', 'expire-in-days-bad', 'global-after-command', 'pin-update-from-path']

/** Commands that fail without a request. */
const LOCAL = transcripts.filter(({ name, argv, exit_code: status, stdout }) => {
  const isLocal = status === 3 || (status === 1 && !stdout.includes('An error occurred') && !stdout.includes('"code"'))
  return (
    isLocal && !ACCEPTED.includes(name) && !PAIRED.some((paired) => paired.name === name) && !argv.includes('graph')
  )
})

describe('errors without a request', () => {
  it.each(LOCAL.map(({ name }) => name))('%s', async (name) => {
    expect(await replay(get(name), [])).toEqual([])
  })
})

const FLAGS = [
  'single-dash-long',
  'equals-form',
  'short-equals',
  'double-dash-short',
  'global-repeated-last-wins',
  'bool-equals-false',
  'bool-equals-T',
  'timeout-hex',
  'timeout-negative',
  'enc-long',
  'host-short',
  'host-dns',
  'host-multi-failover',
  'version-extra-args',
  'basic-auth-force-http-noauth-server',
  'ctl-env-host-ignored',
  'timeout-1s'
]

describe('arguments that the Go release rejects', () => {
  it('global-after-command: a long global flag may follow the command', async () => {
    await using peer = await cannedPeer(() => ({ document: { version: '1.1.6' } }))
    const outcome = await run(argvOf(get('global-after-command'), peer.port))
    expect(outcome).toEqual({ status: 0, stdout: '{\n    "version": "1.1.6"\n}\n', stderr: '' })
  })

  it('host-bad: a host may be a URL', async () => {
    const { status, stdout, stderr } = await run(argvOf(get('host-bad'), 0))
    expect(status).toBe(1)
    expect(stdout).toContain('Get "http://127.0.0.1:1/id": dial tcp 127.0.0.1:1: connect: connection refused')
    expect(stderr).not.toContain('must begin with /')
  })

  it('expire-in-days-bad: a duration may have days', async () => {
    await using peer = await cannedPeer(() => ({ document: { cid: 'QmVGesKuD2wD5rZoYqnsT8d2UYefxgZ47ubWtT8gwgs1Gm' } }))
    const { status } = await run(argvOf(get('expire-in-days-bad'), peer.port))
    expect(status).toBe(0)
    expect(peer.requests.join()).toContain(`expire-at=${encodeURIComponent('2026-11-22T09:36:36')}`)
  })
})

describe('forms of the command line', () => {
  it.each(FLAGS)('%s', async (name) => {
    expect(await replay(get(name), ['{"version":"1.1.6"}'])).toEqual([])
  })
})

/** Part of the request that a pin command sends. */
const REQUESTS: [name: string, request: string][] = [
  ['flags-after-positional', 'mode=recursive&name=late&replication-max=0&replication-min=0'],
  ['flags-after-positional-negative', 'mode=recursive&name=&replication-max=-1&replication-min=-1'],
  ['single-dash-rmin', 'mode=recursive&name=sd&replication-max=1&replication-min=1'],
  ['replication-overrides', 'mode=recursive&name=&replication-max=-1&replication-min=-1'],
  ['metadata-comma', 'meta-a=1%2Cb%3D2&mode=recursive'],
  ['metadata-empty-key', '?mode=recursive'],
  ['pin-add-meta', 'meta-a=1&meta-b=2&mode=recursive&name=meta'],
  ['pin-add-direct-ok', 'mode=direct&name=d'],
  ['pin-add-bad-mode', 'mode=recursive&name='],
  ['allocs-with-spaces', `&user-allocations=${IDS.$PEER1}`],
  ['pin-add-path', '/pins/ipfs/QmWgWsT9pjwWGuiU9i8Z4LZ8Ba9tJjMq4jWGTzydqWJo5m/a.txt?'],
  ['pin-add-path-nonprefixed', '/pins/ipfs/QmWgWsT9pjwWGuiU9i8Z4LZ8Ba9tJjMq4jWGTzydqWJo5m/b.txt?'],
  ['pin-update-ns', '&pin-update=QmVGesKuD2wD5rZoYqnsT8d2UYefxgZ47ubWtT8gwgs1Gm&'],
  ['pin-rm-ns', 'DELETE /pins/ipfs/QmUziqrwUSLDmuMXZtZTRxdaMy5DcueT39tjiE8zXejjUd']
]

describe('requests', () => {
  it.each(REQUESTS)('%s', async (name, request) => {
    await using peer = await cannedPeer(() => ({ document: { cid: 'QmVGesKuD2wD5rZoYqnsT8d2UYefxgZ47ubWtT8gwgs1Gm' } }))
    const { status } = await run(argvOf(get(name), peer.port))
    expect(status).toBe(0)
    expect(peer.requests.join('\n')).toContain(request)
  })

  it.each<[string, string]>([
    ['status-local-all', 'GET /pins?local=true&filter=&cids='],
    ['status-filter-error-queued', 'GET /pins?local=false&filter='],
    [
      'status-two-cids',
      'GET /pins?local=false&filter=&cids=QmVGesKuD2wD5rZoYqnsT8d2UYefxgZ47ubWtT8gwgs1Gm,QmUziqrwUSLDmuMXZtZTRxdaMy5DcueT39tjiE8zXejjUd'
    ],
    ['pin-ls-filter-meta', 'GET /allocations?filter=meta-pin%2Cshard-pin'],
    ['pin-ls-filter-bad', 'GET /allocations?filter='],
    ['pin-ls-filter-pin-and-bad', 'GET /allocations?filter=pin'],
    ['pin-ls', 'GET /allocations?filter=all'],
    ['recover-all', 'POST /pins/recover?local=false'],
    ['recover-local', 'POST /pins/QmVGesKuD2wD5rZoYqnsT8d2UYefxgZ47ubWtT8gwgs1Gm/recover?local=true'],
    ['ipfs-gc-local', 'POST /ipfs/gc?local=true']
  ])('%s', async (name, request) => {
    await using peer = await cannedPeer((request) =>
      request.includes('/recover?local=true') || request.includes('/gc') ? { document: {} } : { stream: [] }
    )
    const { status } = await run(argvOf(get(name), peer.port))
    expect(status).toBe(0)
    expect(peer.requests[0]?.startsWith(request)).toBe(true)
  })

  it('add-file: has the same parameters as in the Go release', async () => {
    await using peer = await cannedPeer(() => ({ stream: [] }))
    await run(argvOf(get('add-file'), peer.port))
    const refused = get('host-refused-add').stdout
    expect(peer.requests).toEqual([`POST ${/\/add\?[^"]*/.exec(refused)?.[0]}`])
  })
})

function get(name: string): Transcript {
  const transcript = byName.get(name)
  if (transcript === undefined) throw new Error(`no transcript ${name}`)
  return transcript
}

/** Returns the documents in the output of a JSON transcript, without parsing them. */
function documentsOf({ stdout, argv }: Transcript): string[] {
  const text = fillIn(stdout, IDS)
  // A list is a single document, except for the command `add`, which always has a stream.
  if (text.startsWith('[') && argv.includes('add'))
    return (JSON.parse(text) as unknown[]).map((added) => JSON.stringify(added))
  return text.split(/(?<=^[}\]]$)\n/m).filter((document) => document.trim() !== '')
}

const STREAMS = /^(GET \/peers$|GET \/pins\?|GET \/allocations\?|POST \/pins\/recover|POST \/add)/

/** Runs a transcript with a peer that responds with these documents. Returns the differences. */
async function replay(transcript: Transcript, documents: readonly string[]): Promise<string[]> {
  const error = documents.length === 1 ? /^\{\s+"code": (\d+)/.exec(documents[0] ?? '')?.[1] : undefined
  const answer = (request: string): CannedResponse => {
    if (error !== undefined)
      return error === '0' ? (_, response) => response.destroy() : { document: documents[0], status: Number(error) }
    const compact = documents.map((document) => document.replace(/\n */g, ''))
    if (STREAMS.test(request)) return { stream: compact }
    const pinned = /^(?:POST|DELETE) \/pins\/ip[fn]s\/(\w+)/.exec(request)?.[1]
    // First response for pin commands that print the status afterwards.
    if (pinned !== undefined && !transcript.stdout.includes('max_depth') && !transcript.stdout.includes('Added:')) {
      return { document: { cid: pinned, replication_factor_min: -1 } }
    }
    return { document: compact[0] ?? '' }
  }
  await using peer = await cannedPeer(answer)
  const placeholders = { ...IDS, $REST0: String(peer.port) }
  const outcome = await run(argvOf(transcript, peer.port), transcript.env)
  return differences(transcript, outcome, placeholders)
}

/** Arguments of a transcript, with new files in place of the recorded ones. */
function argvOf(transcript: Transcript, port: number): string[] {
  const argv = transcript.argv
    .slice(1)
    .map((word) => fillIn(word, { ...IDS, $REST0: String(port), $REST1: '1', $TMP: directory }))
  const files = ['hello.txt', 'two.txt', 'empty.txt', 'big.bin', 'notcar.car', 'dir.car', 'dir']
  return argv.map((word, i) => (files.includes(word) && i > argv.indexOf('add') ? fixture(word) : word))
}

function fixture(name: string): string {
  const path = join(directory, name)
  if (name === 'dir') mkdirSync(path, { recursive: true })
  else writeFileSync(path, 'content')
  return path
}
