import { afterAll, afterEach, beforeAll, describe, expect, it, jest } from '@jest/globals'
import { randomBytes } from 'node:crypto'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { FreePorts } from '@ipfs-cluster/daemon/free-ports'
import { readExamples } from '../docs/examples.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import type { Outcome } from '../harness/process.ts'
import { Program, runProgram } from '../harness/process.ts'
import { allEnded, processesIn } from '../harness/processes.ts'

const SCRIPT = ['--disable-warning=ExperimentalWarning', '--conditions=@ipfs-cluster/source', 'scripts/start.ts']
const root = join(import.meta.dirname, '../..')
// The same cache for all runs, as `npm start` has it.
const env = { HOME: '/nowhere', NODE_COMPILE_CACHE: join(root, 'node_modules/.cache/node') }

const directory = temporaryDirectory()
const peer = join(directory.path, 'peer')

beforeAll(async () => {
  // Builds whatever is stale, which is no part of what the tests below wait for.
  await runProgram(process.execPath, ['--conditions=@ipfs-cluster/source', 'scripts/build.ts'], { cwd: root, env })
})
/** Milliseconds that a run is given to come to a point; it has up to eight processes. */
const LIMIT = 120_000
jest.setTimeout(2 * LIMIT)

const begun: Program[] = []
/** Ends what a failed test has left, which would make the next one fail. */
const endRuns = async (): Promise<void> => {
  await Promise.all(begun.splice(0).map((run) => run.stop('SIGKILL')))
  await allEnded(peer)
}
afterAll(() => {
  directory[Symbol.dispose]()
})

