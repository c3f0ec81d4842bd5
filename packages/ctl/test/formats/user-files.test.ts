import { mkdirSync, mkdtempSync, readdirSync, readFileSync, renameSync, utimesSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Alias, AliasVersion, parseCid, VERSION } from '@ipfs-cluster/api'
import type { Io } from '@ipfs-cluster/cli-kit'
import type { ClusterClient } from '@ipfs-cluster/client'
import { NO_RECORD, RECIPIENT_STATES } from '@ipfs-cluster/snapshots/trust'
import type { TrustRecord } from '@ipfs-cluster/snapshots/trust'
import { testReleaseFixtures } from '@ipfs-cluster/testing/release-fixtures'
import { describe, expect, it } from '@jest/globals'
import { ExcludedKeys } from '../../../snapshots/src/run/excluded-keys.ts'
import { resolveRecipients } from '../../../snapshots/src/run/recipients.ts'
import { Session } from '../../../snapshots/src/run/session.ts'
import { WorkingCopy } from '../../../snapshots/src/run/working-copy.ts'
import { CacheStore } from '../../../snapshots/src/cache/store.ts'
import { SavedContexts } from '../../src/connection/contexts.ts'
import { SavedLogin } from '../../src/connection/logins.ts'
import { userRecords } from '../../src/record-store.ts'
import { USER_FILE_FORMAT } from '../../src/user-defaults.ts'
import { rowsOf, run } from '../run.ts'
import { ServedContent } from '../served-content.ts'

const served = new ServedContent()
const { at } = served

const HOST = 'https://cluster.example:9094'
const KEYS = {
  trusted: 'age1dq23y07f5uuzj5am7xkj6y7v0qqm272t2egpdya33a2kt9cg434s44wyye',
  other: 'age1tyghf43ypvrhkx3gz7znss85r0uy5kf66p5nk8xqv5uvduyyw3zq826538'
}
const CERTIFICATE = '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----'

const ALIAS: Alias = {
  ...Alias.zero(),
  name: 'home',
  versions: [{ ...AliasVersion.zero(), version: '7-3f9a1c', cid: parseCid('bafkqaalb') }]
}

const SEEN = {
  version: '7-3f9a1c',
  root: 'bafkqaalb',
  source: 'laptop',
  identity: { inode: '7', created: '1' },
  isDownload: true,
  isOlder: true
}

const RECORD: TrustRecord = {
  isEncrypted: true,
  history: 'a'.repeat(32),
  counter: 7,
  recipients: [{ key: KEYS.trusted, role: 'user:bob' }],
  typed: RECIPIENT_STATES.map((state) => [`${state}-user`, state]),
  omitted: ['named-user'],
  retired: [KEYS.other],
  keyFile: '/nonexistent/key.txt',
  acceptsOtherKeys: true
}

const EARLIER_RECORD = { ...NO_RECORD, isEncrypted: true, counter: 7, recipients: RECORD.recipients }

/** How the files of earlier releases are read. */
const EARLIER: Record<string, { record: object; seen: object }> = {
  fd760648: {
    record: {
      ...EARLIER_RECORD,
      typed: Object.entries({ bob: 'reader', eve: 'canceled' }),
      shared: ['bob'],
      canceled: ['eve']
    },
    seen: { version: SEEN.version, isDownload: false }
  },
  f4758c739: {
    record: {
      ...EARLIER_RECORD,
      history: RECORD.history,
      typed: RECORD.typed.toSpliced(3, 0, ['writer-user', 'reader']),
      acceptsOtherKeys: true
    },
    seen: { version: SEEN.version, source: SEEN.source, isDownload: true }
  }
}

