import { afterAll, afterEach, beforeAll, describe, expect, it } from '@jest/globals'
import { randomBytes } from 'node:crypto'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { FreePorts } from '@ipfs-cluster/runtime/free-ports'
import { readExamples } from '../docs/examples.ts'
import type { Outcome } from '../harness/process.ts'
import type { Program } from '../harness/process.ts'
import { runProgram } from '../harness/process.ts'
import { processesIn } from '../harness/processes.ts'
import {
  begin,
  cidOf,
  directory,
  endRuns,
  env,
  LIMIT,
  peer,
  placesOf,
  root,
  SCRIPT,
  start
} from './quickstart.shared.ts'

describe('npm start --once', () => {
  afterEach(endRuns)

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
    expect((await fetch(`${placesOf(second)[0]?.rest}/allocations`)).status).toBe(401)
    const [, program = '', host = ''] = /^Web console: (\S+) --host (\S+) console$/m.exec(second.stdout) ?? []
    const ctl = (...words: string[]): Promise<Outcome> =>
      runProgram(join(root, program), ['--host', host, ...words], { env })
    expect((await ctl('console', '--print-only')).stderr).toContain(`${placesOf(second)[0]?.rest}/console/#ticket=`)
    const { stdout: pins } = await ctl('pin', 'ls')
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

  it('selects another port when a preferred port is in use', async () => {
    // Whether it is held here or by somebody else is all the same.
    await using others = new FreePorts()
    await others.reserve(9194).catch(() => {})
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
      /^Port 9194 \(REST API of peer1\) is in use by another program; using \d+ instead\.$/m
    )
  })

  it('leaves the default ports to a real peer, which may only be stopped', async () => {
    const args = [...SCRIPT, '--once', '--peers', '1', '--directory', peer, 'LICENSE']
    const outcome = await runProgram(process.execPath, args, { cwd: root, env })
    expect(outcome).toMatchObject({ code: 0, stderr: '' })
    expect(placesOf(outcome).map(({ rest }) => new URL(rest).port)).toEqual([expect.not.stringMatching(/^9094$/)])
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

  it('names a peer that crashed, and keeps the others running until the last one exits', async () => {
    const kill = (name: string): void => processesIn(join(peer, name)).forEach((pid) => process.kill(pid, 'SIGKILL'))
    kill('peer2')
    await run.waitFor(/peer2 exited with SIGKILL: see .*peer2\/daemon\.log\n/)
    const places = placesOf(run)
    expect((await fetch(`${places[0]?.rest}/health`)).status).toBe(204)
    places.forEach((_, index) => kill(`peer${index + 1}`))
    expect(await run.exited).toBe(1)
    expect(run.stderr).toContain('all peers have exited')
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
      const adapted = script.replace('.quickstart', state).replaceAll('/ip4/127.0.0.1/tcp/9194', `${hosts[0]}`)
      return runProgram('sh', ['-ec', adapted], { cwd: root, env })
    }
    const created = await shell(readExamples('docs/how-to/users.md')[1]!.code)
    expect(created).toMatchObject({ code: 0, stderr: '' })
    const add = `dist/bin/ipfs-cluster-ctl --host ${hosts[0]} --token ${created.stdout.trim().split('\n').at(-1)} add`
    expect(await shell(`${add} README.md`)).toMatchObject({ code: 0 })
    writeFileSync(join(state, 'large'), randomBytes(11e6))
    const refused = await shell(`${add} ${state}/large`)
    expect(refused.code).not.toBe(0)
    expect(refused.stdout + refused.stderr).toContain('quota')
  })
})
