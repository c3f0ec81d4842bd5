import { cp, mkdir, mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { addRawEntries } from '@ipfs-cluster/testing/core/raw-entries'
import { runHere } from '@ipfs-cluster/testing/service/run-here'
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { emptyPin, parseCid, Pin, Time } from '@ipfs-cluster/api'
import { encodePin, pinKey } from '@ipfs-cluster/core/internal-do-not-import/state/codec'
import { loadFacts } from '@ipfs-cluster/config'
import { levelDatastore } from '@ipfs-cluster/datastore'
import { differences } from '../../lib/cli-kit/test-suites/replay/differences.ts'
import type { Outcome } from '../../lib/cli-kit/test-suites/replay/differences.ts'
import { unpackFixtures } from '../../lib/go-datastores/test-suites/fixtures.ts'
import { fillIn, readTranscripts } from '../../lib/cli-kit/test-suites/replay/transcript.ts'
import type { Placeholders, Transcript } from '../../lib/cli-kit/test-suites/replay/transcript.ts'

const transcripts = readTranscripts(import.meta.dirname, 'service-state')

/** docs/differences.md: an import that fails changes nothing, so the previous pinset is exported. */
const KEEPS_PINSET: Record<string, string> = {
  'export-after-bad': 'export',
  'export-after-half': 'export'
}

let root: string
let placeholders: Placeholders

const run = (...argv: string[]): Promise<Outcome> => runWith('', ...argv)
const runWith = (stdin: string, ...argv: string[]): Promise<Outcome> => runHere(argv, { HOME: root }, { stdin })

beforeAll(async () => {
  root = await mkdtemp(join(tmpdir(), 'service-state-'))
  const fixtures = join(root, 'fix')
  placeholders = { $CLUSTER_ROOT: root, $FIX: fixtures }
  await mkdir(fixtures)
  const pins = pinsFile()
  await writeFile(join(fixtures, 'pins.json'), pins)
  await writeFile(join(fixtures, 'bad.json'), 'nope')
  await writeFile(join(fixtures, 'half.json'), `${pins.split('\n')[0]}\n{"cid": 5}\n`)
  for (const name of ['x', 'both', 'nocons', 'twods', 'nods']) await run('-c', join(root, name), 'init')
  await run('-c', join(root, 'y'), 'init', '--consensus', 'raft')
  await run('-c', join(root, 'z'), 'init', '--datastore', 'leveldb')
  await edit('both', ({ consensus }) => (consensus!['raft'] = {}))
  await edit('nocons', (document) => (document['consensus'] = {}))
  await edit('twods', ({ datastore }) => (datastore!['pebble'] = {}))
  await edit('nods', (document) => (document['datastore'] = {}))
})

afterAll(() => rm(root, { recursive: true }))

function pinsFile(): string {
  const files = transcripts.flatMap(({ files_before: before = [] }) => before)
  return files.find(({ path }) => path === '$FIX/pins.json')!.content
}

type Document = Record<string, Record<string, unknown>>

async function edit(name: string, change: (document: Document) => unknown): Promise<void> {
  const path = join(root, name, 'service.json')
  const document = JSON.parse(await readFile(path, 'utf8')) as Document
  change(document)
  await writeFile(path, JSON.stringify(document, null, 2))
}

/** Replaces the values that differ between runs. */
function comparable(transcript: Transcript): Transcript {
  const { match, volatile } = transcript
  if (match.stdout !== 'pattern') return transcript
  return {
    ...transcript,
    match: { ...match, stdout: 'exact' },
    volatile: [...volatile, String.raw`\b(bafy\w+|true|false|\d+)\b`]
  }
}

/** docs/differences.md: `init` selects the LevelDB datastore, which Raft peers have too. */
function expectedFiles({ name, files_after: files = [] }: Transcript): string[] {
  const found = files.map(({ path, mode }) => `${path.replace('pebble', 'leveldb')} ${mode}`)
  return [...found, ...(name.startsWith('raft-') ? ['leveldb/ 700'] : [])].sort()
}

async function filesOf(directory: string): Promise<string[]> {
  const entries = await readdir(directory, { withFileTypes: true })
  // An import marks the unknown peers of its pins as lost.
  const lines = entries
    .filter(({ name }) => name !== 'facts.json')
    .map(async (entry) => {
      const mode = (await stat(join(directory, entry.name))).mode & 0o777
      return `${entry.name}${entry.isDirectory() ? '/' : ''} ${mode.toString(8)}`
    })
  return (await Promise.all(lines)).sort()
}

describe('Go compatibility of the state commands', () => {
  for (const transcript of transcripts) {
    // Transcripts depend on earlier ones, so they run in order.
    it(transcript.name, async () => {
      const argv = transcript.argv.slice(1).map((word) => fillIn(word, placeholders))
      const result = await runWith(fillIn(transcript.stdin, placeholders), ...argv)
      const same = transcripts.find(({ name }) => name === KEEPS_PINSET[transcript.name])
      const { stdout, match } = same ?? transcript
      expect(differences(comparable({ ...transcript, stdout, match }), result, placeholders)).toEqual([])
      if (transcript.files_after !== undefined) expect(await filesOf(argv[1]!)).toEqual(expectedFiles(transcript))
      for (const [name, text] of Object.entries(transcript.content_after ?? {})) {
        const content = await readFile(join(argv[1]!, name), 'utf8')
        expect(name.endsWith('.dot') ? withoutCids(content) : sorted(content)).toBe(
          name.endsWith('.dot') ? withoutCids(text) : sorted(text)
        )
      }
    })
  }
})

const sorted = (text: string): string => text.split('\n').sort().join('\n')

/** The block of an import depends on the pins; its format does not. */
const withoutCids = (text: string): string => text.replace(/bafybe\w+/g, 'CID').replace(/ \w{4}:/, ' LAST:')

describe('state import', () => {
  const directory = (): string => join(root, 'own')

  beforeAll(async () => {
    await run('-c', directory(), 'init')
    expect((await run('-c', directory(), 'state', 'import', '-f', join(root, 'fix', 'pins.json'))).status).toBe(0)
  })

  it.each([
    ['is cut off in the middle', (text: string) => text.slice(0, -40), 3, 'is incomplete'],
    ['has something else in between', (text: string) => text.replace('\n', '\nnope\n'), 2, 'unexpected "n"'],
    ['has a pin without a CID', (text: string) => `${text}\n\n{"name": "x"}`, 6, 'it has no cid'],
    ['has an invalid peer ID', (text: string) => text.replace('12D3KooWRN8', 'QQQ'), 2, 'allocations'],
    ['has an extra comma', (text: string) => text.replace('"type": "pin",', '"type": "pin",,'), 1, 'JSON']
  ])('changes nothing and names the line when the file %s', async (_what, damage, line, reason) => {
    const before = await run('-c', directory(), 'state', 'export')
    const text = damage(await readFile(join(root, 'fix', 'pins.json'), 'utf8'))
    const failed = await runWith(text, '-c', directory(), 'state', 'import', '-f')
    expect(failed.status).toBe(1)
    expect(failed.stderr).toMatch(new RegExp(`error importing state: line ${line}\\b.*${reason}`))
    expect(failed.stderr).toContain('Nothing was changed.')
    expect((await run('-c', directory(), 'state', 'export')).stdout).toBe(before.stdout)
  })

  it('reads the confirmation and the pins from the same input', async () => {
    const text = await readFile(join(root, 'fix', 'pins.json'), 'utf8')
    const done = await runWith(`y\n${text}`, '-c', directory(), 'state', 'import')
    expect(done).toMatchObject({ status: 0, stdout: expect.stringMatching(/y\/n\]: reading from stdin/) })
    expect((await run('-c', directory(), 'state', 'export')).stdout.split('\n')).toHaveLength(4)
  })

  it('replaces an unreadable datastore', async () => {
    const peer = join(root, 'pebble-peer')
    await run('-c', peer, 'init', '--datastore', 'pebble')
    await mkdir(join(peer, 'pebble'))
    await writeFile(join(peer, 'pebble', '000001.sst'), 'data')
    const refused = await run('-c', peer, 'state', 'export')
    expect(refused).toMatchObject({ status: 1, stdout: '' })
    expect(refused.stderr).toContain(`state import -f ${peer}/pinset.json`)
    const imported = await run('-c', peer, 'state', 'import', '-f', join(root, 'fix', 'pins.json'))
    expect(imported.status).toBe(0)
    expect((await run('-c', peer, 'state', 'export')).stdout.split('\n')).toHaveLength(4)
    expect(await readdir(join(peer, 'pebble'))).toEqual(expect.arrayContaining(['000001.sst', 'MIGRATED.txt']))
  })
})

