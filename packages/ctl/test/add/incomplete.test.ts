/** Snapshots of sources that are partly unreadable or have collapsed, with a real peer. */
import { randomBytes, randomUUID } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import type { Alias } from '@ipfs-cluster/api'
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import { LiveFiles } from '../../../snapshots/src/files/live-files.ts'
import { SourceTree } from '../../../snapshots/src/files/source-tree.ts'
import { ServedContent } from '../served-content.ts'

const served = new ServedContent()
const { at, ctl, outputOf } = served

let alias = ''

beforeEach(async () => {
  alias = `a${randomUUID()}`
  await outputOf(['key', 'add'])
})
afterEach(() => void jest.restoreAllMocks())

/** In a line, `NAME` is the alias, and `~` the home directory. */
const words = (line: string): string[] => line.replaceAll('NAME', alias).replaceAll('~', served.home).split(' ')
const run = (line: string, stdin = ''): ReturnType<typeof ctl> => ctl(words(line), {}, stdin)
const succeed = (line: string, stdin = ''): Promise<string> => outputOf(words(line), {}, stdin)
const outcome = (status: number, text: string): object => ({ status, stderr: expect.stringContaining(text) })
const described = (): Promise<Alias> => served.peer.cluster.aliases.get(alias)
const marks = async (): Promise<boolean[]> => (await described()).versions.map((each) => each.isIncomplete === true)

function write(files: Record<string, string | Uint8Array>): void {
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(at(`tree/${name}`)), { recursive: true })
    writeFileSync(at(`tree/${name}`), content)
  }
}

/** Makes reads of a file fail from an offset on. */
function breakFile(name: string, offset = 0): void {
  const { open } = SourceTree.prototype
  jest.spyOn(SourceTree.prototype, 'open').mockImplementation(function (this: SourceTree, below) {
    const file = open.call(this, below)
    if (below !== name) return file
    const failure = new Error(`read ${this.pathOf(below)}: input/output error`)
    const read: typeof file.read = (buffer, position) => {
      if (position >= offset) throw failure
      return file.read(buffer, position)
    }
    return { ...file, read }
  })
}

