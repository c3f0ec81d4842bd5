/**
 * Fails each file-system call of a nightly job, and of its restore, in turn. A run without a fault lists the calls, so
 * a new call cannot miss the table.
 */
import { randomUUID } from 'node:crypto'
import * as fs from 'node:fs'
import { dirname } from 'node:path'
import { beforeEach, describe, expect, it } from '@jest/globals'
import { ServedContent } from '../served-content.ts'
import { interpose, withHook } from './interposer.ts'
import type { Hook } from './interposer.ts'
import { contentOf, readTree, writeTree } from './tree.ts'

export const CODES = ['EIO', 'EACCES', 'ENOENT', 'ENOSPC'] as const

/** One cell of the table: the position of a call in a run, and its error. */
export interface Fault {
  readonly position: number
  readonly code: string
}

type Outcome = Awaited<ReturnType<ServedContent['ctl']>> & {
  /** True if the fault has hit the cache, or has reported a path as missing. Either can cost a copy its manifest. */
  readonly mayLoseManifest: boolean
}
type Tree = Record<string, string>

/** Runs the command under test, with the fault of a cell. */
type Faulty = (words: readonly string[]) => Promise<Outcome>

/** Milliseconds for one table. */
const TIMEOUT = 3_600_000

/** The flags of the README, and `--keep`, without which the second night would prune the first on the same day. */
const JOB =
  '--archive --keep 5 --keep-daily 30 --keep-monthly 12 --keep-yearly 10 --quieter --wait --wait-timeout 1h'.split(' ')

/** The sizes of a file with which a plain upload uses its cache, and with which a download saves a checkpoint. */
const LARGE = { job: 1_100_000, restore: 300_000 }