describe('state in the directory of a Go peer', () => {
  it('is read from its datastore until it is cleaned up', async () => {
    using fixtures = await unpackFixtures('badger')
    const { location, pinset } = fixtures.get('badger')
    const peer = join(root, 'go-peer')
    await run('-c', peer, 'init', '--datastore', 'badger')
    await cp(location, join(peer, 'badger'), { recursive: true })
    expect(sorted((await run('-c', peer, 'state', 'export')).stdout)).toBe(sorted(pinset))
    expect((await run('-c', peer, 'state', 'cleanup', '-f')).status).toBe(0)
    expect(await run('-c', peer, 'state', 'export')).toMatchObject({ status: 0, stdout: '' })
    expect(await readdir(join(peer, 'badger'))).toEqual(
      expect.arrayContaining([...(await readdir(location)), 'MIGRATED.txt'])
    )
  })
})

describe('state import on a peer without allocations', () => {
  const named = '12D3KooWRN8KRjpyg9rsW2w7StbBRGper65psTZm68cjud9KAkaW'

  /** Imports a pinset, and returns the peers that are then marked as lost. */
  async function marked(name: string, ...options: string[]): Promise<string[]> {
    const imported = await run(
      '-c',
      join(root, name),
      'state',
      'import',
      '-f',
      ...options,
      join(root, 'fix', 'pins.json')
    )
    expect(imported).toMatchObject({ status: 0, stdout: '' })
    return statesIn(name)
  }

  async function statesIn(name: string): Promise<string[]> {
    return Object.keys((await loadFacts(join(root, name, 'facts.json'))).scheduling)
  }

  it('marks their peers as lost, unless the command line sets allocations', async () => {
    for (const name of ['restored-a', 'restored-b', 'restored-c']) await run('-c', join(root, name), 'init')
    expect(await marked('restored-a')).toEqual([named])
    expect(await marked('restored-b', '--allocations', named)).toEqual([])
    expect(await marked('restored-c', '--rmin', '-1', '--rmax', '-1')).toEqual([])
  })

  it('does not mark peers that share pins with this one', async () => {
    const directory = join(root, 'holder')
    await run('-c', directory, 'init')
    const { id } = JSON.parse(await readFile(join(directory, 'identity.json'), 'utf8')) as { id: string }
    const pins = (await readFile(join(root, 'fix', 'pins.json'), 'utf8')).replace(
      `["${named}"]`,
      `["${named}","${id}"]`
    )
    expect(pins).toContain(id)
    expect(await runWith(pins, '-c', directory, 'state', 'import', '-f')).toMatchObject({ status: 0 })
    expect(await statesIn('holder')).toEqual([])
  })

  it('does not mark peers whose addresses this one knows', async () => {
    await run('-c', join(root, 'member'), 'init')
    await writeFile(join(root, 'member', 'peerstore'), `/ip4/10.0.0.1/tcp/9096/p2p/${named}\n`)
    expect(await marked('member')).toEqual([])
  })

  it('pins everywhere with --rmin -1, and reports invalid peer IDs', async () => {
    const everywhere = join(root, 'everywhere')
    await run('-c', everywhere, 'init')
    const options = ['--rmin', '-1', '--rmax', '-1', '--allocations', `${named}x`]
    const imported = await run('-c', everywhere, 'state', 'import', '-f', ...options, join(root, 'fix', 'pins.json'))
    expect(imported).toMatchObject({ status: 0, stdout: '' })
    expect(imported.stderr).toContain(`warning: ignoring ${named}x in --allocations, which is not a peer ID`)
    const lines = (await run('-c', everywhere, 'state', 'export')).stdout.trim().split('\n')
    expect(lines).toHaveLength(3)
    for (const line of lines) {
      expect(JSON.parse(line)).toMatchObject({
        replication_factor_min: -1,
        replication_factor_max: -1,
        allocations: []
      })
    }
  })
})