describe.each([
  ['a small plain', '--archive', 600_000],
  ['a large plain', '--archive', 3_000_000],
  ['an encrypted', '--archive --encrypt', 3_000_000]
])('%s snapshot', (_, flags, size) => {
  const job = `add ${flags} --alias NAME --keep 1 --wait ~/tree`

  it.each([0, 200_000])('stores everything but a file that fails at byte %i', async (offset) => {
    const kept = randomBytes(size / 4)
    write({ 'a/bad': randomBytes(size / 2 + 100_000), z: kept })
    breakFile('a/bad', offset)
    const result = await run(job)
    expect(result).toMatchObject(outcome(5, 'cannot read 1 path'))
    expect(result.stderr.match(/warning: .*/g)).toEqual([`warning: read ${at('tree/a/bad')}: input/output error`])
    expect(result.stdout).not.toContain('bad')
    expect(await marks()).toEqual([true])
    expect((await described()).lastSuccess.isZero).toBe(true)
    expect(await run('get -o ~/out @NAME')).toMatchObject(outcome(5, 'no complete version'))
    expect(readdirSync(at('out/a'))).toEqual([])
    expect(readFileSync(at('out/z')).equals(kept)).toBe(true)

    // The cache of the failed runs does not hide the path, and takes nothing for its content.
    expect(await run(job)).toMatchObject({ status: 5 })
    jest.restoreAllMocks()
    await succeed(job)
    await succeed('get -o ~/whole @NAME')
    expect(readFileSync(at('whole/a/bad')).equals(readFileSync(at('tree/a/bad')))).toBe(true)
  })

  it('keeps the complete version, names it, and reports no path as removed', async () => {
    write({ bad: 'one', z: randomBytes(size) })
    await succeed(job)
    await succeed('get -o ~/copy @NAME')
    const { version, lastSuccess } = await described()
    breakFile('bad')
    for (const night of ['two', 'three']) {
      write({ bad: night, log: night })
      expect(await run(job)).toMatchObject({ status: 5 })
    }
    await succeed('alias rm --wait NAME/log')
    expect(await marks()).toEqual([true, true, false])
    expect((await described()).lastSuccess).toEqual(lastSuccess)
    expect(await succeed('alias show NAME')).toContain('incomplete')
    expect(await run(`alias diff NAME ${version}`)).toMatchObject(outcome(0, 'is incomplete'))
    expect(await run('ls @NAME')).toMatchObject(outcome(0, 'is incomplete'))
    expect((await run(`ls @NAME@${version}`)).stderr).toBe('')

    const result = await run('get -o ~/copy @NAME')
    expect(result).toMatchObject(outcome(5, `@${alias}@${version}`))
    expect(result.stderr).not.toContain('removed')
    expect(existsSync(at('copy/bad'))).toBe(true)
    await succeed(`get -o ~/before @NAME@${version}`)
    expect(await run('get --tar -o ~/all.tar @NAME')).toMatchObject({ status: 5 })
    await succeed('get -o ~/z @NAME/z')
    expect(await run('get -o ~/bad @NAME/bad')).toMatchObject(outcome(2, `@${alias}@${version}`))

    // The download counts, so its directory can continue the history once its gaps are filled.
    jest.restoreAllMocks()
    expect(await run(job.replace('tree', 'copy'))).toMatchObject(outcome(2, `@${alias}@${version}`))
    await succeed(`get -o ~/copy @NAME@${version}`)
    await succeed(job.replace('~/tree', '~/copy').replace('--keep 1', '--keep 2'))
    expect((await marks())[0]).toBe(false)
    await succeed(`alias rollback --wait NAME ${(await described()).versions[1]?.version}`)
    expect((await marks())[0]).toBe(true)
  })

  it('refuses the job of a restored version until its gaps are filled, or given up', async () => {
    write({ bad: 'one', log: 'one', z: randomBytes(size) })
    await succeed(job)
    breakFile('bad')
    write({ bad: 'two', log: 'two' })
    expect(await run(job)).toMatchObject({ status: 5 })
    jest.restoreAllMocks()
    const restore = async (): Promise<string> => {
      rmSync(at('tree'), { recursive: true })
      expect(await run('get --archive -o ~/tree @NAME')).toMatchObject({ status: 5 })
      const refused = await run(job)
      expect(refused).toMatchObject(outcome(2, 'was restored from an incomplete version'))
      expect(await marks()).toEqual([true, false])
      return /"ipfs-cluster-ctl (get .*? @\S+) /.exec(refused.stderr)![1]!
    }
    // The file that has changed since stays, and is reported.
    const filled = await run(await restore())
    expect(filled).toMatchObject(outcome(5, 'log: the file from the incomplete version is kept'))
    expect(filled.stderr).toContain('The restore is finished')
    expect(filled.stderr).not.toMatch(/rename/i)
    expect(['bad', 'log'].map((name) => readFileSync(at(`tree/${name}`), 'utf8'))).toEqual(['one', 'two'])
    await succeed(job.replace('--wait', '--dry-run'))

    await restore()
    await succeed(job.replace('add', 'add --force'))
    await succeed(job)
    // The complete version has pushed the incomplete one out.
    expect(await marks()).toEqual([false])
  })

  it('is also incomplete by its CID, and names the complete version to any job', async () => {
    write({ bad: 'one', z: randomBytes(size) })
    await succeed(job)
    const complete = await described()
    breakFile('bad')
    write({ bad: 'two' })
    expect(await run(job)).toMatchObject({ status: 5 })
    jest.restoreAllMocks()
    const cid = String((await described()).cid)
    const version = `@${alias}@${complete.version}`
    expect(await run(`ls ${cid}`)).toMatchObject(outcome(0, 'is incomplete'))
    expect(await run(`get --archive -o ~/out ${cid}`)).toMatchObject(outcome(5, version))

    const other = `add ${flags} --alias NAME-other --wait ~/out`
    const refused = await run(other)
    expect(refused).toMatchObject(outcome(2, 'was restored from an incomplete version'))
    expect(refused.stderr).toContain(`--output ${at('out')} ${version}`)

    // Only a version of the alias fills the gaps.
    mkdirSync(at('unrelated'))
    writeFileSync(at('unrelated/note'), 'note')
    await succeed(`get -o ~/out ${await succeed('add -Q -r ~/unrelated')}`)
    expect(await run(other)).toMatchObject({ status: 2 })
    await succeed(`get --archive -o ~/out ${String(complete.cid)}`)
    expect(readFileSync(at('out/bad'), 'utf8')).toBe('one')
    await succeed(other)
  })

  it('is complete once the path of the warning is ignored', async () => {
    write({ 'b[a]d': 'one', bad: 'two', z: randomBytes(size) })
    breakFile('b[a]d')
    const [, path] = /warning: read (.*): /.exec((await run(job)).stderr) ?? []
    expect(await run(job.replace('add', `add --ignore ${path}`))).toMatchObject({ status: 0, stderr: '' })
    expect(await marks()).toEqual([false])
    await succeed('get -o ~/out @NAME')
    expect(readdirSync(at('out'))).toEqual(['bad', 'z'])
  })

  it('is refused if its source has collapsed, until that is confirmed', async () => {
    write({ photo: randomBytes(size), log: 'one' })
    await succeed(job)
    write({ photo: randomBytes(size) })
    breakFile('photo')
    expect(await run(job)).toMatchObject(outcome(4, '--allow-shrink'))
    jest.restoreAllMocks()
    rmSync(at('tree/photo'))
    expect(await run(job)).toMatchObject(outcome(4, 'under a tenth'))
    rmSync(at('.cache'), { recursive: true, force: true })
    expect(await run(job)).toMatchObject(outcome(4, 'under a tenth'))
    expect(await marks()).toEqual([false])

    const confirmed = job.replace('add', 'add --allow-shrink')
    expect(await run(confirmed)).toMatchObject({ status: 0, stderr: '' })
    rmSync(at('tree/log'))
    expect(await run(confirmed)).toMatchObject(outcome(4, 'has no files'))
  })
})

