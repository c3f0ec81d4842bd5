import { randomUUID } from 'node:crypto'
import { dirname, join } from 'node:path'
import { VERSION } from '@ipfs-cluster/api'
import { testReleaseFixtures } from '@ipfs-cluster/testing/release-fixtures'
import { beforeEach, describe, expect, it } from '@jest/globals'
import { ENCRYPTION_FORMAT } from '../../../snapshots/src/format/pages.ts'
import { compressed, EncryptedContent } from '../encrypted-content.ts'
import { ServedContent } from '../served-content.ts'
import * as fs from 'node:fs'

const served = new ServedContent()
const { at, ctl, outputOf } = served

const encrypted = new EncryptedContent(served)

/** Has two pieces of its own. */
const LARGE = 'large'.repeat(500_000)
const MTIME = 1_700_000_000.25

function write(path: string, content: string | Uint8Array, mode = 0o644): void {
  fs.mkdirSync(dirname(at(path)), { recursive: true })
  fs.writeFileSync(at(path), content)
  fs.chmodSync(at(path), mode)
  fs.utimesSync(at(path), MTIME, MTIME)
}

/** The mode and the content of each entry, and the time of each file. */
function treeAt(directory: string): Record<string, string> {
  const describeEntry = (path: string): string => {
    const stats = fs.lstatSync(path)
    if (stats.isSymbolicLink()) return `-> ${fs.readlinkSync(path)}`
    const mode = (stats.mode & 0o777).toString(8)
    return stats.isFile() ? `${mode} ${stats.mtimeMs} ${fs.readFileSync(path, 'utf8')}` : mode
  }
  const names = ['.', ...fs.readdirSync(directory, { recursive: true, encoding: 'utf8' })]
  return Object.fromEntries(names.map((name) => [name, describeEntry(join(directory, name))]))
}

const versionsOf = async (alias: string): Promise<string[]> =>
  (await served.peer.cluster.aliases.get(alias)).versions.map(({ cid }) => String(cid))

testReleaseFixtures('encrypted-snapshot', {
  fixtures: new URL('../fixtures/frozen/', import.meta.url),
  temporaryDirectory: async () => fs.mkdtempSync(at('fixture-')),
  async make(directory) {
    const alias = `a${randomUUID()}`
    const env = { CLUSTER_KEY_FILE: join(directory, 'key.txt') }
    await outputOf(['key', 'add'], env)
    write('tree/notes.txt', 'secret notes', 0o600)
    write('tree/bin/run', '#!/bin/sh\n', 0o755)
    write('tree/bin/tab\tand é', '')
    write('tree/large', LARGE)
    write('edit', 'added by an edit', 0o640)
    fs.symlinkSync('bin/run', at('tree/link'))
    fs.chmodSync(at('tree/bin'), 0o710)
    fs.chmodSync(at('tree'), 0o750)
    await outputOf(['add', '--archive', '--encrypt', '--wait', '--alias', alias, at('tree')], env)
    await outputOf(['alias', 'put', '--wait', `${alias}/bin/edited`, at('edit')], env)
    const car = await served.peer.root.open('rest', `GET /content/${(await versionsOf(alias))[0]}?format=car`)
    fs.writeFileSync(join(directory, 'snapshot.car'), await car.bytes())
    fs.writeFileSync(join(directory, 'alias.txt'), alias)
  },
  async check(directory, release) {
    const alias = fs.readFileSync(join(directory, 'alias.txt'), 'utf8')
    const root = await outputOf(['add', '-Q', '--format', 'car', join(directory, 'snapshot.car')])
    await outputOf(['alias', 'set', '--wait', alias, root])
    const env = { HOME: at('reader'), CLUSTER_KEY_FILE: join(directory, 'key.txt') }
    const quiet = { status: 0, stderr: '' }
    const isFormat1 = release === 'fd760648'
    const date = isFormat1 ? 'an earlier release, which has not stored its date' : String.raw`20[\d-]+T[\d:]+Z`
    const dated = { status: 0, stderr: expect.stringMatching(`^This snapshot is from ${date}\\.\n$`) }
    expect(await ctl(['get', '--archive', '-o', at('out'), `@${alias}`], env)).toMatchObject(dated)
    const tree = {
      '.': '750',
      bin: '710',
      'bin/edited': '640 1700000000250 added by an edit',
      'bin/run': '755 1700000000250 #!/bin/sh\n',
      'bin/tab\tand é': '644 1700000000250 ',
      ...(!isFormat1 && { large: `644 1700000000250 ${LARGE}` }),
      link: '-> bin/run',
      'notes.txt': '600 1700000000250 secret notes'
    }
    expect(treeAt(at('out'))).toEqual(tree)
    expect(await ctl(['alias', 'mv', '--wait', `${alias}/notes.txt`, 'moved'], env)).toMatchObject(quiet)
    expect(await ctl(['get', '-o', '-', `@${alias}/moved`], env)).toEqual({ ...quiet, stdout: 'secret notes' })
  }
})

