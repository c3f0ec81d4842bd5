import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { hostname, tmpdir } from 'node:os'
import { join } from 'node:path'
import { runHere } from '@ipfs-cluster/testing/service/run-here'
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { VERSION } from '@ipfs-cluster/api'
import { createIdentity, parseServiceConfig, saveIdentity } from '@ipfs-cluster/config'
import type { ServiceConfig } from '@ipfs-cluster/config'
import { differences } from '../../lib/cli-kit/test-suites/replay/differences.ts'
import { fillIn, readTranscripts } from '../../lib/cli-kit/test-suites/replay/transcript.ts'
import type { Placeholders, Transcript } from '../../lib/cli-kit/test-suites/replay/transcript.ts'

const transcripts = readTranscripts(import.meta.dirname, 'service-init')
const SECRET = '2588b80d5cb05374fa142aed6cbb047d1f4ef8ef15e37eba68c65b9d30df67ed'

/** Tested in a process of its own, since it needs another working directory. */
const ELSEWHERE = new Set(['init-relative-path'])

/** Files that exist before a run and were not created by an earlier one. */
const PREPARATIONS: Record<string, (root: string) => Promise<unknown>> = {
  'init-path-is-file': (root) => writeFile(join(root, 'l'), ''),
  'init-identity-exists': async (root) => saveIdentity(join(root, 'k', 'identity.json'), await createIdentity())
}

/** docs/differences.md: the programs print their own version as well. */
function expected(transcript: Transcript): Transcript {
  const stdout = transcript.stdout.replace('1.1.6', VERSION)
  return { ...transcript, stdout }
}

