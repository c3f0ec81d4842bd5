import { mkdir, mkdtemp, readdir, readFile, rm, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { followTranscripts } from '@ipfs-cluster/testing/follow/transcripts'
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { VERSION } from '@ipfs-cluster/api'
import { differences } from '../../lib/cli-kit/test-suites/replay/differences.ts'
import { fillIn } from '../../lib/cli-kit/test-suites/replay/transcript.ts'
import { runHere } from './run-here.ts'

let root: string
let directory: string

beforeAll(async () => {
  root = await mkdtemp(join(tmpdir(), 'follow-syntax-'))
  directory = join(root, 'followers')
  await mkdir(join(directory, 'emptydir'), { recursive: true })
  // The Go release needs Kubo, so its transcripts apply to a machine that has it.
  await mkdir(join(root, '.ipfs'))
})

afterAll(() => rm(root, { recursive: true }))

/** Adds the scheme to sources, which the Go release omits. */
function withScheme(content: string): string {
  return content.replace('"source": "127.0.0.1', '"source": "http://127.0.0.1')
}

describe('Go compatibility of command lines', () => {
  for (const transcript of followTranscripts('follow-syntax')) {
    it(transcript.name, async () => {
      const placeholders = { $FOLLOW_PATH: directory }
      const argv = transcript.argv.slice(1).map((word) => fillIn(word, placeholders))
      // This release accepts options after the argument.
      const recorded = transcript.name === 'gateway-after-url' ? moved(transcript) : transcript
      const outcome = await runHere(argv, { HOME: root, IPFS_CLUSTER_PATH: directory, ...transcript.env })
      expect(differences(recorded, outcome, placeholders)).toEqual([])
      const { files_after: files = [], content_after: contents = {} } = recorded
      for (const { path, mode } of files.filter(({ path }) => !path.startsWith('leveldb'))) {
        expect(((await stat(join(directory, path))).mode & 0o777).toString(8)).toBe(mode)
      }
      for (const [name, content] of Object.entries(contents)) {
        expect(await readFile(join(directory, argv[0] ?? '', name), 'utf8')).toBe(withScheme(content))
      }
    })
  }

  it('creates no files when it lists a pinset', async () => {
    expect(await readdir(join(directory, 'emptydir'))).toEqual([])
  })
})

it('init does not mention Kubo on a machine without it', async () => {
  const { status, stdout } = await runHere(['plain', 'init', 'http://127.0.0.1:1/'], { HOME: join(root, 'no-kubo') })
  expect([status, stdout]).toEqual([0, expect.stringMatching(/to start a follower peer for this cluster\.\n$/)])
})

function moved<T extends { stdout: string; content_after?: Readonly<Record<string, string>> }>(transcript: T): T {
  const fix = (text: string): string => text.replace('127.0.0.1:8080', 'http://127.0.0.1:9')
  const contents = Object.entries(transcript.content_after ?? {}).map(([name, text]) => [name, fix(text)] as const)
  return { ...transcript, stdout: fix(transcript.stdout), content_after: Object.fromEntries(contents) }
}

describe('Go compatibility of help, versions and usage errors', () => {
  for (const transcript of followTranscripts('help')) {
    it(transcript.name, async () => {
      const outcome = await runHere(transcript.argv.slice(1), { HOME: join(root, 'nobody') })
      // After a usage error, the Go release exits with status 0. For an unknown command, it runs `info`.
      if (transcript.name === 'follow-cluster-unknown-sub') return expect(outcome.status).toBe(3)
      const status = transcript.stdout.startsWith('Incorrect') ? 1 : transcript.exit_code
      expect(differences({ ...transcript, exit_code: status }, outcome, {})).toEqual([])
      const [first] = transcript.stdout.split('\n')
      // The Go release has a colon here, unlike its other programs, whose full stop we use.
      if (first?.startsWith('Incorrect') === true) expect(outcome.stdout).toContain(first.replace(/^[^.:]*[.:] /, ''))
      const [, usage] = /^USAGE:\n(.*\[global options\].*)$/m.exec(transcript.stdout) ?? []
      if (usage !== undefined) expect(outcome.stdout).toContain(`${usage}\n`)
      for (const flag of transcript.stdout.match(/^ {3}--[a-z-]+/gm) ?? [])
        expect(outcome.stdout).toContain(flag.trim())
      for (const [, command = ''] of transcript.stdout.matchAll(/^ {3}(info|init|run|list) /gm)) {
        expect(outcome.stdout).toContain(`   ${command} `)
      }
      expect(Math.max(...outcome.stdout.split('\n').map((line) => line.length))).toBeLessThanOrEqual(80)
    })
  }

  it('prints its version and that of the Go release', async () => {
    const { stdout } = await runHere(['--version'], {})
    expect(stdout).toBe(`ipfs-cluster-follow version ${VERSION}\n`)
  })

  it('accepts the directory with -c, and a name after --', async () => {
    const made = await runHere(['-c', join(root, 'other'), '--', 'here', 'init', 'http://127.0.0.1:9/t.json'], {})
    expect(made).toMatchObject({ status: 0, stdout: expect.stringContaining(`${root}/other/here/service.json`) })
  })

  it.each(['run', 'init', 'leave'])('says that the name comes before %s', async (command) => {
    expect(await runHere([command, 'friends'], { HOME: root })).toMatchObject({
      status: 3,
      stderr: expect.stringContaining(
        `before the command\nhint: did you mean 'ipfs-cluster-follow friends ${command}'?`
      )
    })
  })

  it.each(['a/b', '..', '.', ''])('refuses %j as the name of a cluster', async (name) => {
    expect(await runHere([name, 'list'], { HOME: root })).toMatchObject({
      status: 1,
      stderr: expect.stringContaining('is not a valid cluster name')
    })
  })
})
