/** Each snapshot restores exactly, whatever has happened to its job. */
import { randomBytes } from 'node:crypto'
import * as fs from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { needs } from '../../scripts/jest/needs.ts'
import { shell } from '../cli/encryption.shared.ts'
import { TestCluster } from '../harness/cluster.ts'
import { discardUnpinned } from '../harness/garbage.ts'
import { Link } from '../harness/link.ts'
import type { Peer } from '../harness/peer.ts'
import { until } from '../harness/until.ts'
import { MIB } from './incremental.shared.ts'

/** Of the link, in bytes per second. A client that is faster than its peer also loses the buffers of the sockets. */
const RATE = 20 * MIB

/** Bytes as Latin-1. The constants make edits meet. */
const name = fc.oneof(
  { weight: 3, arbitrary: fc.constantFrom('a', '\xe9', '\xe8') },
  fc
    .string({ unit: fc.integer({ min: 1, max: 255 }).map((byte) => String.fromCharCode(byte)), minLength: 1 })
    .filter((text) => !text.includes('/') && !['.', '..'].includes(text))
)
const path = fc.array(name, { minLength: 1, maxLength: 3 })

const edit = fc.record({
  kind: fc.constantFrom('write', 'write', 'rewrite', 'mkdir', 'link', 'remove', 'move', 'chmod', 'chown', 'touch'),
  path,
  other: path,
  number: fc.nat(0o777)
})

const night = fc.record({
  edits: fc.array(edit, { minLength: 1, maxLength: 12, size: 'max' }),
  fault: fc.constantFrom('none', 'none', 'kill', 'lost cache', 'truncated cache')
})

/** Applies an edit below a directory. One that needs an existing entry takes one by its number. */
function apply(
  tree: string,
  { kind, path: steps, other, number }: typeof edit extends fc.Arbitrary<infer T> ? T : never
): void {
  const at = (names: readonly string[]): Buffer => Buffer.from([tree, ...names].join('/'), 'latin1')
  const below = (names: string[]): string[][] =>
    fs.lstatSync(at(names)).isDirectory()
      ? [names, ...fs.readdirSync(at(names), 'latin1').flatMap((each) => below([...names, each]))]
      : [names]
  const vacate = (names: readonly string[]): Buffer => {
    for (let i = 1; i < names.length; i++) {
      if (fs.lstatSync(at(names.slice(0, i)), { throwIfNoEntry: false })?.isDirectory() === true) continue
      fs.mkdirSync(vacate(names.slice(0, i)))
    }
    fs.rmSync(at(names), { recursive: true, force: true })
    return at(names)
  }
  const all = below([]).slice(1)
  const existing = all.length === 0 ? undefined : at(all[number % all.length]!)
  if (kind === 'mkdir') return fs.mkdirSync(vacate(steps))
  if (kind === 'link') return fs.symlinkSync(Buffer.from(other.join('/'), 'latin1'), vacate(steps))
  if (kind === 'write' || existing === undefined)
    return fs.writeFileSync(vacate(steps), randomBytes((number % 8) ** 6 * 3))
  const stats = fs.lstatSync(existing)
  if (kind === 'remove') fs.rmSync(existing, { recursive: true })
  else if (kind === 'chown') fs.lchownSync(existing, number, number + 1)
  else if (kind === 'touch') fs.lutimesSync(existing, number * 1e6, number * 1e6)
  else if (kind === 'chmod' && !stats.isSymbolicLink()) fs.chmodSync(existing, number % 5 === 0 ? 0 : number)
  else if (kind === 'move') {
    fs.renameSync(existing, `${tree}.moved`)
    fs.renameSync(`${tree}.moved`, vacate(other))
  } else if (stats.isFile()) {
    fs.writeFileSync(existing, randomBytes(stats.size))
    fs.utimesSync(existing, stats.atime, stats.mtime)
  }
}