/** @param select - chooses the cells, given the names of the calls of a run without a fault */
export function sweepFileErrors(select: (calls: readonly string[]) => readonly Fault[]): void {
  const served = new ServedContent()
  const { at, ctl, outputOf } = served
  interpose()

  /** Runs a scenario for each cell, and reports all cells that break a rule. */
  async function sweep(scenario: (faulty: Faulty) => Promise<void>): Promise<void> {
    let calls: string[] = []
    let stderr = ''
    function failing(fault?: Fault): Faulty {
      calls = []
      return async (words) => {
        let mayLoseManifest = false
        const hook: Hook = ({ name, args: [path] }) => {
          if (calls.push(name) - 1 !== fault?.position) return undefined
          // A record that this account may not read belongs to another one, and so counts as missing.
          const isForeign = fault.code === 'EACCES' && String(path).endsWith('seen-versions.json')
          const isMissing = fault.code === 'ENOENT' || isForeign
          mayLoseManifest = name === 'sqlite' || isMissing || String(path).startsWith(at('.cache'))
          // A removal that reports ENOENT has reached its goal, so the file is really removed.
          if (name === 'rm' && fault.code === 'ENOENT') fs.rmSync(String(path), { force: true })
          return fault.code
        }
        const outcome = await withHook(hook, () => ctl(words))
        stderr = outcome.stderr
        expect(stderr).not.toMatch(/^\s+at |\/proc\/self/m)
        if (outcome.status !== 0) expect(stderr).toMatch(/^error ?\w*: \S/m)
        return { ...outcome, mayLoseManifest }
      }
    }
    // The first run also loads modules.
    await scenario(failing())
    await scenario(failing())
    // The result of a statement does not depend on the error.
    const faults = select(calls).filter(({ position, code }) => calls[position] !== 'sqlite' || code === CODES[0])
    expect(faults.length).toBeGreaterThan(0)
    const broken: string[] = []
    for (const fault of faults) {
      stderr = ''
      await scenario(failing(fault)).catch((error: Error) => {
        const call = `${calls[fault.position]} (call ${fault.position})`
        broken.push(`${fault.code} in ${call}: ${error.message}\n${stderr}`)
      })
    }
    expect(broken).toEqual([])
  }

  const remove = (...paths: string[]): void =>
    paths.forEach((path) => fs.rmSync(at(path), { recursive: true, force: true }))

  /** Removes the cache and the records of the user, but not the key. */
  function forget(): void {
    const records = fs.readdirSync(at('.config/ipfs-cluster-ctl')).filter((name) => name !== 'key.txt')
    remove('.cache', ...records.map((name) => `.config/ipfs-cluster-ctl/${name}`))
  }

  /** Describes the content and the attributes of a tree. Its files have times in whole seconds. */
  function exactly(root: string): Tree {
    return readTree(at(root), (path, stats) => {
      const time = stats.isFile() ? stats.mtimeNs : ''
      return `${contentOf(path, stats)} ${stats.mode.toString(8)} ${time}`
    })
  }

  function write(root: string, files: Readonly<Record<string, string | Uint8Array>>, seconds: number): void {
    writeTree(at(root), files)
    for (const path of Object.keys(files)) fs.utimesSync(at(`${root}/${path}`), seconds, seconds)
  }

  function firstNight(): void {
    remove('photos/d/added')
    write('photos', { 'd/changed': 'first' }, 1000)
  }

  function secondNight(): void {
    write('photos', { 'd/changed': 'other', 'd/added': 'added' }, 2000)
  }

  describe.each([
    ['plain', []],
    ['encrypted', ['--encrypt']]
  ])('%s', (_, encrypt) => {
    let alias = ''
    const job = (): string[] => ['add', ...JOB, ...encrypt, '--alias', alias, at('photos')]
    const get = (path = `@${alias}`, output = 'out'): string[] => [
      'get',
      '--archive',
      ...encrypt,
      '-o',
      at(output),
      path
    ]

    beforeEach(async () => {
      alias = `a${randomUUID()}`
      await outputOf(['key', 'add'])
      write('photos', { large: Buffer.alloc(LARGE.restore, 'large'), same: 'same' }, 1000)
      fs.chmodSync(at('photos/same'), 0o640)
      fs.symlinkSync('same', at('photos/link'))
      firstNight()
    })

    /** Restores a version with a home directory of its own, so that the records of the job stay as they are. */
    async function restored(path?: string): Promise<{ status: number | null; tree: Tree }> {
      remove('check', 'elsewhere')
      const env = { HOME: at('elsewhere'), CLUSTER_KEY_FILE: at('.config/ipfs-cluster-ctl/key.txt') }
      const { status } = await ctl(get(path, 'check'), env)
      return { status, tree: exactly('check') }
    }

    /** Runs one night of the job, and its repetition. */
    async function night(faulty: Faulty): Promise<void> {
      const source = exactly('photos')
      const { status, stderr } = await faulty(job())
      if (status === 0 || status === 5) {
        const { tree } = await restored()
        // A file is stored exactly or not at all, and a warning names each missing path or one of its parents.
        expect(source).toMatchObject(tree)
        const isNamed = (path: string): boolean =>
          stderr.includes(`photos/${path}`) || (path.includes('/') && isNamed(dirname(path)))
        expect(Object.keys(source).filter((path) => !(path in tree) && !isNamed(path))).toEqual([])
        expect(Object.keys(tree)).not.toEqual([])
      }
      expect(exactly('photos')).toEqual(source)
      await outputOf(job())
      expect(await restored()).toEqual({ status: 0, tree: source })
    }

    /** @param expected - the tree after a restore without a fault */
    async function restore(faulty: Faulty, expected: Tree): Promise<Outcome> {
      const before = readTree(at('out'))
      const source = readTree(at('photos'))
      const outcome = await faulty(get())
      const { status, stderr } = outcome
      const after = readTree(at('out'))
      // Each entry is as it was, or complete.
      const paths = Object.keys({ ...before, ...after }).filter((path) => !path.endsWith('.part'))
      const isRight = (path: string): boolean =>
        after[path] === before[path] || (path in after && after[path] === source[path])
      expect(paths.filter((path) => !isRight(path))).toEqual([])
      expect(stderr).not.toContain('removed from the alias')
      if (status === 0) expect(exactly('out')).toEqual(expected)
      return outcome
    }

    async function repeatRestore(expected: Tree): Promise<void> {
      await outputOf(get())
      expect(exactly('out')).toEqual(expected)
    }

    it(
      'keeps the rules in the first night of the job',
      async () => {
        write('photos', { large: Buffer.alloc(LARGE.job, 'large') }, 1000)
        await sweep(async (faulty) => {
          alias = `a${randomUUID()}`
          forget()
          await night(faulty)
        })
      },
      TIMEOUT
    )

    it(
      'keeps the rules in the second night of the job',
      async () => {
        write('photos', { large: Buffer.alloc(LARGE.job, 'large') }, 1000)
        await sweep(async (faulty) => {
          alias = `a${randomUUID()}`
          forget()
          firstNight()
          const first = exactly('photos')
          await outputOf(job())
          secondNight()
          await night(faulty)
          expect(await restored(`@${alias}@1`)).toEqual({ status: 0, tree: first })
        })
      },
      TIMEOUT
    )

    it(
      'keeps the rules in a restore to a new directory',
      async () => {
        await outputOf(job())
        await sweep(async (faulty) => {
          forget()
          remove('out')
          await restore(faulty, exactly('photos'))
          await repeatRestore(exactly('photos'))
        })
      },
      TIMEOUT
    )

    it(
      'keeps the rules in a restore that updates a working copy',
      async () => {
        await outputOf(job())
        secondNight()
        await outputOf(job())
        await sweep(async (faulty) => {
          forget()
          remove('out')
          await outputOf(get(`@${alias}@1`))
          write('out', { same: 'local change', mine: 'mine' }, 3000)
          const { same = '', mine = '' } = exactly('out')
          const { stderr, mayLoseManifest } = await restore(faulty, { ...exactly('photos'), same, mine })
          expect(readTree(at('out')).same).toBe('local change')
          // Without a manifest, an outdated file is a conflict, and the user follows the advice to move it away.
          if (mayLoseManifest && stderr.includes('d/changed: a different file exists. Rename it'))
            remove('out/d/changed')
          // Once the version is recorded, another download reports any local change as a conflict.
          write('out', { same: 'same' }, 1000)
          await repeatRestore({ ...exactly('photos'), mine })
        })
      },
      TIMEOUT
    )

    it(
      'keeps the rules in a restore over other files',
      async () => {
        await outputOf(job())
        await sweep(async (faulty) => {
          forget()
          remove('out')
          write('out', { same: 'same', 'd/changed': 'local', mine: 'mine' }, 3000)
          const before = readTree(at('out'))
          const { mine = '' } = exactly('out')
          expect((await faulty(get())).status).not.toBe(0)
          expect(readTree(at('out'))).toMatchObject(before)
          remove('out/d/changed')
          await repeatRestore({ ...exactly('photos'), mine })
        })
      },
      TIMEOUT
    )
  })
}