describe('state export', () => {
  it('keeps the previous file if it fails', async () => {
    const directory = join(root, 'damaged')
    const file = join(root, 'backup.json')
    await writeFile(file, 'the last good one', { mode: 0o600 })
    await run('-c', directory, 'init')
    await writeFile(join(directory, 'leveldb'), 'not a directory')
    const failed = await run('-c', directory, 'state', 'export', '-f', file)
    expect(failed).toMatchObject({ status: 1, stderr: expect.stringContaining('error exporting state: ') })
    expect(await readFile(file, 'utf8')).toBe('the last good one')
    expect((await readdir(root)).filter((name) => name.endsWith('.tmp'))).toEqual([])
  })

  it('keeps the mode of a file that it replaces', async () => {
    const directory = join(root, 'good')
    const file = join(root, 'pins-of-good.json')
    await writeFile(file, 'old', { mode: 0o600 })
    await run('-c', directory, 'init')
    await run('-c', directory, 'state', 'import', '-f', join(root, 'fix', 'pins.json'))
    expect((await run('-c', directory, 'state', 'export', '-f', file)).status).toBe(0)
    expect((await stat(file)).mode & 0o777).toBe(0o600)
    expect((await readFile(file, 'utf8')).split('\n')).toHaveLength(4)
  })

  it('writes directly to pipes and devices', async () => {
    const run2 = await run('-c', join(root, 'good'), 'state', 'export', '-f', '/dev/null')
    expect(run2.status).toBe(0)
    expect((await stat('/dev/null')).isCharacterDevice()).toBe(true)
  })
})

