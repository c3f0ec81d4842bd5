/** A restore as root, while another account changes the directories that it can write. */
import * as fs from 'node:fs'
import { join } from 'node:path'
import { readContent } from '@ipfs-cluster/client'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { needs } from '../../../../scripts/jest/needs.ts'
import { Directories } from '../../src/files/directories.ts'
import { restore } from '../../src/restorer/restore.ts'
import type { Sink } from '../../src/tree/index.ts'

const OTHER = { uid: 4242, gid: 4242 }

let directory = ''
const at = (path: string): string => join(directory, path)

beforeEach(async () => {
  directory = await temporaryDirectory()
  fs.mkdirSync(at('outside'), { mode: 0o700 })
  fs.writeFileSync(at('outside/task'), 'text', { mode: 0o600 })
})
afterEach(() => removeDirectory(directory))

/** Restores `d/task` and `d/link` into `home`. @param onStep - is called between any two operations */
async function restoreHome(onStep: () => void, root = 'home'): Promise<void> {
  const attributes = { owner: OTHER, mode: 0o777, mtimeNs: 0n }
  async function* content(): AsyncGenerator<Uint8Array> {
    onStep()
    yield* readContent('text')
    onStep()
  }
  async function run(sink: Sink): Promise<void> {
    const steps = [
      () => sink.directory({ path: '', ...attributes }),
      () => sink.directory({ path: 'd', ...attributes }),
      () => sink.directory({ path: 'd/new', ...attributes }),
      () => sink.file({ path: 'd/task', size: 4, content: content(), ...attributes }),
      () => sink.symlink({ path: 'd/link', target: at('outside/task'), ...attributes })
    ]
    for (const step of steps) {
      await step()
      onStep()
    }
  }
  await restore({ type: 'directory', restore: run }, { root: at(root), archive: true, force: true })
}

const describeOutside = (): unknown =>
  ['', ...fs.readdirSync(at('outside'))].map((name) => {
    const { uid, mode, mtimeMs, ino } = fs.lstatSync(at(`outside/${name}`))
    return { name, uid, mode, mtimeMs, ino }
  })

needs('root', 'linux').describe('a restore as root', () => {
  it.each(['home', 'home/d', 'home/d/new', 'home/d/task'])(
    'changes nothing outside, whenever %s becomes a link',
    async (path) => {
      const before = describeOutside()
      for (let swapAt = 0; swapAt < 7; swapAt++) {
        for (const each of ['home', 'moved']) fs.rmSync(at(each), { recursive: true, force: true })
        fs.mkdirSync(at('home/d'), { recursive: true })
        let step = 0
        const swap = (): void => {
          if (step++ !== swapAt) return
          if (fs.existsSync(at(path))) fs.renameSync(at(path), at('moved'))
          fs.symlinkSync(at(path.endsWith('task') ? 'outside/task' : 'outside'), at(path))
        }
        await restoreHome(swap).catch(() => {})
        expect([step > swapAt, describeOutside()]).toEqual([true, before])
      }
    }
  )

  it('keeps a new tree private until it is finished, also after an interruption', async () => {
    const accessOf = (path: string): string =>
      `${fs.lstatSync(at(path)).uid} ${(fs.lstatSync(at(path)).mode & 0o7777).toString(8)}`
    const during = new Set<string>()
    const observe = (): void => void during.add(accessOf('home'))
    const interrupt = (): void => {
      if (fs.existsSync(at('home/d'))) throw new Error('interrupted')
    }
    await expect(restoreHome(interrupt)).rejects.toThrow('interrupted')
    await restoreHome(observe)
    expect([...during]).toEqual(['0 1700'])
    expect(['home', 'home/d', 'home/d/task', 'home/d/link'].map(accessOf)).toEqual(Array(4).fill('4242 777'))
    expect(fs.lstatSync(at('home/d/link')).mtimeMs).toBe(0)
  })

  it('follows a link to the target only if no other account can change it', async () => {
    fs.mkdirSync(at('parent'), { mode: 0o755 })
    fs.symlinkSync(at('outside'), at('parent/link'))
    await restoreHome(() => {}, 'parent/link/first')
    fs.chownSync(at('parent'), OTHER.uid, OTHER.gid)
    await expect(restoreHome(() => {}, 'parent/link/deep/second')).rejects.toMatchObject({ code: 'ERR_UNSAFE_PATH' })
    expect(fs.readdirSync(at('outside'))).toEqual(['first', 'task'])
  })

  it('refuses a directory of another account if it cannot write through descriptors', () => {
    fs.mkdirSync(at('home'))
    fs.chownSync(at('home'), OTHER.uid, OTHER.gid)
    using directories = new Directories(false)
    expect(directories.addressOf(at('outside/file'))).toBe(at('outside/file'))
    expect(() => directories.addressOf(at('home/file'))).toThrow('Restore into a new directory')
  })
})