/** The files of a user. */
function machineAt(HOME: string) {
  const io = { env: { HOME }, stderr: { write() {} } } as unknown as Io
  /** @param key - the one that the peer reports for each user */
  const sessionWith = (key: string, hosts = [HOST]): Session => {
    const client = { isExtended: async () => true, access: { publicKeys: async () => [key] } }
    return new Session(client as unknown as ClusterClient, { records: userRecords(io, hosts) })
  }
  const session = sessionWith(KEYS.trusted)
  const copy = new WorkingCopy(session, '/nonexistent/home')
  const upload = { to: ['bob'], drop: [], record: NO_RECORD, local: undefined, described: undefined, caller: undefined }
  return {
    io,
    sessionWith,
    local: session.recordOf('home'),
    login: new SavedLogin(io, [{ address: HOST }]),
    findSeen: () => copy.find(ALIAS),
    recordSeen: () => copy.record(ALIAS, SEEN),
    async encryptForBob(key: string) {
      const excluded = await ExcludedKeys.open(session, { ...upload, authenticated: undefined })
      return resolveRecipients(sessionWith(key), { ...upload, excluded })
    },
    async ctl(line: string): Promise<string> {
      const { status, stdout, stderr } = await run(line.split(' '), { HOME })
      if (status !== 0) throw new Error(stderr)
      return stdout
    }
  }
}

/** Writes each file. */
async function use(home: string): Promise<void> {
  const { ctl, local, login, recordSeen } = machineAt(home)
  writeFileSync(at('ca.pem'), CERTIFICATE)
  await ctl(`context add prod --host ${HOST} --token context-token --ca-file ${at('ca.pem')}`)
  await ctl('context use prod')
  await ctl(`key trust bob ${KEYS.trusted}`)
  await login.save('login-token')
  await local.update(() => RECORD)
  await recordSeen()
}

testReleaseFixtures('user-files', {
  fixtures: new URL('../fixtures/frozen/', import.meta.url),
  temporaryDirectory: async () => mkdtempSync(at('fixture-')),
  make: use,
  async check(home, release = '') {
    const machine = machineAt(home)
    const { record, seen } = EARLIER[release] ?? { record: RECORD, seen: SEEN }
    expect(await machine.local.read()).toEqual(record)
    expect(await machine.findSeen()).toEqual(seen)
    await expect(machine.encryptForBob(KEYS.other)).rejects.toThrow('the public keys of bob have changed')
    expect((await machine.encryptForBob(KEYS.trusted)).recipients).toEqual(RECORD.recipients)
    expect(await machine.login.read()).toEqual({ token: 'login-token' })
    expect(await new SavedContexts(machine.io).get('prod')).toEqual({
      host: HOST,
      token: 'context-token',
      ca: CERTIFICATE
    })
    expect(rowsOf(await machine.ctl('context ls'))[1]).toMatch(/^prod \| yes /)
  }
})

const pathOf = (name: string): string => at(`.config/ipfs-cluster-ctl/${name}`)

function write(name: string, document: object): void {
  mkdirSync(pathOf(''), { recursive: true })
  writeFileSync(pathOf(name), JSON.stringify(document))
}

describe.each([
  ['config.json', ['version', 'context defaults timeout 5']],
  ['contexts.json', ['context ls', `context add prod --host ${HOST}`]],
  ['trusted-keys.json', [`key trust bob ${KEYS.trusted}`, 'add --encrypt --to USER ~/file']],
  ['aliases.json', ['get -o - @NAME', 'add --encrypt=false --alias NAME ~/file', 'alias set --encrypt=false NAME']],
  ['seen-versions.json', ['add --alias NAME ~/file']]
])('%s', (name, commands) => {
  it('is refused and unchanged with a newer format', async () => {
    const alias = name.replace('.json', '')
    const user = await served.peer.user()
    await user.rest(`PUT /users/${user.name}/keys`, { keys: [KEYS.other] })
    await served.outputOf(['alias', 'set', '--wait', alias, 'bafkqaalb'])
    writeFileSync(at('file'), 'content')
    const document = { $format: USER_FILE_FORMAT + 1, records: [] }
    write(name, document)
    const stderr =
      `error : ${pathOf(name)} has format ${USER_FILE_FORMAT + 1}, but version ${VERSION} reads only up to format ` +
      `${USER_FILE_FORMAT}. Upgrade ipfs-cluster-ctl.\n`
    for (const line of commands) {
      const words = line.replace('NAME', alias).replace('USER', user.name).replace('~', served.home).split(' ')
      const outcome = await (line.startsWith('context') ? run(words, { HOME: served.home }) : served.ctl(words))
      expect([line, outcome]).toEqual([line, { status: 1, stdout: '', stderr }])
    }
    await machineAt(served.home).recordSeen()
    expect(readFileSync(pathOf(name), 'utf8')).toBe(JSON.stringify(document))
    expect((await served.peer.cluster.aliases.get(alias)).versions).toHaveLength(1)
  })
})