describe('entries that are not pins', () => {
  const directory = (): string => join(root, 'entries')
  const unreadable = 'bafkreiem4twkqzsq2aj4shbycd4yvoj2cx72vezicletlhi7dijjciqpui'
  const keys = ['a"b\n{"cid":1}\n', `sub/${pinKey(parseCid(unreadable))}`]

  beforeAll(async () => {
    await run('-c', directory(), 'init')
    await run('-c', directory(), 'state', 'import', '-f', join(root, 'fix', 'pins.json'))
    const datastore = levelDatastore({ location: join(directory(), 'leveldb') })
    await datastore.open()
    const value = encodePin(emptyPin(parseCid(unreadable)))
    const damaged = { key: pinKey(parseCid(unreadable)), value: Uint8Array.of(0xff) }
    await addRawEntries(datastore, [damaged, ...keys.map((key) => ({ key, value }))])
    await datastore.close()
  })

  it('are skipped by an export, which names those with a CID and can be imported', async () => {
    const file = join(root, 'entries.json')
    const exported = await run('-c', directory(), 'state', 'export', '-f', file)
    expect(exported).toMatchObject({ status: 2, stdout: '' })
    expect(exported.stderr).toContain(`skipped the unreadable pin ${unreadable}: `)
    expect(exported.stderr).toMatch(/^error : the export is incomplete. Unreadable pins: 1\./m)
    expect((await readFile(file, 'utf8')).split('\n')).toHaveLength(4)
    await run('-c', join(root, 'restored'), 'init')
    expect(await run('-c', join(root, 'restored'), 'state', 'import', '-f', file)).toMatchObject({ status: 0 })
    expect((await run('-c', join(root, 'restored'), 'state', 'export')).stdout).toBe(await readFile(file, 'utf8'))
  })

  it('are listed and removed by prune, except those that may be pins', async () => {
    const lines = [...keys].sort().map((key) => `${JSON.stringify(key)}\n`)
    const prune = (...flags: string[]): Promise<Outcome> => run('-c', directory(), 'state', 'crdt', 'prune', ...flags)
    expect(await prune('--dry-run')).toMatchObject({ status: 0, stdout: lines.join('') })
    expect(await prune()).toMatchObject({ status: 0, stdout: lines.join('') })
    expect(await prune()).toMatchObject({ status: 0, stdout: '' })
    expect((await run('-c', directory(), 'state', 'export')).status).toBe(2)
  })
})

describe('state cleanup', () => {
  it('removes the keys that only this release uses as well', async () => {
    const directory = join(root, 'cleaned')
    await run('-c', directory, 'init')
    await run('-c', directory, 'state', 'import', '-f', join(root, 'fix', 'pins.json'))
    const keys = async (write: boolean): Promise<string[]> => {
      const datastore = levelDatastore({ location: join(directory, 'leveldb') })
      await datastore.open()
      if (write) await datastore.put('/ts/status/example', new Uint8Array([1]))
      const found = (await Array.fromAsync(datastore.keys({ prefix: '/' }))).flat()
      await datastore.close()
      return found
    }
    expect(await keys(true)).toEqual(expect.arrayContaining(['/ts/status/example', '/ts/crdt/c/summary']))
    expect((await run('-c', directory, 'state', 'cleanup', '-f')).status).toBe(0)
    expect(await keys(false)).toEqual([])
  })
})

