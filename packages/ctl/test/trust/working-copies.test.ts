/** Sources, and downloads into a directory that has a job (docs/reference/aliases.md#working-copies). */
import { randomBytes, randomUUID } from 'node:crypto'
import {
  chmodSync,
  existsSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync
} from 'node:fs'
import { beforeEach, describe, expect, it } from '@jest/globals'
import { ServedContent, corrupting } from '../served-content.ts'
import { JOB, Machine, outcome } from './machine.ts'

const served = new ServedContent()

let alias = ''
let laptop: Machine
let desktop: Machine

beforeEach(async () => {
  alias = `a${randomUUID()}`
  laptop = new Machine(served, 'laptop', alias)
  desktop = new Machine(served, 'desktop', alias, { CLUSTER_KEY_FILE: laptop.keyFile })
  await laptop.succeed('key add')
})

/** With the large file, a plain upload is incremental. */
describe.each([
  ['a small plain alias', '', {}],
  ['a large plain alias', '', { large: randomBytes(600_000).toString('hex') }],
  ['an encrypted alias', '--encrypt', {}]
])('%s', (_, flag, filler) => {
  const job = `${JOB} ${flag} ~/tree`
  const get = `get --archive ${flag} -o ~/tree @NAME`

  /** Gives both machines the same files. */
  async function start(files: Record<string, string>): Promise<void> {
    laptop.write({ ...filler, ...files })
    // A restore rounds the nanoseconds, which would change the CID.
    for (const name of Object.keys(filler)) utimesSync(laptop.at(`tree/${name}`), 1000, 1000)
    await laptop.succeed(job)
    await desktop.succeed(get)
  }

  it('takes the remote changes, keeps the local ones, and lists both', async () => {
    await start({
      theirs: '1',
      mine: '1',
      both: '1',
      deleted: '1',
      'd/e/f': '1',
      'revived/a': '1',
      private: '1',
      file: '1'
    })
    desktop.write({ theirs: '2', both: 'same', 'revived/b': '2', file: null })
    desktop.write({ 'file/now': '2' })
    await desktop.succeed(job)
    laptop.write({ mine: '2', both: 'same', deleted: null, d: null, revived: null, added: '2' })
    chmodSync(laptop.at('tree/private'), 0o600)
    expect((await laptop.run(job)).stderr).toContain(
      `get --archive ${flag} --output ${laptop.at('tree')} @${alias}`.replace('  ', ' ')
    )
    const { status, stderr } = await laptop.run(get)
    expect(status).toBe(0)
    const requested = served.traffic.requests.map((url) => /entries=([\w-]+)/.exec(url)?.[1] ?? '')
    expect(requested.map((each) => String(Buffer.from(each, 'base64url'))).join()).not.toContain('large')
    for (const line of [
      'updated: theirs',
      'kept your change: mine',
      'kept your deletion: deleted',
      'kept your addition: added'
    ])
      expect(stderr.split('\n')).toContain(line)
    const merged = {
      ...filler,
      theirs: '2',
      mine: '2',
      both: 'same',
      'revived/b': '2',
      added: '2',
      private: '1',
      'file/now': '2'
    }
    expect(laptop.files()).toEqual(merged)
    expect([existsSync(laptop.at('tree/d')), statSync(laptop.at('tree/private')).mode & 0o777]).toEqual([false, 0o600])
    await laptop.succeed(job)
    await laptop.succeed('get -o ~/out @NAME')
    expect(laptop.files('out')).toEqual(merged)
  })

  it('keeps a file that has changed on both sides, and refuses the job until it is renamed', async () => {
    await start({ plan: '1', removed: '1', other: '1' })
    desktop.write({ plan: 'theirs', removed: null, other: '2' })
    await desktop.succeed(`${job} --source same`)
    laptop.write({ plan: 'mine', removed: 'mine too' })
    const { status, stderr } = await laptop.run(get)
    expect([status, stderr.match(/(?<=^failed: )\w+/gm), stderr.includes('--force')]).toEqual([
      5,
      ['plan', 'removed'],
      false
    ])
    expect(await laptop.run(`${job} --source same`)).toMatchObject(
      outcome(2, `a conflict in ${laptop.at('tree/plan')}`)
    )
    for (const name of ['plan', 'removed']) renameSync(laptop.at(`tree/${name}`), laptop.at(`tree/${name}.mine`))
    // The first download has updated this file, so another change of it is no conflict.
    await desktop.succeed('alias put --wait NAME/other -', '3')
    await laptop.succeed(get)
    expect(laptop.files()).toEqual({
      ...filler,
      plan: 'theirs',
      'plan.mine': 'mine',
      'removed.mine': 'mine too',
      other: '3'
    })
    await laptop.succeed(job)
  })

  it('deletes nothing, and refuses the job until the removed paths are deleted or confirmed', async () => {
    await start({ a: 'a', b: 'b', 'd/e': 'e' })
    await desktop.succeed('alias rm --wait NAME/d')
    for (let run = 0; run < 2; run++)
      expect(await laptop.run(get)).toMatchObject(outcome(0, 'removed from the alias: d/e'))
    expect(await laptop.run(job)).toMatchObject(outcome(2, `${laptop.at('tree/d')}, ${laptop.at('tree/d/e')}`))
    laptop.write({ d: null })
    await laptop.succeed(job)
    await desktop.succeed('alias rm --wait NAME/a')
    await laptop.succeed(get)
    const [confirmation] = /--if \w+/.exec((await laptop.run(job)).stderr)!
    await laptop.succeed(`${job} ${confirmation}`)
    await laptop.succeed(job)
    expect(await laptop.succeed('get -o - @NAME/a')).toBe('a')
  })

  it('restores all files into an emptied directory, even over two runs', async () => {
    const lost = randomUUID()
    await start({ a: 'a', z: lost })
    await desktop.succeed('alias put --wait NAME/b -', 'b')
    rmSync(laptop.at('tree'), { recursive: true })
    served.tamper = (body, url) => (flag === '' ? corrupting(lost)(body, url) : url.includes('entr') ? undefined : body)
    expect((await laptop.run(get)).status).not.toBe(0)
    served.tamper = (body) => body
    await laptop.succeed(get)
    expect(laptop.files()).toEqual({ ...filler, a: 'a', b: 'b', z: lost })
  })

  it('replaces no file with that of an earlier version', async () => {
    await start({ a: '1', b: '1' })
    laptop.write({ a: '2' })
    await laptop.succeed(job)
    await desktop.succeed('alias put --wait NAME/a -', '3')
    laptop.write({ b: null })
    expect(await laptop.run(`${get}@1`)).toMatchObject(outcome(5, 'failed: a: a different file exists. Rename it'))
    expect(laptop.files()).toEqual({ ...filler, a: '2', b: '1' })
  })

  it('refuses a second source, which then satisfies no maximum age', async () => {
    laptop.write({ ...filler, a: 'laptop' })
    await laptop.succeed(job)
    const before = await served.peer.cluster.aliases.get(alias)
    desktop.write({ ...filler, a: 'desktop' })
    const { status, stderr } = await desktop.run(job)
    expect([status, stderr]).toEqual([2, expect.stringMatching(/alias of its own.*\n.*--source \w+/)])
    expect(await served.peer.cluster.aliases.get(alias)).toEqual(before)
    await desktop.succeed(`${job} ${/--source \w+/.exec(stderr)![0]}`)
    expect(await desktop.run(`${job} --force`)).toMatchObject(outcome(0, 'whose versions will age out'))
    await laptop.succeed(`add -r --wait --alias NAME ${flag} ~/tree`)
  })
})

