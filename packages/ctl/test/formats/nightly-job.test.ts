/**
 * Each fixture has two versions that the job of an earlier release has added for Alice, and her configuration. She has
 * named a recovery key in the first run. Except in the oldest release, she has then shared the alias with Bob and Eve,
 * and has canceled the share of Eve.
 */
import {
  cpSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  writeFileSync
} from 'node:fs'
import { join } from 'node:path'
import { INDEX_NAME } from '@ipfs-cluster/api'
import { unpackArchive } from '@ipfs-cluster/testing/archive'
import { beforeAll, beforeEach, describe, expect, it } from '@jest/globals'
import { unpackTar } from 'modern-tar'
import { readKeyFile } from '../../../snapshots/src/index.ts'
import { EncryptedContent } from '../encrypted-content.ts'
import { corrupting, ServedContent } from '../served-content.ts'
import { Machine, outcome } from '../trust/machine.ts'

const served = new ServedContent()
const { at } = served

const JOB = 'add --archive --encrypt --alias photos --keep 30 --quieter --wait ~/tree'
const LARGE = 'large'.repeat(40_000)

/** Fills several pages. */
const MANY = Object.fromEntries(Array.from({ length: 1200 }, (_, i) => [`many/${1000 + i}`, '644 ']))

/** The mode and the content of each entry. */
const FIRST = {
  '1.jpg': '644 first\n',
  empty: '755',
  link: '-> trip/copy.jpg',
  many: '755',
  'notes.txt': '600 secret',
  trip: '710',
  'trip/copy.jpg': '644 first\n',
  'trip/tab\tnew\nline \\ é': '644 odd\n',
  ...MANY
}
const SECOND = { ...FIRST, '1.jpg': '644 second\n', large: `644 ${LARGE}` }

function treeAt(directory: string): Record<string, string> {
  const describeEntry = (path: string): string => {
    const stats = lstatSync(path)
    if (stats.isSymbolicLink()) return `-> ${readlinkSync(path)}`
    const mode = (stats.mode & 0o777).toString(8)
    return stats.isFile() ? `${mode} ${readFileSync(path, 'utf8')}` : mode
  }
  const names = readdirSync(directory, { recursive: true, encoding: 'utf8' })
  return Object.fromEntries(names.map((name) => [name, describeEntry(join(directory, name))]))
}

/** Like `treeAt`, for the one directory in a TAR archive. */
async function treeIn(archive: string): Promise<Record<string, string>> {
  const entries = (await unpackTar(readFileSync(archive))).slice(1).map(({ header, data = [] }) => {
    const mode = (header.mode! & 0o777).toString(8)
    const described = { file: `${mode} ${String(Buffer.from(data))}`, symlink: `-> ${header.linkname}` }
    return [header.name.replaceAll(/^photos\/|\/$/g, ''), described[header.type as 'file'] ?? mode]
  })
  return Object.fromEntries(entries)
}

const tokens: Record<string, string> = {}
let alice: Machine
let roots: string[]

beforeAll(async () => {
  const { access } = served.peer.cluster
  for (const user of ['alice', 'bob', 'eve']) {
    await access.addUser(user, {})
    tokens[user] = (await access.createToken({ user })).token
  }
})

/** Sets up the alias and the machine of Alice, as they were before the upgrade. */
async function install(release: string): Promise<void> {
  await unpackArchive(new URL(`fixtures/frozen/${release}/nightly-job.tar.gz`, import.meta.url), at('fixture'))
  alice = new Machine(served, 'alice', 'photos', { CLUSTER_TOKEN: tokens.alice! })
  const setup = new Machine(served, 'setup', 'photos', { CLUSTER_TOKEN: tokens.alice! })
  await setup.run('alias rm --force NAME')
  roots = []
  for (const name of ['1.car', '2.car'])
    roots.push(
      await setup.succeed(`add -Q --wait --format car --encrypt=false --keep 30 --alias NAME ${at(`fixture/${name}`)}`)
    )
  for (const user of ['bob', 'eve']) {
    const env = { CLUSTER_TOKEN: tokens[user]!, CLUSTER_KEY_FILE: at(`fixture/${user}.txt`) }
    await served.outputOf(['key', 'publish'], env)
    // The peer claims that Eve still has her share.
    await setup.succeed(`alias share NAME ${user}`)
  }
  cpSync(at('fixture/config'), alice.at('.config/ipfs-cluster-ctl'), { recursive: true })
  const records = alice.at('.config/ipfs-cluster-ctl/aliases.json')
  if (existsSync(records))
    writeFileSync(records, readFileSync(records, 'utf8').replaceAll('http://127.0.0.1:9094', served.host))
}

