/** A restore grants the group of an entry with an ACL its own permissions, and not the mask. */
import { execFileSync } from 'node:child_process'
import { randomBytes, randomUUID } from 'node:crypto'
import { chmodSync, lstatSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import process from 'node:process'
import { setTimeout } from 'node:timers/promises'
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import { needs } from '../../../../scripts/jest/needs.ts'
import { Acls } from '../../../snapshots/src/files/acls.ts'
import { ServedContent } from '../served-content.ts'
import { JOB, Machine } from '../trust/machine.ts'

const served = new ServedContent()

/** For each path, its mode, the entries of its ACL, and the mode to restore. A directory ends with a slash. */
const ENTRIES: Record<string, [mode: number, acl: string, restored: number]> = {
  '': [0o700, 'u:1:rwx', 0o700],
  private: [0o600, 'u:1:rw', 0o600],
  readable: [0o640, 'u:1:rw', 0o640],
  masked: [0o660, 'u:1:r,m::r', 0o640],
  denied: [0o644, 'u:1:-', 0o640],
  shared: [0o664, '', 0o664],
  'directory/': [0o750, 'g:1:rwx', 0o750],
  'directory/line\nbreak': [0o600, 'u:1:r', 0o600],
  'directory/latin\udce9': [0o600, 'u:1:r', 0o600],
  'directory/shared\n\udce9': [0o660, '', 0o660],
  'inheriting/': [0o770, 'd:u:1:rwx', 0o770]
}

needs('acl').describe('ACLs', () => {
  const { PATH } = process.env
  let laptop: Machine

  function setAcl(path: string, acl: string): void {
    const input = Buffer.concat([served.bytesAt(`laptop/tree/${path}`), Buffer.of(0)])
    execFileSync('xargs', ['-0', 'setfacl', '-m', acl], { input })
  }

  async function restoredModes(content = '@NAME'): Promise<Record<string, string>> {
    rmSync(laptop.at('out'), { recursive: true, force: true })
    await laptop.succeed(`get --archive -o ~/out ${content}`)
    return modes((path) => lstatSync(served.bytesAt(`laptop/out/${path}`)).mode)
  }

  const modes = (modeOf: (path: string) => number): Record<string, string> =>
    Object.fromEntries(Object.keys(ENTRIES).map((path) => [path, (modeOf(path) & 0o777).toString(8)]))
  const expected = modes((path) => ENTRIES[path]![2])

  beforeEach(async () => {
    laptop = new Machine(served, 'laptop', `a${randomUUID()}`)
    await laptop.succeed('key add')
    for (const [path, [mode, acl]] of Object.entries(ENTRIES)) {
      const address = served.bytesAt(`laptop/tree/${path}`)
      if (path === '' || path.endsWith('/')) mkdirSync(address)
      else writeFileSync(address, path)
      chmodSync(address, mode)
      if (acl !== '') setAcl(path, acl)
    }
  })
  afterEach(() => {
    process.env.PATH = PATH
    jest.restoreAllMocks()
  })

  describe.each([
    ['a small plain', '--encrypt=false', 0],
    ['a large plain', '--encrypt=false', 1_100_000],
    ['an encrypted', '--encrypt', 0]
  ])('%s snapshot', (_, flag, size) => {
    const job = `${JOB} ${flag} ~/tree`

    beforeEach(async () => {
      writeFileSync(laptop.at('tree/filler'), randomBytes(size))
      // The cache takes no entry that has changed within the last tick of the clock.
      await setTimeout(60)
    })

    it('has the permissions of each group, whatever its cache has', async () => {
      // An earlier release has stored the masks.
      jest.spyOn(Acls.prototype, 'withModes').mockImplementation(function* (children) {
        yield* children
      })
      await laptop.succeed(job)
      expect(await restoredModes()).toMatchObject({ private: '660' })
      jest.restoreAllMocks()

      const cid = await laptop.succeed(job)
      expect(await restoredModes()).toEqual(expected)
      expect(await laptop.succeed(job)).toBe(cid)
      // This change leaves the mode as it is.
      setAcl('readable', 'g::-')
      await laptop.succeed(job)
      expect(await restoredModes()).toEqual({ ...expected, readable: '600' })
    })

    it('has none for the group of an entry with an ACL, until getfacl is installed', async () => {
      process.env.PATH = laptop.home
      const { status, stderr } = await laptop.run(job)
      expect([status, stderr]).toEqual([0, expect.stringMatching(/^warning: .*Install getfacl.*\n$/)])
      const cleared = modes((path) => ENTRIES[path]![2] & (ENTRIES[path]![1] === '' ? 0o777 : 0o707))
      expect(await restoredModes()).toEqual({ ...cleared, denied: '604' })
      process.env.PATH = PATH
      await laptop.succeed(job)
      expect(await restoredModes()).toEqual(expected)
    })
  })

  it('are not read again for the files that share a piece with a changed one', async () => {
    const job = `${JOB} --encrypt ~/tree`
    for (let i = 0; i < 100; i++) writeFileSync(laptop.at(`tree/small-${i}`), String(i), { mode: 0o664 })
    await setTimeout(60)
    await laptop.succeed(job)
    for (const i of [0, 50, 99]) writeFileSync(laptop.at(`tree/small-${i}`), 'changed')
    const started = jest.spyOn(process.getBuiltinModule('node:child_process'), 'spawnSync')
    await laptop.succeed(job)
    // The names with a line feed split the one batch.
    expect(started.mock.calls.length).toBeLessThan(30)
    expect(await restoredModes()).toEqual(expected)
  })

  it('give "add --preserve-mode" the CID of the same tree without them', async () => {
    const add = 'add -Q -r --preserve-mode'
    const cid = await laptop.succeed(`${add} ~/tree`)
    expect(await restoredModes(cid)).toEqual(expected)
    expect(await laptop.succeed(`${add} ~/out`)).toBe(cid)
  })
})
