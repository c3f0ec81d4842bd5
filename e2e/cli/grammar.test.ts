/** The grammar that all commands share, except those of the Go release. */
import { globSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { cannedPeer } from '@ipfs-cluster/testing/ctl/canned-peer'
import { ServedPeer } from '@ipfs-cluster/testing/http/access/served-peer'
import { PEER } from '@ipfs-cluster/testing/http/fake-cluster'
import { afterAll, describe, expect, it } from '@jest/globals'
import { isGroup, runProgram } from '@ipfs-cluster/cli-kit'
import type { FlagMap, Program } from '@ipfs-cluster/cli-kit'
import { program as ctl } from 'ipfs-cluster-ctl'
import { followProgram, runFollow } from 'ipfs-cluster-follow'
import { program as service } from 'ipfs-cluster-service'
import { flagNames } from '../../packages/lib/cli-kit/src/parse.ts'
import { findNode, walk } from '../../packages/lib/cli-kit/src/program.ts'
import { inProcess } from '../../packages/lib/cli-kit/test-suites/replay/in-process.ts'
import type { RunHere, Terminal } from '../../packages/lib/cli-kit/test-suites/replay/in-process.ts'
import { temporaryDirectory } from '../harness/directory.ts'

const ROOT = join(import.meta.dirname, '../..')

const words = (text: string): string[] => text.trim().split(/\s+/)

/** The last word of our commands in a group. Add one only if none of the first five has its meaning. */
const VERBS = words(`add ls show set rm
  accept-loss compact convert cordon diff drain empty export force-new-cluster import init invite leave measure mv new-epoch
  prune publish put release repair restore rollback serve share tail test trust upgrade use validate
  checks defaults level maintenance ready untracked workers`)

/** Synonyms of `--dry-run`, `--cancel`, `--force`, `--metadata` and `--enc`. */
const FORBIDDEN_FLAGS = words('plan preview apply simulate stop end abort undo unset yes confirm meta json')

/** Flags that several commands have. Add one only if it means the same in all of them. */
const SHARED_FLAGS =
  words(`after all allocations allow-policies allow-unauthenticated allow-untrusted archive ca-file cancel changes-per-hour
  cid count default dry-run embedded-ipfs enc encrypt expire-in file forbid force gateway if keep max-bytes max-in-progress max-pins
  metadata mode name peer peers policy print-only quiet redundancy replication replication-max replication-min require revoke
  role secrets since spread status stop-with-stdin storage tag to unpin user wait wait-timeout watch
  by consensus limit search local filter no-status wait-limit keep-daily keep-monthly keep-weekly keep-yearly`)

/** The letters of flags. In the Go release, some have a second meaning. */
const LETTERS: Record<string, Record<string, string>> = {
  'ipfs-cluster-ctl': { f: 'file', n: 'name', o: 'output', q: 'quiet', r: 'replication', u: 'user', w: 'wait' },
  'ipfs-cluster-service': { f: 'force' }
}
const GO_LETTERS = /^(add -[rwQHs]|init -s|daemon -[ujx]|state (export|crdt dot) -f)$/

const GO_COMMANDS: Record<string, RegExp> = {
  'ipfs-cluster-ctl':
    /^(id|peers (ls|rm)|add|pin (add|rm|update|ls)|status|recover|version|health (graph|metrics|alerts|bandwidth)|ipfs gc|commands)$/,
  'ipfs-cluster-service': /^(init|daemon|version|state (export|import|cleanup|crdt (info|dot|mark-\w+)))$/,
  'ipfs-cluster-follow': /^name (info|init|run|list)$/
}

const follow = followProgram('name')
const programs = [ctl, service, follow] as unknown as Program[]

const commands = await Promise.all(
  programs.flatMap((program) =>
    [...walk(program.commands)].flatMap(([id, node]) =>
      isGroup(node) ? [] : node.load().then(({ flags, args, hidden }) => ({ program, id, node, flags, args, hidden }))
    )
  )
)
const ours = commands.filter(({ program, id }) => !GO_COMMANDS[program.bin]?.test(id))

/** Runs a program without a home directory, so that a command that did run would fail in another way. */
function run(program: Program, line: string, terminal?: Terminal): ReturnType<RunHere> {
  const start = program.bin === follow.bin ? runFollow : runProgram.bind(undefined, withoutHooks(program))
  return inProcess(start)(words(line), { HOME: '/dev/null/nonexistent' }, terminal)
}

/** Some groups need a peer directory before their commands read their flags. */
function withoutHooks<T extends Pick<Program, 'commands'>>(parent: T): T {
  const commands = parent.commands.map((node) => (isGroup(node) ? { ...withoutHooks(node), before: undefined } : node))
  return { ...parent, commands }
}

const CID = 'QmVGesKuD2wD5rZoYqnsT8d2UYefxgZ47ubWtT8gwgs1Gm'

const home = temporaryDirectory()
afterAll(() => home[Symbol.dispose]())
const FILE = join(home.path, 'file')
writeFileSync(FILE, 'content')

/** Nothing listens there, as that needs privileges. */
const CLOSED_PORT = '/ip4/127.0.0.1/tcp/1'

/** The errors of a complete command line without a peer, a home directory and real inputs. */
const AFTER_PARSING =
  /nothing is listening|connection refused|nonexistent|is not a backup|type of key|no key file|there is no context|never overwritten|^$/

/** Valid values for placeholders and names of arguments. The first match counts. */
const SAMPLES: readonly (readonly [RegExp, string])[] = [
  [/webhook/, 'some'],
  [/version|^N$/i, '1'],
  [/cid|pin|^path$/i, CID],
  [/peer|\bid\b|_ID|others|ignored/i, PEER],
  [/file|directory/i, FILE],
  [/url/i, 'http://127.0.0.1:1'],
  [/size/i, '1GB'],
  [/action/, 'drain'],
  [/state/, 'unavailable']
]

function sampleFor(placeholder: string): string {
  return SAMPLES.find(([pattern]) => pattern.test(placeholder))?.[1] ?? 'some'
}

/** Swaps the first two letters. */
const mistyped = (word: string): string => word.replace(/^(.)(.)/, '$2$1')

describe('the names', () => {
  it('of commands are known verbs', () => {
    expect(ours.filter(({ id, node }) => id.includes(' ') && !VERBS.includes(node.name)).map(({ id }) => id)).toEqual(
      []
    )
  })

  it.each(commands)('of the flags of $id follow the grammar', ({ program, id, flags }) => {
    const names = Object.entries(flags).flatMap(([key, flag]) => flagNames(key, flag))
    expect(names.filter((name) => FORBIDDEN_FLAGS.includes(name))).toEqual([])
    expect('wait-timeout' in flags).toBe('wait' in flags)
    // Work that has a progress has an end to wait for, and can be canceled.
    if ('status' in flags) expect(names).toEqual(expect.arrayContaining(['wait', 'cancel']))
    if (id.endsWith(' restore')) expect(names).toContain('dry-run')
    expect(new Set(['replication', 'rmin', 'rmax'].map((name) => names.includes(name))).size).toBe(1)
    for (const [name, { char }] of Object.entries(flags)) {
      if (char !== undefined && !GO_LETTERS.test(`${id} -${char}`)) expect(LETTERS[program.bin]?.[char]).toBe(name)
    }
  })

  it('of flags have one meaning', () => {
    const uses = Map.groupBy(
      commands.flatMap(({ flags }) => Object.entries(flags)),
      ([name]) => name
    )
    const shared = [...uses].filter(([, each]) => each.length > 1)
    expect(shared.map(([name]) => name).toSorted()).toEqual(SHARED_FLAGS.toSorted())
    expect(shared.filter(([, each]) => new Set(each.map(([, { type }]) => type)).size > 1)).toEqual([])
  })

  const grouped = commands.filter(({ flags }) => Object.values(flags).some(({ helpGroup }) => helpGroup !== undefined))

  it.each(grouped)('of the flags of $id are each in one section of the help', async ({ program, id, flags }) => {
    const visible = Object.entries(flags).filter(([, { hidden }]) => hidden !== true)
    expect(visible.filter(([, { helpGroup }]) => helpGroup === undefined).map(([name]) => name)).toEqual([])
    const { stdout } = await run(program, `${id} --help`)
    const listed = Array.from(stdout.matchAll(/^ {3}--([a-z-]+)(?: value)?(?:,| {2}|$)/gm), ([, name]) => name)
    expect(listed.toSorted()).toEqual([...visible.map(([name]) => name), 'help'].toSorted())
  })

  it('of the top-level commands are each in one section of the help', () => {
    const hidden = commands.filter((command) => command.hidden).map(({ id }) => id)
    const visible = ctl.commands.map(({ name }) => name).filter((name) => !hidden.includes(name))
    expect(
      Object.values(ctl.sections ?? {})
        .flat()
        .toSorted()
    ).toEqual(visible.toSorted())
  })
})

describe.each(commands.filter(({ hidden }) => !hidden))('$program.bin $id', ({ program, id, node, flags }) => {
  it('is suggested for a typing error', async () => {
    const { status, stderr } = await run(program, id.replace(/\S+$/, mistyped))
    expect(status).not.toBe(0)
    expect(stderr).toMatch(new RegExp(`^hint: did you mean .*'${id}'`, 'm'))
  })

  it('accepts a global flag after its name', async () => {
    const name = program.bin === ctl.bin ? 'host' : 'config'
    const before: Program['before'] = async ({ globals }) => Number(globals[name])
    const start = inProcess((argv, io) => runProgram({ ...program, before }, argv, io))
    expect(await start([...words(id), `--${name}`, '42'])).toMatchObject({ status: 42 })
  })

  it('suggests a mistyped flag, and fits its help in 80 columns', async () => {
    const flag = Object.keys(flags).find((name) => name[0] !== name[1] && flags[name]?.hidden !== true) ?? 'help'
    const { status, stdout, stderr } = await run(program, `${id} --${mistyped(flag)}`)
    expect(status).toBe(1)
    expect(stderr).toMatch(new RegExp(`^error : .*\nhint: did you mean .*'--${flag}'.*\n$`))
    expect(stdout).toMatch(node.isAddition === true ? /^$/ : /^Incorrect Usage.*\n$/)
    expect((await run(program, `${id} --help`)).stdout).not.toMatch(/.{81}/)
  })

  it('prints a usage error once on a terminal', async () => {
    const outcome = await run(program, `${id} --unheard-of`, { isTTY: true })
    expect(outcome).toEqual({ status: 1, stdout: '', stderr: expect.stringMatching(/^error : .*\nhint: .*\n$/) })
  })
})

it.each(['info', 'list', 'run'])('prints once on a terminal that a follower is not initialized: %s', async (name) => {
  const start = inProcess(runFollow)
  const { stdout, stderr } = await start(['name', name], { HOME: home.path }, { isTTY: true })
  expect(stdout + stderr).toMatch(/^error : the follower is not initialized.*\nhint: .*\n$/m)
  expect((stdout + stderr).match(/initialized/g)).toHaveLength(1)
  expect((await start(['name', name], { HOME: home.path })).stdout).toContain('has not been initialized')
})

it.each([
  ['policy get x', "did you mean 'policy show'?"],
  ['context get x', "did you mean 'context ls'?"],
  ['context unset x', "did you mean 'context rm'?"],
  ['token create', "did you mean 'token add'?"],
  ['token revoke x', "did you mean 'token rm'?"],
  ['pin remove x', "did you mean 'pin rm'?"],
  ['trash restor x', "did you mean 'trash restore'?"],
  ['backup import x', "did you mean 'backup restore'?"],
  ['peers uncordon x', "did you mean 'peers cordon --cancel'?"],
  ['key untrust x', "the commands of 'key' are"],
  ['pin export', "the commands of 'pin' are"]
])('suggests a command with the same effect as "%s", or none', async (line, hint) => {
  expect((await run(programs[0]!, line)).stderr).toContain(`\nhint: ${hint}`)
})

it.each([
  ['restore', 'get --archive --encrypt'],
  ['restore photos', 'get --archive --encrypt'],
  ['help restore', 'get --archive --encrypt'],
  ['snapshot', 'add --archive --encrypt'],
  ['snapshot photos --wait', 'add --archive --encrypt'],
  ['snapshots', 'alias ls'],
  ['backup photos', 'add --archive --encrypt']
])('points from "%s" to "%s"', async (line, command) => {
  const { status, stderr } = await run(programs[0]!, line)
  expect([status, stderr.split('\n')[1]]).toEqual([3, expect.stringContaining(`"ipfs-cluster-ctl ${command}`)])
})

it('explains in the help of backup that it saves no files', async () => {
  const { status, stdout } = await run(programs[0]!, 'backup')
  expect([status, stdout.replaceAll(/\s+/g, ' ')]).toEqual([0, expect.stringMatching(/no files.* add --archive/)])
})

describe('our commands', () => {
  const served = new ServedPeer()
  const ask = (password: string, line: string): ReturnType<typeof run> =>
    run(programs[0]!, `--host ${served.restAddress} --force-http --basic-auth root:${password} ${line}`)
  const listings = [
    ...ours.filter(({ id }) => id.endsWith(' ls') && id !== 'context ls').map(({ id }) => id),
    ...['settings', 'peers maintenance', 'health checks --all', 'health workers']
  ]

  it.each(ours)('use or reject every argument of $id', async ({ program, id, node }) => {
    const { args, strict, usage = '' } = await node.load()
    expect({ isAddition: node.isAddition, strict }).toEqual({ isAddition: true, strict: !usage.includes('...') })
    if (!strict) return
    const { status, stderr } = await run(program, `${id} ${Object.keys(args).join(' ')} surplus`)
    expect([status, stderr.split('\n')[0]]).toEqual([1, 'error : unexpected argument "surplus"'])
  })

  it.each(ours)('print the errors of $id in one format', async ({ program, id, node }) => {
    const { args } = await node.load()
    const { stderr } = await run(
      program,
      `${id} ${Object.keys(args).join(' ')} ${program.bin === ctl.bin ? '--host /bad' : '--config /dev/null/bad'}`
    )
    expect(stderr).toMatch(/^(error : .*\n(hint: .*\n)*)?$/)
  })

  it.each(listings)('print a stream of objects for %s, and one line for an error of the peer', async (line) => {
    const { stdout, stderr } = await ask('secret', `--enc json ${line}`)
    expect({ stdout, stderr }).toEqual({ stdout: expect.stringMatching(/^(\{\n(?! {4}"code")|$)/), stderr: '' })
    expect(await ask('wrong', line)).toMatchObject({ stdout: '', stderr: expect.stringMatching(/^error : .*\nhint: /) })
  })
})

describe('a refused command', () => {
  const served = new ServedPeer()

  /** Arguments that take a command as far as its first request, if its declared ones do not. */
  const ARGUMENTS: Record<string, string> = {
    add: FILE,
    'alias mv': 'some/old new',
    'alias put': `some/file ${FILE}`,
    'alias set': `some ${CID}`,
    'backup export': '-',
    'peers set': `--trust ${PEER}`,
    'pin import': `--from cluster=http://127.0.0.1:1`,
    'pin set': `--name some ${CID}`,
    'pin update': `${CID} ${CID}`,
    'state accept-loss': '--force',
    'trash empty': `--force ${CID}`,
    'user set': '--role user some'
  }
  /** Commands that need no credentials, or an input that only a working cluster creates. */
  const UNREFUSED = /^(key \w+|context \w+|completion|commands|peer-names|login|logout|health ready|backup restore)$/

  const refuse = (line: string, host = served.restAddress, terminal?: Terminal): ReturnType<typeof run> =>
    inProcess(runProgram.bind(undefined, programs[0]!))(
      words(`--host ${host} --force-http ${line}`),
      { HOME: home.path },
      terminal
    )

  describe.each(commands.filter(({ program, id }) => program.bin === ctl.bin && !UNREFUSED.test(id)))(
    '$id',
    ({ id, node, args }) => {
      const line = `${id} ${ARGUMENTS[id] ?? Object.keys(args).map(sampleFor).join(' ')}`

      it('gives its reason on standard error', async () => {
        const { status, stdout, stderr } = await refuse(line)
        expect(stderr).toMatch(/^error : .*\nhint: Pass the API credentials/m)
        expect(status).not.toBe(0)
        expect(stdout).toMatch(node.isAddition === true ? /^$/ : /^An error occurred:\n/)
      })

      it('gives its reason once on a terminal', async () => {
        const { stdout, stderr } = await refuse(line, undefined, { isTTY: true })
        expect(stdout).toBe('')
        expect(stderr.match(/error : .*\nhint: Pass the API credentials/g)).toHaveLength(1)
      })

      it('gives a reason even if the server does not', async () => {
        await using proxy = await cannedPeer(() => (_, response) => response.writeHead(502).end())
        const { status, stderr } = await refuse(line, proxy.host)
        expect(status).not.toBe(0)
        expect(stderr).toMatch(/^error : .*\b502\b/m)
      })
    }
  )

  it.each([`pin add --policy some ${CID}`, `pin rm --force ${CID}`, `status --why ${CID}`, `add --alias some ${FILE}`])(
    'leaves standard output empty with a flag of ours: %s',
    async (line) => {
      expect(await refuse(line)).toMatchObject({ status: 2, stdout: '', stderr: expect.stringMatching(/^error : /) })
    }
  )
})

describe('the sources', () => {
  const files = globSync(
    ['packages/{,lib/}*/src/**/*.{ts,tsx}', 'scripts/**/*.ts', 'deploy/**/*.{sh,ts,service,yaml,yml}'],
    {
      cwd: ROOT,
      exclude: ['**/node_modules']
    }
  )
  const matches = (pattern: RegExp, within = /./): { file: string; match: RegExpExecArray }[] =>
    files
      .filter((file) => within.test(file))
      .flatMap((file) =>
        [...readFileSync(join(ROOT, file), 'utf8').matchAll(pattern)].map((match) => ({ file, match }))
      )

  it('begin each error with "error : ", except those of the Go release', () => {
    const found = matches(
      /ExitError\(\s*['"`](?!error : |['`$])([^:.'"`$]*)/g,
      /packages\/(ctl|daemon|service|follow|lib)/
    )
    expect([...new Set(found.map(({ match }) => match[1]))].toSorted()).toEqual([
      'Configuration for this cluster already exists',
      'configuration URL not provided',
      // `ExitError.during`
      'error ',
      'error choosing consensus',
      'error choosing datastore',
      'error creating API client',
      'error decoding allocations',
      'error parsing filter flag',
      'error parsing metadata',
      'error parsing secret',
      'error waiting for pin status'
    ])
  })

  it('name only commands and flags that exist', () => {
    const groups = ctl.commands.flatMap((node) => (isGroup(node) && node.name !== 'ipfs' ? node.name : []))
    const mentions = [
      ...matches(/["`]ipfs-cluster-(ctl|service) ([a-z][^"`\n|;]*)/g),
      ...matches(new RegExp(`"()((?:${groups.join('|')}) [^"]*)"`, 'g'), /packages\/ctl/)
    ]
    expect(mentions.length).toBeGreaterThan(100)
    const wrong = mentions.filter(
      ({ match: [, name, line = ''] }) => !exists(programs[name === 'service' ? 1 : 0]!, line)
    )
    expect(wrong.map(({ file, match }) => `${file}: ${match[0]}`)).toEqual([])
  })

  it('recommend only commands that have all their arguments', async () => {
    const mentions = matches(/["`]ipfs-cluster-ctl ([a-z](?:\$\{[^}]*\}|[^"`\n])*)["`]/g, /^packages/)
    const advice = mentions.filter(({ file, match }) => !file.includes('.generated.') && !isDescription(match))
    expect(advice.length).toBeGreaterThan(100)
    const failures: string[] = []
    for (const { file, match } of advice) {
      const line = (match[1] ?? '').replaceAll(/\$\{.*?\}|\b[A-Z_]+\b(\.\.\.)?/g, sampleFor)
      const { stderr } = await run(programs[0]!, `--host ${CLOSED_PORT} ${line}`)
      if (!AFTER_PARSING.test(stderr)) failures.push(`${file}: ${line}: ${stderr}`)
    }
    expect(failures).toEqual([])
  })

  it.each([
    ['the other programs', /["`](ipfs-cluster-(?:service|follow) (?:\$\{[^}]*\}|[^"`\n])+)["`]/g, /^packages/, 20],
    [
      'a program in a variable',
      /"(\$\{(?:PROGRAM|(?:this\.)?commandLine)\} [^"\n]+)"/g,
      /packages\/(follow|service)/,
      5
    ],
    ['lines of their own', /^ {2,}(ipfs-cluster-(?:ctl|service|follow) (?:\\\\\n|[^\n`&|>])+)/gm, /^packages/, 10],
    ['the short form', /\b(?:[Rr]un|with|[Uu]se|from) "([a-z]+ (?:\$\{[^}]*\}|[^"\n])+)"/g, /packages\/ctl/, 20]
  ])('recommend only command lines that parse: %s', async (_, pattern, within, least) => {
    // A command that is joined from a list needs a test that runs it as printed.
    const mentions = matches(pattern, within).filter(
      ({ file, match }) => !file.includes('.generated.') && !match[0].includes('.join(')
    )
    expect(mentions.length).toBeGreaterThan(least)
    const failures: string[] = []
    for (const { file, match } of mentions) {
      const reason = await usageErrorOf(withProgram(match[1] ?? '', file))
      if (reason !== '') failures.push(`${file}: ${match[1]}: ${reason}`)
    }
    expect(failures).toEqual([])
  })
})

/** Completes advice that omits its program, or takes it from a variable. */
function withProgram(line: string, file: string): string {
  const bin = `ipfs-cluster-${file.split('/')[1]}`
  const named = line.replace('${PROGRAM}', bin).replace(/\$\{(this\.)?commandLine\}/, `${bin} name`)
  return /^(ipfs|ipfs-cluster-\w+) /.test(named) ? named : `${bin} ${named}`
}

/** Parses a command line without running it. Returns its error, or an empty string. */
async function usageErrorOf(line: string): Promise<string> {
  const [bin, ...rest] = words(
    line.replaceAll('\\\\\n', '').replaceAll(/\$\{.*?\}|\b[A-Z_]{2,}\b(\.\.\.)?/g, sampleFor)
  )
  const program = bin === follow.bin ? followProgram(rest[0]) : programs.find((each) => each.bin === bin)
  if (program === undefined) return ''
  const inert = (nodes: Program['commands']): Program['commands'] =>
    nodes.map((node) => {
      if (isGroup(node)) return { ...node, before: undefined, commands: inert(node.commands) }
      const load = async (): ReturnType<typeof node.load> =>
        class extends (await node.load()) {
          override run = async (): Promise<void> => {}
        }
      return { ...node, load }
    })
  const { commands: nodes, ...others } = program as Program
  const { stderr } = await inProcess(runProgram.bind(undefined, { ...others, commands: inert(nodes) }))(rest)
  return stderr
}

/** True for a match in a comment or in a help text, which may name a command without recommending to run it. */
function isDescription({ input, index }: RegExpExecArray): boolean {
  const before = input.slice(0, index)
  const line = before.slice(before.lastIndexOf('\n') + 1)
  return /^\s*(\/?\*|\/\/)/.test(line) || /description(:| =) `[^`]*$/.test(before)
}

/** True if a command line begins with a command or a group, and has only flags of that command. */
function exists(program: Program, line: string): boolean {
  let nodes = program.commands
  for (const word of words(line)) {
    // A placeholder, or the end of a string that continues.
    if (word === 'help' || !/^[a-z][a-z-]*$/.test(word)) return true
    const node = findNode(nodes, word)
    if (node === undefined) return false
    if (isGroup(node)) {
      nodes = node.commands
      continue
    }
    const flags: FlagMap = { ...program.globals, ...commands.find((command) => command.node === node)?.flags }
    const names = ['help', ...Object.entries(flags).flatMap(([key, flag]) => flagNames(key, flag))]
    return [...line.matchAll(/ --([a-z][a-z-]*)/g)].every(([, name = '']) => names.includes(name))
  }
  return true
}