async function versions(): Promise<string[]> {
  return (await served.peer.cluster.aliases.get('alice:photos')).versions.map(({ cid }) => String(cid)).reverse()
}

async function firstVersion(): Promise<string> {
  return (await served.peer.cluster.aliases.get('alice:photos')).versions.at(-1)!.version
}

/** Returns the holders of the other keys that decrypt a version. */
async function readersOf(root: string): Promise<string[]> {
  const holders = ['bob', 'eve', 'recovery']
  const attempts = holders.map((holder) => new EncryptedContent(served, at(`fixture/${holder}.txt`)).index(root))
  const results = await Promise.allSettled(attempts)
  return holders.filter((_, i) => results[i]?.status === 'fulfilled')
}

/** Runs the `get` command that a hint prints. @returns the path of the download */
async function followDownload(stderr: string): Promise<string> {
  const [, cid = '', flags = ''] = /^hint: .* run "ipfs-cluster-ctl get --archive (\S+)([^"]*)"\.$/m.exec(stderr) ?? []
  expect(flags).toContain(`--host ${served.host}`)
  await alice.succeed(`get --archive ${cid} --output ~/${cid.replaceAll('/', '-')}`)
  return alice.at(cid.replaceAll('/', '-'))
}

describe.each(['fd760648', 'f4758c739'])('the authenticated alias of %s', (release) => {
  beforeEach(() => install(release))

  it('is restored, and its job continues for the same recipients', async () => {
    expect(await alice.run('get --archive --encrypt -o ~/tree @NAME')).toMatchObject({ status: 0 })
    expect(treeAt(alice.at('tree'))).toEqual(SECOND)
    expect(lstatSync(alice.at('tree/large')).mtimeMs).toBe(1_700_000_000_250)

    // Compression shrinks the stored size of this tree to under a tenth of that in format 1.
    alice.write({ new: 'third' })
    const third = await alice.succeed(JOB)
    expect(await alice.succeed(JOB)).toBe(third)
    expect(await versions()).toEqual([...roots, third])
    expect(await readersOf(third)).toEqual(['bob', 'recovery'])
    expect((await new EncryptedContent(served, alice.keyFile).index(third)).index.counter).toBe(3)
    expect(await alice.succeed('alias diff NAME')).toBe('+ new')

    expect(await alice.run(`get --archive -o ~/first @NAME@${await firstVersion()}`)).toEqual({
      status: 0,
      stdout: '',
      stderr: ''
    })
    expect(treeAt(alice.at('first'))).toEqual(FIRST)
    expect(await alice.run(`${JOB} --to eve`)).toMatchObject(outcome(1, 'no longer shared with eve'))
  })

  it('does not pass for the newest version once the job has continued it', async () => {
    alice.write({ large: LARGE })
    const third = await alice.succeed(JOB)
    await served.outputOf(['alias', 'set', '--wait', 'alice:photos', roots[1]!])
    expect(await alice.run('get -o - @NAME/1.jpg')).toMatchObject(outcome(0, 'is older than one that this machine'))
    expect(await alice.run(JOB)).toMatchObject(outcome(1, 'has returned to an older version'))
    expect(await versions()).toEqual([...roots, third, roots[1]])
  })

  it('is edited into the current format', async () => {
    await alice.succeed('alias mv --wait NAME/large moved')
    const root = (await versions()).at(-1)!
    expect(await readersOf(root)).toEqual(['bob', 'recovery'])
    // This reader accepts only pages in the current format.
    expect(await new EncryptedContent(served, alice.keyFile).rows(root)).not.toEqual([])
    await alice.succeed('get --archive -o ~/out @NAME')
    const { large, ...others } = SECOND
    expect(treeAt(alice.at('out'))).toEqual({ ...others, moved: large })
  })

  it('is restored by its CID without its index', async () => {
    served.tamper = corrupting(await new EncryptedContent(served).ciphertext(`${roots[1]}/${INDEX_NAME}`))
    expect(await alice.run(`get --archive -o ~/out ${roots[1]}`)).toMatchObject(outcome(5, INDEX_NAME))
    expect(treeAt(alice.at('out'))).toEqual(SECOND)
  })

  it('drops a recipient that the old job has named', async () => {
    const [recovery] = (await readKeyFile(at('fixture/recovery.txt'))).publicKeys
    alice.write({ large: LARGE })
    await alice.succeed(JOB.replace('~/tree', `--drop ${recovery} ~/tree`))
    alice.write({ later: 'later' })
    expect(await readersOf(await alice.succeed(JOB))).toEqual(['bob'])
  })
})