describe('a peer with the Raft consensus', () => {
  const directory = (): string => join(root, 'raft')

  beforeAll(async () => {
    await run('-c', directory(), 'init', '--consensus', 'raft')
  })

  it('keeps its pinset if an import fails', async () => {
    const file = join(root, 'fix', 'pins.json')
    expect(await run('-c', directory(), 'state', 'import', '-f', file)).toMatchObject({ status: 0 })
    const before = await run('-c', directory(), 'state', 'export')
    const failed = await run('-c', directory(), 'state', 'import', '-f', join(root, 'fix', 'half.json'))
    expect(failed).toMatchObject({ status: 1, stderr: expect.stringContaining('error importing state: line 2') })
    expect(await run('-c', directory(), 'state', 'export')).toMatchObject({ status: 0, stdout: before.stdout })
    expect(before.stdout.split('\n')).toHaveLength(4)
  })

  it('can be made the only member, after a confirmation', async () => {
    const words = ['-c', directory(), 'state', 'raft', 'force-new-cluster']
    expect(await runWith('n\n', ...words)).toMatchObject({ status: 0, stderr: expect.stringContaining('nothing was') })
    const done = await run(...words, '-f')
    expect(done).toMatchObject({ status: 0, stderr: expect.stringContaining('now the only member, with 3 pins') })
  })

  it('has commands that CRDT peers do not have', async () => {
    const refused = await run('-c', join(root, 'own'), 'state', 'raft', 'force-new-cluster', '-f')
    expect(refused).toMatchObject({ status: 1, stderr: expect.stringContaining('initialized with raft consensus') })
  })
})

it('state compact deletes changes only with a duration and consent, and the other commands still work', async () => {
  const directory = join(root, 'compact')
  const state = (...argv: string[]): Promise<Outcome> => runWith('n\n', '-c', directory, 'state', ...argv)
  const isPruned = async (): Promise<boolean> => (await state('crdt', 'info')).stdout.includes('Pruned: true')
  await run('-c', directory, 'init')
  await state('import', '-f', join(root, 'fix/pins.json'))
  const { stdout: pins } = await state('export')
  expect((await state('compact')).stdout).toBe('pinset: 1 changes added to the base, 0 deleted\n')
  await edit('compact', ({ consensus }) => Object.assign(consensus!['crdt']!, { history: '1h' }))
  expect((await state('compact')).stderr).toContain('nothing was changed')
  expect(await isPruned()).toBe(false)

  expect((await state('compact', '-f')).stdout).toContain('1 deleted')
  expect(await isPruned()).toBe(true)
  expect((await state('export')).stdout).toBe(pins)
  expect(await state('crdt', 'dot')).toMatchObject({ status: 0, stderr: expect.stringContaining('omits') })

  await state('import', '-f', join(root, 'fix/pins.json'))
  expect([await isPruned(), (await state('export')).stdout]).toEqual([false, pins])
  await state('compact', '-f')
  await state('cleanup', '-f')
  expect([await isPruned(), (await state('export')).stdout]).toEqual([false, ''])
})

it.each(['crdt', 'raft'])(
  'guards an import into a %s pinset against unknown flags and shorter expiries',
  async (consensus) => {
    const config = ['-c', join(root, `guarded-${consensus}`)]
    const file = join(root, 'expiring.json')
    const pin = { ...emptyPin(parseCid('bafkqaalb')), type: 'pin' as const }
    await writeFile(file, Pin.toLine({ ...pin, expireAt: new Time(4_000_000_000) }))
    await run(...config, 'init', '--consensus', consensus)
    await runWith(Pin.toLine(pin), ...config, 'state', 'import', '-f')
    const again = [...config, 'state', 'import', '-f', file]
    expect(await run(...again, '--dry-run')).toMatchObject({ status: 1 })
    expect((await run(...again)).stderr).toContain('warning: bafkqaalb was already pinned without an expiry')
    expect((await run(...again)).stderr).not.toContain('warning')
  }
)
