/** No job stores the gaps of a restore (docs/reference/aliases.md#unfinished-restores). */
import { randomUUID } from 'node:crypto'
import { mkdirSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { beforeEach, describe, expect, it } from '@jest/globals'
import { restoreSnapshot, writeSnapshot } from '../../../snapshots/src/index.ts'
import { run } from '../run.ts'
import { corrupting, ServedContent } from '../served-content.ts'
import { connect } from './drivers.ts'
import { JOB, Machine, outcome } from './machine.ts'
import type { Outcome } from './machine.ts'

const served = new ServedContent()

const REFUSED = outcome(2, 'is unfinished')

let alias = ''
let laptop: Machine

beforeEach(async () => {
  alias = `a${randomUUID()}`
  laptop = new Machine(served, 'laptop', alias)
  await laptop.succeed('key add')
})

function heal(): void {
  served.tamper = (body) => body
}

/** Runs the command of the first hint, as it is printed. */
function followHint({ stderr }: Outcome): Promise<Outcome> {
  const [, command = ''] = /^hint: To finish it, run "ipfs-cluster-ctl (.*?)"/m.exec(stderr) ?? []
  return run(['--basic-auth', 'root:secret', ...command.split(' ')], { HOME: laptop.home })
}

describe('an unfinished restore', () => {
  const job = `${JOB} --encrypt=false ~/tree`
  const files = { a: 'a', 'd/b': 'b', 'd/lost': randomUUID(), z: 'z' }
  let cid = ''

  beforeEach(async () => {
    laptop.write(files)
    cid = await laptop.succeed(job)
    rmSync(laptop.at('tree'), { recursive: true })
  })

  /** Restores all files but one. */
  async function fail(line = '-o ~/tree @NAME'): Promise<void> {
    served.tamper = corrupting(files['d/lost'])
    expect(await laptop.run(`get ${line}`)).toMatchObject({ status: 5 })
    heal()
  }

  it.each(['@NAME', '@NAME@1', 'CID', '@NAME/d', 'CID/d'])('of %s ends with its hint', async (content) => {
    const isPart = content.endsWith('/d')
    if (isPart) laptop.write({ a: 'a', z: 'z' })
    await fail(`-o ~/tree${isPart ? '/d' : ''} ${content.replace('CID', cid)}`)
    const refused = await laptop.run(job)
    expect(refused).toMatchObject(REFUSED)
    expect(await followHint(refused)).toMatchObject({ status: 0 })
    expect(laptop.files()).toEqual(files)
    await laptop.succeed(job)
  })

  it('ends with the current version, but with no other content', async () => {
    await fail(`-o ~/tree/d ${cid}/d`)
    await fail(`-o ~/tree ${cid}`)
    const other = await laptop.succeed('add -Q -r ~/tree')
    await laptop.succeed(`get -o ~/tree ${other}`)
    expect(await laptop.run(job)).toMatchObject(REFUSED)
    await laptop.succeed('get -o ~/tree @NAME')
    await laptop.succeed(job)
  })

  it('refuses the job while it runs, under another address', async () => {
    const resumed = Promise.withResolvers<void>()
    const held = Promise.withResolvers<void>()
    laptop.write({ a: 'a' })
    served.hold = (url) => url.includes(cid) && (held.resolve(), resumed.promise)
    const restoring = laptop.run('get -o ~/tree @NAME')
    await held.promise
    const direct = ['--host', served.peer.root.url('rest'), '--force-http', '--basic-auth', 'root:secret']
    const words = [...direct, 'add', '--archive', '--encrypt=false', '--alias', alias, laptop.at('tree')]
    expect(await run(words, { HOME: laptop.home })).toMatchObject(REFUSED)
    resumed.resolve()
    await restoring
    expect(await run(words, { HOME: laptop.home })).toMatchObject({ status: 0 })
  })

  it('refuses each source in or around its directory, by any path', async () => {
    mkdirSync(laptop.at('outer'))
    symlinkSync('outer', laptop.at('link'))
    await fail('-o ~/link/./tree/ @NAME')
    const add = (paths: string): Promise<Outcome> => laptop.run(`${JOB}-other --encrypt=false ${paths}`)
    for (const paths of [
      '~/outer/tree',
      '~/link/tree/d/..',
      '~/link/',
      '~/outer/tree/d',
      '~/link/tree/a ~/link/tree/z'
    ])
      expect(await add(paths)).toMatchObject(REFUSED)
    renameSync(laptop.at('outer/tree'), laptop.at('outer/renamed'))
    expect(await add('~/outer')).toMatchObject(REFUSED)
    renameSync(laptop.at('outer/renamed'), laptop.at('tree'))
    writeFileSync(laptop.at('outer/file'), 'unrelated')
    expect(await add('~/outer')).toMatchObject({ status: 0 })
    expect(await followHint(await laptop.run(job))).toMatchObject({ status: 0 })
    await laptop.succeed(job)
  })

  it('refuses no job that excludes its directory', async () => {
    laptop.write({ a: 'a' })
    await fail('-o ~/tree/downloads/copy @NAME')
    expect(await laptop.run(job)).toMatchObject(REFUSED)
    await laptop.succeed(`${job} --ignore downloads`)
  })

  it('is given up with --force, for that source only', async () => {
    await fail()
    const inner = `${JOB}-inner --encrypt=false ~/tree/d`
    for (const line of [inner, job]) {
      expect(await laptop.run(line)).toMatchObject(outcome(2, '"--force"'))
      await laptop.succeed(`${line} --force`)
      await laptop.succeed(line)
    }
  })

  it('takes no missing file for a deletion if a newer version appears', async () => {
    await laptop.succeed('get -o ~/tree @NAME')
    laptop.write({ d: null })
    await fail()
    await laptop.succeed('alias put --wait NAME/new -', 'new')
    await laptop.succeed('get -o ~/tree @NAME')
    expect(laptop.files()).toEqual({ ...files, new: 'new' })
  })

  it('includes one with a foreign file in its way, but no change in a working copy', async () => {
    laptop.write({ a: 'skeleton' })
    expect(await laptop.run('get -o ~/tree @NAME')).toMatchObject({ status: 5 })
    expect(await laptop.run(job)).toMatchObject(REFUSED)
    await laptop.succeed('get --force -o ~/tree @NAME')
    laptop.write({ a: 'changed' })
    expect(await laptop.run('get -o ~/tree @NAME')).toMatchObject({ status: 5 })
    await laptop.succeed(job)
  })

  it('is no refused request, and no download of a single file', async () => {
    laptop.write(files)
    for (const content of ['@NAME/typo', '@NAME@7', '--encrypt @NAME'])
      expect((await laptop.run(`get -o ~/tree ${content}`)).status).not.toBe(0)
    await laptop.succeed('get -o ~/tree @NAME/a')
    await laptop.succeed(job)
  })

  it('is recorded by each of several restores at once', async () => {
    const names = ['1', '2', '3', '4']
    await using client = connect(served, { name: 'root' })
    const init = { alias, encrypt: false, cacheDirectory: laptop.at('cache') }
    served.tamper = corrupting(files['d/lost'])
    await Promise.allSettled(names.map((name) => restoreSnapshot(client, { ...init, target: laptop.at(name) })))
    for (const name of names)
      await expect(writeSnapshot(client, { ...init, source: laptop.at(name) })).rejects.toThrow('is unfinished')
  })

  it('binds a program that keeps no records', async () => {
    await using client = connect(served, { name: 'root' })
    const init = { alias, encrypt: false, target: laptop.at('tree'), source: laptop.at('tree') }
    served.tamper = corrupting(files['d/lost'])
    await expect(restoreSnapshot(client, init)).rejects.toMatchObject({ code: 'ERR_INCOMPLETE_RESTORE' })
    heal()
    await expect(writeSnapshot(client, init)).rejects.toMatchObject({ code: 'ERR_UNMERGED' })
    await restoreSnapshot(client, init)
    await writeSnapshot(client, init)
  })

  it('is read from the record of an earlier release, under any address', async () => {
    laptop.write({ a: 'a' })
    const file = laptop.at('.config/ipfs-cluster-ctl/seen-versions.json')
    const earlier = { [`other:9094 ${alias}`]: { [laptop.at('tree')]: { unfinished: {} } } }
    writeFileSync(file, JSON.stringify({ ...(JSON.parse(readFileSync(file, 'utf8')) as object), ...earlier }))
    expect(await followHint(await laptop.run(job))).toMatchObject({ status: 0 })
    expect(laptop.files()).toEqual(files)
    await laptop.succeed(job)
  })
})