it('compares a complete snapshot with the last complete one too', async () => {
  const job = 'add --archive --alias NAME --wait ~/tree'
  write({ large: randomBytes(900_000), medium: randomBytes(200_000), log: randomBytes(30_000) })
  await succeed(job)
  write({ large: 'changed' })
  breakFile('large')
  expect(await run(job)).toMatchObject({ status: 5 })
  for (const name of ['large', 'medium']) rmSync(at(`tree/${name}`))
  expect(await run(job)).toMatchObject(outcome(4, 'of version 1-'))
})

it('reads a source once if it was incomplete the last time too', async () => {
  write({ bad: 'one', good: 'two' })
  breakFile('bad')
  const job = 'add --archive --alias NAME --wait ~/tree'
  await run(job)
  const startPass = jest.spyOn(LiveFiles.prototype, 'startPass')
  expect(await run(job)).toMatchObject({ status: 5 })
  expect(startPass.mock.calls).toEqual([[true]])
})

it.each(['add -r ~/tree', 'add -r --alias NAME ~/tree', 'alias put NAME/tree ~/tree', 'add --archive ~/tree/bad'])(
  'pins nothing for "%s" with an unreadable file',
  async (line) => {
    write({ bad: 'one', good: 'two' })
    breakFile(line.endsWith('bad') ? '' : 'bad')
    const pinned = async (): Promise<unknown> => (await succeed('pin ls')).match(/^\w+/gm)
    const before = await pinned()
    expect([1, 4]).toContain((await run(line)).status)
    expect(await pinned()).toEqual(before)
  }
)

it('refuses a collapsed dump, but no deployment and nothing after a small version', async () => {
  const dump = 'add --alias NAME --wait -'
  await succeed(dump, 'x'.repeat(90_000))
  await succeed(dump, 'x')
  await succeed(dump, randomBytes(100_000).toString('hex'))
  expect(await run(dump, 'x')).toMatchObject(outcome(4, 'under a tenth'))
  write({ small: 'x' })
  expect(await run('add --alias NAME ~/tree/small')).toMatchObject(outcome(4, 'under a tenth'))
  await succeed('add -r --alias NAME ~/tree')
})