it('neither reads nor changes a logins.json with a newer format', async () => {
  write('logins.json', { $format: USER_FILE_FORMAT + 1, [HOST]: 'token' })
  const { login } = machineAt(served.home)
  for (const call of [() => login.read(), () => login.save('other'), () => login.remove('token')])
    await expect(call()).rejects.toThrow(`logins.json has format ${USER_FILE_FORMAT + 1}`)
})

it.each(['1', 0, 1.5, null])('refuses the format number %j', async ($format) => {
  write('aliases.json', { $format })
  await expect(machineAt(served.home).local.read()).rejects.toThrow('$format is not a format number')
})

it('takes the format number for neither a user nor an option', async () => {
  write('config.json', { $format: 1 })
  const { ctl } = machineAt(served.home)
  expect(await ctl('context defaults')).toBe('')
  await expect(ctl(`key trust $format ${KEYS.trusted}`)).rejects.toThrow('not a user name')
})

it('keeps the unknown keys of each file, and the unknown fields of the records that it rewrites', async () => {
  const machine = machineAt(served.home)
  const later = { $format: 1, $later: { a: [1] }, $none: null }
  const record = NO_RECORD
  const files = {
    'config.json': later,
    'logins.json': later,
    'trusted-keys.json': later,
    'seen-versions.json': { ...later, [`${HOST} home`]: { $later: [1] } },
    'contexts.json': { ...later, old: { host: HOST, later: [1] } },
    'aliases.json': { ...later, [`${HOST} home`]: { ...record, later: [1] }, 'other home': { ...record, own: [2] } }
  }
  for (const [name, document] of Object.entries(files)) write(name, document)
  await use(served.home)
  await machine.ctl('context set old --token new')
  await machine
    .sessionWith(KEYS.other, [HOST, 'other'])
    .recordOf('home')
    .update(() => ({ counter: 8 }))
  expect(await machine.findSeen()).toEqual(SEEN)
  const expected = {
    ...files,
    'aliases.json': { ...later, [`${HOST} home`]: { later: [1] }, 'other home': { own: [2] } }
  }
  for (const [name, document] of Object.entries(expected)) {
    const saved: unknown = JSON.parse(readFileSync(pathOf(name), 'utf8'))
    expect(saved).toMatchObject(document)
    expect(saved).not.toEqual(document)
  }
})

it('neither reads nor changes a cache of another format', () => {
  const directory = at('.cache/ipfs-cluster-ctl')
  {
    using cache = new CacheStore(directory, 'name')
    cache.set('key', 'value')
  }
  const [name = ''] = readdirSync(directory)
  const newer = join(
    directory,
    name.replace(/\.v(\d+)\./, (_, format: string) => `.v${Number(format) + 1}.`)
  )
  renameSync(join(directory, name), newer)
  // Unused caches are removed, and the clock of the file system can differ from that of the test.
  utimesSync(newer, new Date(), new Date())
  const before = readFileSync(newer)
  using cache = new CacheStore(directory, 'name')
  expect(cache.get('key')).toBeUndefined()
  cache.set('key', 'other')
  expect(readFileSync(newer)).toEqual(before)
})