describe('npm start --once', () => {
  afterEach(endRuns)

  it('adds the docs, replicates them to three peers, reads them back and exits', async () => {
    const outcome = await start('--once')
    expect(outcome).toMatchObject({ code: 0, stderr: '' })
    expect(outcome.stdout).toMatch(/^Creating peer1, peer2 and peer3 in /)
    expect(outcome.stdout).toMatch(/Adding docs \(\d+ files, .*\) on peer1 with 2 to 3 replicas/)
    expect(outcome.stdout).toMatch(/Pinned on peer1, peer2 and peer3\n {2}peer1 {2}pinned {2}added here\n/)
    for (const name of ['peer2', 'peer3']) expect(outcome.stdout).toMatch(fetchedBy(name))
    expect(outcome.stdout).toMatch(/Read back through the gateway of peer3: \d+ files, .*, identical to the original/)
    expect(outcome.stdout).toMatch(/Stopped\.\n$/)
  })

  it('reuses its state when the number of peers changes', async () => {
    const more = await start('--once', '--peers', '4')
    expect(more).toMatchObject({ code: 0, stderr: '' })
    expect(more.stdout).toMatch(/^Starting peer1, peer2 and peer3 from an earlier run in .*\nCreating peer4 in /m)
    // The new peer may hold one of the replicas.
    expect(more.stdout).toContain('already stored by an earlier run')
    const [, name = ''] = /(peer\d) +not allocated/.exec(more.stdout) ?? []
    expect(more.stdout).toContain(`Read back through the gateway of ${name}:`)

    const fewer = await start('--once', '--peers', '2', 'LICENSE')
    expect(fewer).toMatchObject({ code: 0, stderr: '' })
    expect(fewer.stdout).toMatch(
      /^Starting peer1 and peer2 .*\nNot started: peer3, peer4 .*--peers 4 starts all peers\)$/m
    )
    expect(fewer.stdout).toContain('with 2 replicas')
  })

  it('adds unusual file names and a single file, and keeps existing pins', async () => {
    const odd = join(directory.path, 'odd – 100% #1?')
    const names = [
      'a b',
      'ü–文',
      '100%',
      'x#y',
      'q?z=1',
      '-dash',
      'new\nline',
      'p%20q',
      'quo"te',
      'back\\slash',
      'sub%/f#'
    ]
    mkdirSync(join(odd, 'sub%'), { recursive: true })
    for (const name of names) writeFileSync(join(odd, name), `content of ${name}`)
    writeFileSync(join(odd, 'empty'), '')
    const first = await start('--once', '--peers', '1', odd)
    expect(first).toMatchObject({ code: 0, stderr: '' })
    expect(first.stdout).toContain(`Read back through the gateway of peer1: ${names.length + 1} files`)

    const second = begin('--peers', '1', join(odd, '100%'))
    await second.waitFor(/until you press Ctrl-C/, LIMIT)
    const pins = await (await fetch(`${placesOf(second)[0]?.rest}/allocations`)).text()
    for (const run of [first, second]) expect(pins).toContain(cidOf(run))
    expect(await second.stop('SIGINT')).toBe(0)
    expect(second.stdout).toMatch(/Stopping \.\.\.\nStopped\.\n$/)
  })

  it.each([
    ['a path that does not exist', ['/no/such/path'], /^\n?\/no\/such\/path does not exist\. Specify a file/],
    ['an option that it does not know', ['--nope'], /Unknown option '--nope'[^]*Usage: npm start/],
    ['no peers', ['--peers', '0'], /--peers must be a number from 1 to 9, not "0"[^]*Usage: npm start/],
    ['half a peer', ['--peers', '2.5'], /--peers must be a number from 1 to 9, not "2.5"/],
    ['a crowd of peers', ['--peers', '50'], /--peers must be a number from 1 to 9, not "50"/],
    ['peers in words', ['--peers', 'x'], /--peers must be a number from 1 to 9, not "x"/],
    ['two paths', ['docs', 'e2e'], /Only one path[^]*Usage: npm start/]
  ])('rejects %s before creating any files', async (_what, args, message) => {
    const outcome = await runProgram(
      process.execPath,
      [...SCRIPT, '--directory', join(directory.path, 'unused'), ...args],
      {
        cwd: root,
        env
      }
    )
    expect(outcome).toMatchObject({ code: 1, stdout: '' })
    expect(outcome.stderr).toMatch(message)
    expect(() => readFileSync(join(directory.path, 'unused', 'peer1', 'service.json'))).toThrow('ENOENT')
  })

  it('refuses an empty directory', async () => {
    const empty = join(directory.path, 'empty')
    mkdirSync(empty)
    expect(await start('--once', empty)).toMatchObject({
      code: 1,
      stdout: '',
      stderr: expect.stringContaining(`${empty} contains no file to add`) as unknown as string
    })
  })

  it('selects another port when a default port is in use', async () => {
    // Whether it is held here or by somebody else is all the same.
    await using others = new FreePorts()
    await others.reserve(9094).catch(() => {})
    const outcome = await runProgram(
      process.execPath,
      [...SCRIPT, '--once', '--peers', '1', '--directory', peer, 'LICENSE'],
      {
        cwd: root,
        env
      }
    )
    expect(outcome).toMatchObject({ code: 0, stderr: '' })
    expect(outcome.stdout).toMatch(
      /^Port 9094 \(REST API of peer1\) is in use by another program; using \d+ instead\.$/m
    )
  })
})

describe('npm start, interrupted', () => {
  const large = join(directory.path, 'large')

  beforeAll(() => {
    writeFileSync(large, Buffer.alloc(150_000_000, 'not quite random '))
  })
  afterEach(endRuns)

  it.each([
    ['while the peers start', '3', /(Starting|Creating) peer/, 'SIGINT'],
    ['while it adds', '2', /[1-9]\d? %/, 'SIGINT'],
    ['while it copies', '2', /CID/, 'SIGINT'],
    ['while it reads back', '1', /Pinned on/, 'SIGTERM']
  ] as const)('%s: exits with status 0 and leaves no processes running', async (_what, peers, moment, signal) => {
    const run = begin('--peers', peers, large)
    await run.waitFor(moment, LIMIT)
    expect(await run.stop(signal)).toBe(0)
    expect(run.stderr).toBe('')
    expect(run.stdout).not.toContain('Read back')
  })

  it('stops the peers when killed and can restart immediately', async () => {
    const run = begin(large)
    await run.waitFor(/[1-9]\d? %/, LIMIT)
    await run.stop('SIGKILL')
    expect(await start('--once', join(root, 'LICENSE'))).toMatchObject({ code: 0, stderr: '' })
  })
})