/** docs/differences.md: unless it configures a Go peer, `init` selects LevelDB, repairs, and refuses other origins. */
function expectedContent({ argv, env }: Transcript, text: string): string {
  const { datastore, source } = JSON.parse(text) as { datastore?: Record<string, unknown>; source?: string }
  if (source !== undefined || /--datastore (badger|pebble)/.test(argv.join(' '))) return text
  let ours = text.replaceAll(/("cors_allowed_origins": \[\s+)"\*"/g, '$1"none"')
  if (env['CLUSTER_DISABLEREPINNING'] === undefined)
    ours = ours.replace('"disable_repinning": true', '"disable_repinning": false, "repair": { "after": "10m0s" }')
  const document = JSON.parse(ours) as object
  const leveldb = transcripts.find(({ name }) => name === 'init-leveldb')?.content_after?.['service.json'] ?? '{}'
  const engine = datastore?.['pebble'] && { datastore: (JSON.parse(leveldb) as { datastore: unknown }).datastore }
  return JSON.stringify({ ...document, ...(engine as object | undefined) }, null, 2)
}

function toPattern(text: string): RegExp {
  const pattern = text
    .replace(/[.*+?^${}()|[\]\\]/g, '\\$&')
    .replaceAll('\\$RANDOM_SECRET', '[0-9a-f]{64}')
    .replaceAll('\\$PRIVKEY', '[A-Za-z0-9+/=]{92}')
    .replaceAll('\\$PEERID', '12D3KooW[1-9A-Za-z]{44}')
    .replaceAll('\\$HOSTNAME', hostname())
    .replaceAll('\\$SECRET', SECRET)
    .replace(/\/(tcp|udp)\/\d+/g, '/$1/\\d+')
  return new RegExp(`^${pattern}$`)
}

let root: string
let home: string
let placeholders: Placeholders

beforeAll(async () => {
  root = await mkdtemp(join(tmpdir(), 'service-init-'))
  home = join(root, 'home')
  await mkdir(home)
  placeholders = { $CLUSTER_ROOT: root, $HOME: home, $SECRET: SECRET }
})

afterAll(() => rm(root, { recursive: true }))

/** The peer directory of a transcript. */
function directoryOf({ argv, env, files_after: files = [] }: Transcript): string {
  const flag = argv.findIndex((word) => word === '-c' || word === '--config')
  if (flag !== -1) return fillIn(argv[flag + 1] ?? '', placeholders)
  return files.some(({ path }) => path.startsWith('.ipfs-cluster'))
    ? home
    : fillIn(env['IPFS_CLUSTER_PATH'] ?? home, placeholders)
}

describe('Go compatibility of init', () => {
  for (const transcript of transcripts) {
    if (ELSEWHERE.has(transcript.name)) continue
    // Transcripts depend on earlier ones, so they run in order.
    it(transcript.name, async () => {
      await PREPARATIONS[transcript.name]?.(root)
      const argv = transcript.argv.slice(1).map((word) => fillIn(word, placeholders))
      const env = Object.entries(transcript.env).map(([name, value]) => [name, fillIn(value, placeholders)])
      const run = await runHere(
        argv,
        { HOME: home, ...Object.fromEntries(env) },
        { stdin: fillIn(transcript.stdin, placeholders) }
      )
      expect(differences(expected(transcript), run, placeholders)).toEqual([])

      const directory = directoryOf(transcript)
      const { files_after: files, content_after: contents } = transcript
      if (files !== undefined && existsSync(directory) && (await stat(directory)).isDirectory()) {
        expect(await listFiles(directory)).toEqual(files.map(({ path, mode }) => `${path} ${mode}`).sort())
      }
      for (const [file, text] of Object.entries(contents ?? {})) {
        const content = await readFile(join(directory, file), 'utf8')
        if (file !== 'service.json') expect(content).toMatch(toPattern(text))
        else expect(content).toMatch(toPattern(expectedContent(transcript, text)))
      }
    })
  }
})

async function listFiles(directory: string): Promise<string[]> {
  const entries = (await readdir(directory, { recursive: true, withFileTypes: true })).filter(
    // Other runs use sibling directories.
    ({ parentPath }) => directory !== home || !parentPath.includes('other')
  )
  const lines = entries.map(async (entry) => {
    const path = join(entry.parentPath, entry.name)
    const name = path.slice(directory.length + 1) + (entry.isDirectory() ? '/' : '')
    return `${name} ${((await stat(path)).mode & 0o777).toString(8)}`
  })
  return (await Promise.all(lines)).sort()
}

async function initialized(flags: string[], env: Record<string, string> = {}): Promise<ServiceConfig> {
  const directory = await mkdtemp(join(root, 'flags-'))
  expect((await runHere(['-c', directory, 'init', ...flags], { HOME: home, ...env })).status).toBe(0)
  return parseServiceConfig(await readFile(join(directory, 'service.json'), 'utf8'), 'service.json')
}

describe('init', () => {
  it.each<[string[], Record<string, string>, boolean, number | undefined]>([
    [[], {}, false, 600_000],
    [[], { CLUSTER_DISABLEREPINNING: 'false' }, false, undefined],
    [['--datastore', 'pebble'], {}, true, undefined],
    [['--embedded-ipfs'], {}, false, 600_000],
    [['--embedded-ipfs'], { CLUSTER_DISABLEREPINNING: 'true', CLUSTER_REPAIR_AFTER: '0s' }, true, 0]
  ])('with %j and %j sets disable_repinning to %s and repair.after to %s', async (flags, env, isDisabled, after) => {
    const { cluster, limits } = await initialized(flags, env)
    expect([cluster.disableRepinning, cluster.repair.after]).toEqual([isDisabled, after])
    expect(limits.storage).toBe(0)
  })

  it.each<[string[], Record<string, string>, number]>([
    [[], {}, 0],
    [['--embedded-ipfs'], {}, 86_400_000],
    [['--embedded-ipfs'], { CLUSTER_TRASHRETENTION: '0s' }, 0]
  ])('with %j and %j keeps trash for %i ms', async (flags, env, retention) => {
    expect((await initialized(flags, env)).cluster.trashRetention ?? 0).toBe(retention)
  })

  it.each<[string[], Record<string, string>, boolean, boolean, string]>([
    [[], {}, false, false, 'none'],
    [['--datastore', 'badger3'], {}, false, false, '*'],
    [['--embedded-ipfs'], {}, true, true, 'none'],
    [['--embedded-ipfs'], { CLUSTER_PROTECTAPIS: 'false' }, false, false, 'none'],
    [['--embedded-ipfs', '--production'], {}, false, true, 'none']
  ])('with %j and %j protects the APIs: %s, the node: %s, and allows the origin %s', async (flags, env, ...wanted) => {
    const { cluster, ipfsConnector, api } = await initialized(flags, env)
    expect([cluster.protectApis, ipfsConnector.ipfshttp.authSecret !== '', ...api.restapi!.corsAllowedOrigins]).toEqual(
      wanted
    )
    expect(api.pinsvcapi?.corsAllowedOrigins).toEqual(api.restapi?.corsAllowedOrigins)
  })

  it('refuses a directory in which the owner could not reach the peer', async () => {
    const directory = join(root, 'long'.repeat(25))
    const init = ['-c', directory, 'init', '--embedded-ipfs']
    const run = await runHere(init, { HOME: home })
    expect(run).toMatchObject({ status: 1, stderr: expect.stringContaining('too long for the local socket') })
    expect(existsSync(directory)).toBe(false)
    expect((await runHere(init, { HOME: home, CLUSTER_RESTAPI_BASICAUTHCREDENTIALS: 'a:b' })).status).toBe(0)
  })

  it('takes the storage limit from --storage, or else from the environment', async () => {
    const env = { CLUSTER_LIMITS_STORAGE: '10Gi' }
    expect((await initialized(['--storage', '500GB'], env)).limits.storage).toBe(500e9)
    expect((await initialized([], env)).limits.storage).toBe(10 * 2 ** 30)
  })

  it.each([
    [['plenty'], 'error : --storage "plenty" is not a size such as 500GB or 2TiB'],
    [['1GB', 'http://127.0.0.1:1/service.json'], 'Set CLUSTER_LIMITS_STORAGE when you start the daemon']
  ])('refuses --storage %j, and creates nothing', async (words, message) => {
    const directory = join(root, 'refused')
    const run = await runHere(['-c', directory, 'init', '--storage', ...words], { HOME: home })
    expect(run).toMatchObject({ status: 1, stderr: expect.stringContaining(message) })
    expect(existsSync(directory)).toBe(false)
  })

  it('creates a peer with an embedded IPFS node on distinct ports', async () => {
    const directory = join(root, 'embedded')
    const run = await runHere(['-c', directory, 'init', '--embedded-ipfs', '--randomports'], { HOME: home })
    expect(run.status).toBe(0)
    const config = parseServiceConfig(await readFile(join(directory, 'service.json'), 'utf8'), 'service.json')
    const { ipfsNode, ipfsConnector, api } = config
    expect(ipfsNode?.enabled).toBe(true)
    expect(ipfsConnector.ipfshttp.nodeMultiaddress).toBe(ipfsNode?.apiMultiaddress)
    expect(api.ipfsproxy?.nodeMultiaddress).toBe(ipfsNode?.apiMultiaddress)
    const tcp = [
      ...config.cluster.listenMultiaddress,
      ...api.restapi!.httpListenMultiaddress,
      ...api.pinsvcapi!.httpListenMultiaddress,
      ...api.ipfsproxy!.listenMultiaddress,
      ipfsNode!.apiMultiaddress,
      ipfsNode!.gatewayMultiaddress,
      ...ipfsNode!.swarmMultiaddress
    ].flatMap((address) => /\/tcp\/(\d+)/.exec(address)?.[1] ?? [])
    expect(new Set(tcp).size).toBe(8)
    for (const port of ['9094', '9095', '9096', '9097', '5001', '8080', '4001']) expect(tcp).not.toContain(port)
  })

  it.each([
    [[], 'online', 'anyone who knows a CID can fetch pinned content'],
    [['--ipfs-profile', 'private'], 'private', 'only to the IPFS nodes of this cluster']
  ])('with %j writes the profile %s, and prints what it exposes', async (words, profile, exposure) => {
    const directory = join(root, `profile-${profile}`)
    const run = await runHere(['-c', directory, 'init', '--embedded-ipfs', ...words], { HOME: home })
    expect(run).toMatchObject({ status: 0, stderr: expect.stringContaining(exposure) })
    const config = parseServiceConfig(await readFile(join(directory, 'service.json'), 'utf8'), 'service.json')
    expect(config.ipfsNode?.profile).toBe(profile)
  })

  it.each([[['--embedded-ipfs', '--ipfs-profile', 'secret']], [['--ipfs-profile', 'private']]])(
    'refuses %j, and creates nothing',
    async (words) => {
      const directory = join(root, 'refused-profile')
      const run = await runHere(['-c', directory, 'init', ...words], { HOME: home })
      expect(run).toMatchObject({ status: 1, stderr: expect.stringContaining('--ipfs-profile') })
      expect(existsSync(directory)).toBe(false)
    }
  )

  it('listens on IPv6 too with --production, unless the addresses are specific', async () => {
    const flags = ['--api-address', '0.0.0.0:9094']
    const dual = await initialized(['--production', ...flags])
    expect(dual.cluster.listenMultiaddress).toEqual(
      expect.arrayContaining(['/ip4/0.0.0.0/tcp/9096', '/ip6/::/tcp/9096'])
    )
    expect(dual.api.restapi?.httpListenMultiaddress).toEqual(['/ip4/0.0.0.0/tcp/9094', '/ip6/::/tcp/9094'])
    const env = { CLUSTER_LISTENMULTIADDRESS: '/ip4/0.0.0.0/tcp/1' }
    const specific = await initialized(['--production', '--api-address', '10.0.0.1:9094'], env)
    for (const { cluster, api } of [specific, await initialized(flags)])
      expect(JSON.stringify([cluster.listenMultiaddress, api])).not.toContain('/ip6/')
  })

  it('reports the name and the error of an invalid variable', async () => {
    const run = await runHere(['-c', join(root, 'bad'), 'init'], { HOME: home, CLUSTER_STATESYNCINTERVAL: 'often' })
    expect(run).toMatchObject({ status: 1, stdout: '' })
    expect(run.stderr).toBe(
      'error applying environment variables to configuration: error parsing cluster.state_sync_interval: time: invalid duration "often"\n' +
        'hint: CLUSTER_STATESYNCINTERVAL is "often"; allowed: a duration such as "1h30m", "5s" or "200ms", greater than 0\n'
    )
    expect(existsSync(join(root, 'bad'))).toBe(false)
  })
})