needs('root', 'bash', 'rsync').describe('a snapshot', () => {
  const cluster = new TestCluster()
  let peer: Peer
  let link: Link
  let trees = 0

  const run = (script: string): Promise<string> => shell(peer, script, { CTL: `ipfs-cluster-ctl --host ${link.host}` })

  /** Kills a command once some bytes have passed and a condition holds, unless it ends before. */
  async function interrupt(
    command: string,
    direction: 'up' | 'down',
    bytes: number,
    isDue = () => true
  ): Promise<void> {
    link.after(direction, bytes, () => until(async () => isDue()).then(() => run('kill -9 $(cat pid) || true')))
    await run(`echo $$ > pid; exec ${command}`).catch((error: Error) => expect(error.message).toContain('SIGKILL'))
    link.after(direction, Infinity, () => {})
    link.cut()
  }

  beforeAll(async () => {
    peer = await cluster.add(undefined, { ipfsPort: undefined })
    link = await Link.open(peer.restPort, RATE)
    await run('$CTL key add')
  })

  afterAll(async () => {
    link[Symbol.dispose]()
    await cluster[Symbol.asyncDispose]()
  })

  it.each(['', '--encrypt'])(
    'repeats at most 5%% of a job or restore that is killed at 70%%, with "%s"',
    async (flag) => {
      const tree = `tree${trees++}`
      const size = 100 * MIB
      const files = 200
      for (let i = 0; i < files; i++) {
        fs.mkdirSync(join(peer.directory, tree, String(i % 7)), { recursive: true })
        fs.writeFileSync(join(peer.directory, tree, String(i % 7), String(i)), randomBytes(size / files))
      }
      const commands = {
        up: `$CTL add --archive ${flag} --alias ${tree} --wait -Q ${tree}`,
        down: `$CTL get -o ${tree}.copy @${tree}`
      }
      // An encrypted restore also repeats the 24 MiB that it has requested ahead, whatever its size is.
      const ahead = { up: 0, down: flag === '' ? 0 : (24 * MIB) / size }
      // The client may still have to read the buffers of the sockets.
      const hasSaved = (): boolean =>
        fs.globSync(`${peer.directory}/${tree}.copy/*/*`).length >= (0.68 - ahead.down) * files
      for (const direction of ['up', 'down'] as const) {
        const isDue = direction === 'down' ? hasSaved : undefined
        const killed = await link.count(() => interrupt(commands[direction], direction, 0.7 * size, isDue))
        const resumed = await link.count(() => run(commands[direction]))
        expect(killed[direction] / size).toBeCloseTo(0.7, 1)
        expect((killed[direction] + resumed[direction]) / size).toBeLessThan(1.05 + ahead[direction])
      }
      await run(`diff -r ${tree} ${tree}.copy`)
    }
  )

  it.each(['', '--encrypt'])(
    'keeps the mode 0, and takes no link for a directory of another name, with "%s"',
    async (flag) => {
      const script = `
      mkdir -p tree${trees}/{victim,source/$'caf\\xe9'}; cd tree${trees++}; touch -d @0 victim
      ln -s $PWD/victim source/$'caf\\xef\\xbf\\xbd'; echo secret > source/$'caf\\xe9'/f; cp source/$'caf\\xe9'/f source/shadow
      chmod 0 source/shadow; export CLUSTER_KEY_FILE=../key.txt
      CID=$($CTL add --archive -Q ${flag} source); $CTL get -o copy $CID; $CTL get $CID/shadow
      diff -r --no-dereference source copy; stat -c %Y victim; stat -c %a copy/shadow shadow`
      expect(await run(script)).toBe('0\n0\n0')
    }
  )

  // UnixFS has no field for the owner.
  it.each([
    ['', '-rlpt'],
    ['--encrypt', '-a --numeric-ids']
  ])(
    'of a random tree restores exactly after edits, kills and cache losses, with "%s"',
    async (flag, compared) => {
      const property = fc.property(fc.array(night, { minLength: 4, maxLength: 4 }), async (nights) => {
        const tree = `tree${trees++}`
        const job = `$CTL add --archive ${flag} --alias ${tree} --keep 10 --allow-shrink --wait -Q ${tree}`
        // A small tree would not use the cache.
        await run(`mkdir -p ${tree}/edited; head -c 1M /dev/urandom > ${tree}/large`)
        const versions: string[] = []
        for (const { edits, fault } of nights) {
          for (const each of edits) apply(join(peer.directory, tree, 'edited'), each)
          await run(`cp -a ${tree} ${tree}.${versions.length}`)
          if (fault === 'kill') await interrupt(job, 'up', 20_000)
          if (fault === 'lost cache') await run('rm -rf .cache')
          if (fault === 'truncated cache') await run('find . -path "./.cache/*.db" -exec truncate -s 6000 {} +')
          versions.push(await run(job))
        }
        await discardUnpinned([peer])
        for (const [i, cid] of versions.entries()) {
          const source = `${tree}.${i}`
          const copy = `${tree}.${i}.copy`
          const compare = `rsync -nic ${compared} --omit-link-times --delete ${source}/ ${copy}/`
          expect(await run(`$CTL get --archive -o ${copy} ${cid}; ${compare}`)).toBe('')
        }
      })
      await fc.assert(property, { numRuns: 6, endOnFailure: true })
    },
    300_000
  )
})