it.each(['', '--encrypt'])('warns of a received path that the job excludes. Flags: %s', async (flag) => {
  const job = `${JOB} ${flag} --ignore *.tmp ~/tree`
  laptop.write({ a: '1', b: '1' })
  await laptop.succeed(job)
  await desktop.succeed('alias put --wait NAME/p.tmp -', '2')
  await laptop.succeed('get --archive -o ~/tree @NAME')
  laptop.write({ b: null })
  expect(await laptop.run(job)).toMatchObject(outcome(0, `received from the alias: ${laptop.at('tree/p.tmp')}. `))
})

it('advises no download into a directory of which the job has only some entries', async () => {
  const job = `${JOB} ~/tree/docs ~/tree/photos`
  laptop.write({ 'docs/a': '1', 'photos/b': '1', '.ssh/key': '1' })
  await laptop.succeed(job)
  await desktop.succeed('alias put --wait NAME/docs/c -', '2')
  const { stderr } = await laptop.run(job)
  expect(stderr).toContain('--if')
  expect(stderr).not.toContain('ipfs-cluster-ctl get')
  await laptop.succeed(`${job} ${/--if \w+/.exec(stderr)![0]}`)
})

it('does not block the first source with an unchanged run of a second one', async () => {
  laptop.write({ a: '1' })
  for (const path of ['tree/a', 'tree']) utimesSync(laptop.at(path), 1000, 1000)
  await laptop.succeed(`${JOB} ~/tree`)
  await desktop.succeed('get --archive -o ~/tree @NAME')
  await desktop.succeed(`${JOB} ~/tree`)
  laptop.write({ a: '2' })
  await laptop.succeed(`${JOB} ~/tree`)
})

it.each(['', '--encrypt'])('merges an alias that is a single file. Flags: %s', async (flag) => {
  const job = `${JOB} ${flag} ~/dump`
  writeFileSync(laptop.at('dump'), '1')
  await laptop.succeed(job)
  await desktop.succeed('get -o ~/dump @NAME')
  writeFileSync(desktop.at('dump'), '2')
  await desktop.succeed(job)
  await laptop.succeed('get -o ~/dump @NAME')
  expect(readFileSync(laptop.at('dump'), 'utf8')).toBe('2')
  for (const machine of [laptop, desktop]) writeFileSync(machine.at('dump'), `2${machine.home}`)
  await laptop.succeed(job)
  expect(await desktop.run('get -o ~/dump @NAME')).toMatchObject(outcome(1, 'changed both here and in the alias'))
  expect(readFileSync(desktop.at('dump'), 'utf8')).toBe(`2${desktop.home}`)
})

it.each([
  ['--source a', 'needs --archive'],
  ['--archive --source a/b', 'the source is invalid'],
  ['--drop bob', 'needs --encrypt']
])('refuses %s', async (flags, text) => {
  laptop.write({ a: 'a' })
  expect((await laptop.run(`add -r --alias NAME ${flags} ~/tree`)).stderr).toContain(text)
})

it('follows no link among several paths of an alias that has other writers', async () => {
  const owner = await served.peer.user()
  const writer = await served.peer.user()
  const machine = new Machine(served, 'owner', alias, { CLUSTER_TOKEN: owner.token })
  machine.write({ 'a/file': 'a', 'b/file': 'b', '../private/docs/secret': 'secret' })
  await machine.succeed(`${JOB} ~/tree/a/ ~/tree/b/`)
  await machine.succeed(`alias share --write NAME ${writer.name}`)
  symlinkSync('../private', machine.at('tree/link'))
  for (const path of ['link/', 'link/docs'])
    expect(await machine.run(`${JOB} ~/tree/a/ ~/tree/${path}`)).toMatchObject(outcome(1, 'is a symbolic link'))
  await machine.succeed(`${JOB} ~/tree/a/ ~/tree/link`)
})