it('the job refuses a source that has collapsed since a version in format 1', async () => {
  await install('fd760648')
  alice.write({ stray: 'file' })
  expect(await alice.run(JOB)).toMatchObject(outcome(4, 'under a tenth'))
})

it('the first hint for a version that another writer may have added loses nothing', async () => {
  await install('dc76407a')
  await alice.succeed('alias share --write NAME bob')
  alice.write({ new: 'third' })
  const [, first, second] = (await alice.run(JOB)).stderr.split('\n')
  expect([first, second]).toEqual([
    expect.stringContaining(`get --archive ${roots[1]}`),
    expect.stringMatching(/merged it .*--force/)
  ])
})

it('a reader of a shared alias in format 1 gets a command that reads it by its CID', async () => {
  await install('fd760648')
  cpSync(at('fixture/bob.txt'), at('bob/.config/ipfs-cluster-ctl/key.txt'))
  alice = new Machine(served, 'bob', 'alice:photos', { CLUSTER_TOKEN: tokens.bob! })
  const { status, stderr } = await alice.run('get --allow-unauthenticated -o ~/out @NAME/trip')
  expect([status, existsSync(alice.at('out'))]).toEqual([1, false])
  expect(Object.keys(treeAt(await followDownload(stderr)))).toContain('copy.jpg')
})

describe.each([
  ['fe4d6e92', []],
  ['dc76407a', ['bob']]
])('the unauthenticated alias of %s', (release, readers) => {
  beforeEach(() => install(release))

  async function restored(version: string): Promise<Record<string, string>> {
    const { status, stderr } = await alice.run(`get --archive -o ~/out @NAME${version}`)
    expect([status, existsSync(alice.at('out'))]).toEqual([1, false])
    const path = await followDownload(stderr)
    // The archive lacks the many empty files, which would take most of the fixture.
    return lstatSync(path).isDirectory() ? treeAt(path) : { ...MANY, ...(await treeIn(path)) }
  }

  it('is restored by the command in its refusal, and its job continues after one hint', async () => {
    rmSync(await followDownload((await alice.run('get -o ~/out @NAME/trip')).stderr), { recursive: true })
    expect(await restored('')).toEqual(SECOND)
    alice.write({ new: 'third' })
    const refused = await alice.run(JOB)
    expect([refused.status, await versions()]).toEqual([1, roots])
    const [, flags] = /^hint: .*repeat this command once with "([^"]+)"\.$/.exec(refused.stderr.split('\n')[1]!) ?? []
    const third = await alice.succeed(JOB.replace('~/tree', `${flags} ~/tree`))
    alice.write({ new: 'fourth' })
    const fourth = await alice.succeed(JOB)
    expect(await versions()).toEqual([...roots, third, fourth])
    expect(await readersOf(fourth)).toEqual(readers)
    expect(await restored(`@${await firstVersion()}`)).toEqual(FIRST)
  })

  it.each(['get -o ~/out', 'get --allow-unauthenticated --force -o ~/out', 'get -o -', 'ls'])(
    'is refused by "%s"',
    async (command) => {
      expect(await alice.run(`${command} @NAME`)).toMatchObject({ ...outcome(1, 'only by its CID'), stdout: '' })
      expect(existsSync(alice.at('out'))).toBe(false)
    }
  )

  it('is not saved as ciphertext without a key, and counts as encrypted on the peer', async () => {
    rmSync(alice.keyFile)
    mkdirSync(alice.at('out'))
    for (const name of [roots[1], '@NAME']) expect((await alice.run(`get -o ~/out/copy ${name}`)).status).toBe(1)
    expect(readdirSync(alice.at('out'))).toEqual([])
    expect((await served.peer.cluster.aliases.get('alice:photos')).encrypt).toBe(true)
  })
})