describe('an encrypted directory of another version', () => {
  const NEWER = ENCRYPTION_FORMAT + 1
  const stderr =
    `error : the encrypted directory has format ${NEWER}, but version ${VERSION} reads only up to format ` +
    `${ENCRYPTION_FORMAT}. Upgrade ipfs-cluster-ctl.\n`
  const raise = (text: string): string => text.replace(/ \d+\n/, ` ${NEWER}\n`)
  const same = (text: string): string => text

  let alias = ''
  let publicKey = ''

  beforeEach(async () => {
    alias = `a${randomUUID()}`
    publicKey = await outputOf(['key', 'add'])
    write('tree/file', 'content')
  })

  /** In a line, `NAME` is the alias, and `~` the home directory. */
  const run = (line: string): ReturnType<typeof ctl> =>
    ctl(line.replaceAll('NAME', alias).replaceAll('~', served.home).split(' '))

  /** Adds a version with the empty file `a`. The functions change the text of its index and of its page. */
  async function publish({
    index = same as (text: string) => string | Buffer,
    page = same,
    options = ''
  }): Promise<void> {
    const root = await encrypted.forge({
      rows: [{ path: 'a' }],
      header: { alias, counter: 1, options, recipients: [{ key: publicKey, role: 'writer' }] },
      isAuthentic: true,
      encodeIndex: index,
      editPage: page
    })
    await outputOf(['alias', 'set', '--wait', alias, root])
  }

  const READS = ['get -o ~/out @NAME', 'get -o - @NAME/a', 'ls @NAME']
  const EDITS = ['alias put --encrypt NAME/b ~/tree/file', 'alias mv --encrypt NAME/a b', 'alias rm --encrypt NAME/a']
  const UPLOADS = ['add -r --encrypt --force --alias NAME ~/tree', 'add --encrypt --force --alias NAME ~/tree/file']

  it.each([
    ['index', [...READS, ...EDITS, ...UPLOADS, 'alias serve NAME', 'alias serve --all-versions NAME']],
    ['page', [...READS, ...EDITS]]
  ])('is refused if its %s has a newer format', async (part, commands) => {
    await publish({ [part]: raise })
    // The first read prints the date of the snapshot.
    await run('ls @NAME')
    for (const line of commands) expect([line, await run(line)]).toEqual([line, { status: 1, stdout: '', stderr }])
    expect(await versionsOf(alias)).toHaveLength(1)
  })

  const publishOlder = (): Promise<void> => publish({ index: (text) => compressed(text.replace(/ \d+\n/, ' 2\n')) })
  const refusedAsOlder = { status: 1, stderr: expect.stringContaining('has format 2') }

  it('is refused by name if it has format 2, which no release has written, and gets no version that would prune it', async () => {
    await publishOlder()
    for (const line of [...READS, ...EDITS, ...UPLOADS, 'alias serve NAME'])
      expect([line, await run(line)]).toMatchObject([line, refusedAsOlder])
    await publish({ index: (text) => text.replace(/mac\t.*\n/, '') })
    expect(await run(UPLOADS[0]!)).toMatchObject(refusedAsOlder)
    expect(await versionsOf(alias)).toHaveLength(2)
  })

  it('does not prevent an upload once it is no longer the newest version', async () => {
    await publish({ index: raise })
    // The search for an authentic version continues past this one.
    await publish({ index: (text) => text.replace(/mac\t.*\n/, '') })
    expect(await run('add -r --encrypt --force --alias NAME ~/tree')).toMatchObject({ status: 0 })
  })

  it.each([
    ['index has an unknown line', { index: (text: string) => text.replace('\nmac\t', '\nlater\tline\nmac\t') }],
    ['index has an unknown field', { index: (text: string) => text.replace('\twriter\n', '\twriter\tlater\n') }],
    ['row has an unknown field', { page: (text: string) => text.replace('\ta\n', '\ta\tlater\n') }]
  ])('is not edited if its %s', async (_, changes) => {
    await publish(changes)
    for (const line of EDITS)
      expect(await run(line)).toMatchObject({ status: 2, stderr: expect.stringContaining('is malformed') })
    expect(await versionsOf(alias)).toHaveLength(1)
  })

  it('keeps its unknown import options in an edit', async () => {
    await publish({ options: 'cid-version=0&later=1' })
    expect(await run('alias mv --encrypt --wait NAME/a b')).toMatchObject({ status: 0, stderr: '' })
    const { index } = await encrypted.index((await versionsOf(alias))[0]!)
    expect(index).toMatchObject({ counter: 2, options: 'cid-version=0&later=1' })
  })
})