describe('npm start, while it runs', () => {
  let run: Program

  beforeAll(async () => {
    run = begin('--peers', '2', 'LICENSE')
    await run.waitFor(/until you press Ctrl-C/, LIMIT)
  })
  afterAll(endRuns)

  it('prints working commands, and every peer serves the content', async () => {
    const text = readFileSync(join(root, 'LICENSE'))
    const gateways = placesOf(run).map(({ gateway }) => `${gateway}/ipfs/${cidOf(run)}`)
    expect(gateways).toHaveLength(2)
    for (const url of gateways) expect(text.equals(Buffer.from(await (await fetch(url)).arrayBuffer()))).toBe(true)
    const links = placesOf(run).flatMap(({ rest, gateway }) => [rest, gateway])
    for (const url of links) expect((await fetch(url, { headers: { Accept: 'text/html' } })).status).toBe(200)
    const commands = [...run.stdout.matchAll(/^ {2}(\S*ipfs-cluster-ctl) (.*)$/gm)]
    expect(commands).toHaveLength(4)
    for (const [, program = '', words = ''] of commands) {
      const outcome = await runProgram(join(root, program), words.split(' '), { cwd: root, env })
      expect(outcome).toMatchObject({ code: 0, stderr: '' })
    }
  })

  it('is detected by a second run in the same directory', async () => {
    const second = await start('--once', '--peers', '1')
    expect(second.code).toBe(1)
    expect(second.stderr).toMatch(/peer1 from an earlier run is still running in .*\n {2}kill \d+\n$/)
  })

  it('exits with status 1 and names the peer that crashed', async () => {
    for (const pid of processesIn(join(peer, 'peer2'))) process.kill(pid, 'SIGKILL')
    expect(await run.exited).toBe(1)
    expect(run.stderr).toMatch(/^\npeer2 exited with SIGKILL: see .*peer2\/daemon\.log\n$/)
  })
})

describe('npm start --users', () => {
  afterEach(endRuns)

  it('leads to a user with a quota through the commands of the guide', async () => {
    const state = join(peer, 'users')
    const run = begin('--users', '--peers', '2', '--directory', state, 'LICENSE')
    await run.waitFor(/until you press Ctrl-C/, LIMIT)
    const hosts = placesOf(run).map(({ rest }) => rest)
    expect(await Promise.all(hosts.map(async (host) => (await fetch(`${host}/id`)).status))).toEqual([401, 401])
    const shell = (script: string): Promise<Outcome> => {
      const adapted = script.replace('.quickstart', state).replaceAll('ipfs-cluster-ctl', `$& --host ${hosts[0]}`)
      return runProgram('sh', ['-ec', adapted], { cwd: root, env })
    }
    const created = await shell(readExamples('docs/how-to/team.md')[1]!.code)
    expect(created).toMatchObject({ code: 0, stderr: '' })
    const add = `node_modules/.bin/ipfs-cluster-ctl --token ${created.stdout.trim().split('\n').at(-1)} add`
    expect(await shell(`${add} README.md`)).toMatchObject({ code: 0 })
    writeFileSync(join(state, 'large'), randomBytes(11e6))
    const refused = await shell(`${add} ${state}/large`)
    expect(refused.code).not.toBe(0)
    expect(refused.stdout + refused.stderr).toContain('quota')
  })
})

function begin(...args: string[]): Program {
  const run = new Program(process.execPath, [...SCRIPT, '--free-ports', '--directory', peer, ...args], {
    cwd: root,
    env
  })
  begun.push(run)
  return run
}

function fetchedBy(name: string): RegExp {
  return new RegExp(`^ {2}${name} {2}pinned {2}fetched [1-9]\\S* [kM]B over libp2p$`, 'm')
}

async function start(...args: string[]): Promise<Outcome> {
  return await runProgram(process.execPath, [...SCRIPT, '--free-ports', '--directory', peer, ...args], {
    cwd: root,
    env
  })
}

/** Where the peers are, as told. */
function placesOf({ stdout }: { stdout: string }): { rest: string; gateway: string }[] {
  const rows = stdout.matchAll(/^ {2}peer\d {2}(http\S+) {2}(http\S+)$/gm)
  return [...rows].map(([, rest = '', gateway = '']) => ({ rest, gateway }))
}

function cidOf({ stdout }: { stdout: string }): string {
  return /CID\s+(\S+)/.exec(stdout)?.[1] ?? 'no CID'
}
