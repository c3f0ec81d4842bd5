import { PassThrough } from 'node:stream'
import { describe, expect, it } from '@jest/globals'
import { Command } from '@oclif/core'
import { bool, ExitError, GoCommand, helpGroup, manPage, referencePage, runProgram, string } from '../src/index.ts'
import type { CommandContext, Program } from '../src/index.ts'
import { inProcess } from '../test-suites/replay/in-process.ts'
import type { RunHere } from '../test-suites/replay/in-process.ts'

const globals = {
  host: string({ char: 'l', default: 'here', summary: 'where to go', env: 'HOST' }),
  debug: bool({ char: 'd' })
}
type Globals = typeof globals

class Show extends GoCommand<Globals> {
  static override summary = 'Prints its arguments'
  static override usage = '[word]'
  static override strict = false
  static override flags = {
    loud: bool({ char: 'w', aliases: ['ld'], summary: 'louder '.repeat(40) }),
    secret: bool({ hidden: true })
  }

  async run(): Promise<number> {
    const { flags, argv } = this.input(Show)
    this.context.stdout.write(`${this.context.globals.host} ${flags.loud} ${argv.join(',')}\n`)
    return argv.length
  }
}

class Fail extends GoCommand<Globals> {
  static override summary = 'Fails'
  static override hidden = true

  async run(): Promise<void> {
    throw new ExitError('error doing it: no', 7)
  }
}

const UNKNOWN = `No help topic for 'nope'\nhint: For the usage, run "prog --help".\n`

function program(service = false): Program<Globals> {
  return {
    bin: 'prog',
    version: '1.2.3',
    summary: 'a program',
    description: '\nDoes things.\n',
    globals,
    commands: [
      { name: 'show', load: async () => Show },
      { name: 'fail', load: async () => Fail },
      {
        name: 'group',
        hiddenAliases: ['set'],
        summary: 'Groups',
        commands: [{ name: 'inner', hiddenAliases: ['in'], isAddition: true, load: async () => Show }]
      }
    ],
    defaults: ({ env }) => ({ texts: env.USUAL === undefined ? {} : JSON.parse(env.USUAL), source: 'a file' }),
    exits: service ? { noCommand: 1, unknownCommand: 1 } : { noCommand: 0, unknownCommand: 'message' },
    before: async (context: CommandContext<Globals>) => (context.globals.host === 'stop' ? 9 : undefined)
  }
}

async function run(
  argv: string[],
  options: { service?: boolean; env?: Record<string, string> } = {}
): Promise<{ status: number; out: string; err: string }> {
  const stdin = new PassThrough()
  const stdout = new PassThrough()
  const stderr = new PassThrough()
  const status = await runProgram(program(options.service), argv, { env: options.env ?? {}, stdin, stdout, stderr })
  const read = (stream: PassThrough): string => String(stream.read(stream.readableLength) ?? '')
  return { status, out: read(stdout), err: read(stderr) }
}

describe('runProgram', () => {
  it('runs a command with global options and its own', async () => {
    expect(await run(['-l', 'x', 'show', 'a', '--loud'])).toMatchObject({ status: 1, out: 'x true a\n' })
    expect(await run(['show'], { env: { HOST: 'there' } })).toMatchObject({ out: 'there false \n' })
    expect(await run(['group', 'inner', 'a', 'b'])).toMatchObject({ status: 2, out: 'here false a,b\n' })
  })

  it('uses user-defined defaults after the command line and the environment', async () => {
    const env = { USUAL: '{"host":"home"}' }
    expect((await run(['show'], { env })).out).toBe('home false \n')
    expect((await run(['-l', 'x', 'show'], { env })).out).toBe('x false \n')
    expect((await run(['show'], { env: { ...env, HOST: 'there' } })).out).toBe('there false \n')
    const { status, out } = await run(['show'], { env: { USUAL: '{"debug":"maybe"}' } })
    expect(status).toBe(1)
    expect(out).toMatch(/^Incorrect Usage\. could not parse maybe as value of debug in a file: parse error\n/)
  })

  it('accepts long global options after a group, a command or an argument', async () => {
    expect((await run(['group', '--host', 'x', 'inner', 'a'])).out).toBe('x false a\n')
    expect((await run(['--host', 'y', 'show', 'a', '--host=x', 'b'])).out).toBe('x false a,b\n')
    expect((await run(['show', '--host'])).out).toMatch(/^Incorrect Usage\. flag needs an argument: -host\n/)
  })

  it('accepts hidden aliases of commands', async () => {
    expect(await run(['set', 'in', 'a'])).toMatchObject({ status: 1, out: 'here false a\n' })
    expect((await run(['help', 'set'])).out).not.toMatch(/\bset\b|in,/)
    expect((await run([])).out).not.toContain('set')
  })

  it('runs commands as oclif commands, and leaves the exit code of the process alone', async () => {
    expect(Show.prototype).toBeInstanceOf(Command)
    await run(['fail'])
    expect(process.exitCode).toBeUndefined()
  })

  it('prints its version', async () => {
    for (const flag of ['-v', '--version', '-version']) {
      expect(await run([flag])).toEqual({ status: 0, out: 'prog version 1.2.3\n', err: '' })
    }
  })

  it('prints the message of an ExitError, and returns its status', async () => {
    expect(await run(['fail'])).toEqual({ status: 7, out: '', err: 'error doing it: no\n' })
  })

  it('can end before the command', async () => {
    expect(await run(['-l', 'stop', 'show'])).toEqual({ status: 9, out: '', err: '' })
  })

  it.each([[['--help']], [['-h']], [['help']], [['h']]])('shows the help of the program for %j', async (argv) => {
    const { status, out } = await run(argv)
    expect(status).toBe(0)
    expect(out).toContain('USAGE:\n   prog [global options] command [command options] [arguments...]\n')
    expect(out).toMatch(/COMMANDS:\n {3}show +Prints its arguments\n {3}group +Groups\n {3}help, h/)
    expect(out).toContain('--host value, -l value  where to go (default: "here") [$HOST]')
    expect(out).not.toContain('fail')
  })

  it.each([
    [['show', '-h']],
    [['help', 'show']],
    [['group', 'inner', '--help']],
    [['group', 'help', 'inner']],
    [['help', 'group', 'inner']]
  ])('shows the help of a command for %j', async (argv) => {
    const { status, out } = await run(argv)
    expect(status).toBe(0)
    expect(out).toMatch(/USAGE:\n {3}prog (show|group inner) \[command options\] \[word\]\n/)
    expect(out).toContain('--loud, --ld, -w')
    expect(out).not.toContain('secret')
    expect(Math.max(...out.split('\n').map((line) => line.length))).toBeLessThanOrEqual(80)
  })

  it.each([[['group']], [['group', '-h']], [['help', 'group']], [['group', 'help']]])(
    'shows the help of a group for %j',
    async (argv) => {
      expect(await run(argv)).toMatchObject({
        status: 0,
        out: expect.stringContaining('prog group command [command options]')
      })
    }
  )

  it('suggests similar commands after the message of the Go release', async () => {
    const hint = "No help topic for 'sohw'\nhint: did you mean 'show'?\n"
    expect(await run(['sohw'])).toEqual({ status: 3, out: '', err: hint })
    expect((await run(['group', 'iner'])).err).toMatch(/\nhint: did you mean 'group inner'\?\n$/)
  })

  it.each([
    ['show --lodu', "did you mean '--loud'?"],
    ['show word --hots x', "did you mean '--host'?"],
    ['--verison', "did you mean '--version'?"],
    ['group --debgu inner', "did you mean '--debug'?"],
    ['show --secert', 'the flags of this command are: --loud'],
    ['group create', "the commands of 'group' are: inner"],
    ['fial', 'For the usage, run "prog --help".']
  ])('gives a hint for %s, without hidden names', async (line, hint) => {
    expect((await run(line.split(' '))).err).toContain(`\nhint: ${hint}\n`)
  })

  it('omits the help if it has a suggestion', async () => {
    expect(await run(['sohw'], { service: true })).toMatchObject({ status: 1, out: '' })
    expect((await run(['--verison'])).out).toBe('Incorrect Usage. flag provided but not defined: -verison\n')
  })

  it('supports both ways to treat a missing and an unknown command', async () => {
    expect(await run(['nope'])).toEqual({ status: 3, out: '', err: UNKNOWN })
    expect(await run(['nope'], { service: true })).toMatchObject({ status: 1, out: expect.stringContaining('USAGE') })
    expect(await run(['help', 'nope'], { service: true })).toEqual({
      status: 3,
      out: '',
      err: UNKNOWN
    })
    expect(await run(['group', 'nope'], { service: true })).toMatchObject({ status: 3 })
    expect((await run([])).status).toBe(0)
    expect((await run([], { service: true })).status).toBe(1)
  })

  it('prints the help for an invalid command line to standard output', async () => {
    expect(await run(['--nope', 'show'])).toMatchObject({
      status: 1,
      out: expect.stringMatching(/^Incorrect Usage\. flag provided but not defined: -nope\n\nNAME:\n/)
    })
    expect(await run(['show', '--nope'])).toMatchObject({
      status: 1,
      out: expect.stringMatching(/^Incorrect Usage: flag provided but not defined: -nope\n\nNAME:\n {3}prog show - /)
    })
    expect(await run(['show', '--nope'], { service: true })).toMatchObject({ status: 1 })
    expect(await run(['-l', 'a', '--host', 'b', 'show'])).toMatchObject({
      status: 1,
      out: expect.stringMatching(/^Cannot use two forms of the same flag: l host\nNAME:/)
    })
  })
})

describe('referencePage', () => {
  it('contains all visible commands and options', async () => {
    const page = await referencePage(program())
    expect(page).toMatch(/^# prog\n/)
    expect(page).toContain('| `--host value, -l value` | where to go (default: "here") [$HOST] |')
    expect(page).toContain('## prog show\n\nPrints its arguments.\n\n```text\nprog show [command options] [word]\n```')
    expect(page).toContain('## prog group inner\n\nPrints its arguments. (Extension)')
    expect(page).not.toMatch(/fail|secret/)
  })
})

describe('manPage', () => {
  it('contains all visible commands and options, and escapes text', async () => {
    const page = await manPage({ ...program(), description: "Says\n.so\n\n  prog show 'a\\b'" }, '2026-01-31')
    expect(page).toMatch(/^\.TH PROG 1 2026-01-31 "prog [^"]+"\n\.SH NAME\nprog \\- /)
    expect(page).toContain(".SH DESCRIPTION\nSays\n\\&.so\n.PP\n.nf\n  prog show 'a\\eb'\n.fi\n")
    expect(page).toContain('.TP\n.B \\-\\-host value, \\-l value\nwhere to go (default: "here") [$HOST]\n')
    expect(page).toContain('.SS prog group inner\nPrints its arguments. (Extension)\n')
    expect(page).not.toMatch(/fail|secret/)
  })
})

describe('a command that fails without a reason', () => {
  const failing = (work: () => number): ReturnType<RunHere> => {
    class Silent extends GoCommand<Globals> {
      async run(): Promise<number> {
        return work()
      }
    }
    const commands = [{ name: 'silent', load: async () => Silent }]
    return inProcess((argv, io) => runProgram({ ...program(), commands }, argv, io))(['silent'])
  }
  const throwing = (error: Error) => (): never => {
    throw error
  }

  it.each([
    ['a status', () => 1],
    ['an empty error', throwing(new ExitError(''))],
    ['a prefix', throwing(new ExitError('error : '))],
    ['an empty cause', throwing(ExitError.during('', new Error('')))]
  ])('still prints an error for %s', async (_, work) => {
    expect(await failing(work)).toMatchObject({ status: 1, stderr: expect.stringMatching(/^error : \w.*\n$/) })
  })

  it('prints nothing after Ctrl-C', async () => {
    expect(await failing(throwing(new ExitError('', 130)))).toMatchObject({ status: 130, stderr: '' })
  })
})

describe('a command with groups of flags', () => {
  class Grouped extends Show {
    static override details = 'The fine print.'
    static override flags = {
      ...helpGroup('common', { loud: bool({ summary: 'louder' }) }),
      ...helpGroup('rare', { secret: bool({ summary: 'quieter' }) })
    }
  }
  const grouped = { ...program(), commands: [{ name: 'show', load: async () => Grouped }] }

  it('lists --help in the first group, and the details last', async () => {
    const { stdout } = await inProcess((argv, io) => runProgram(grouped, argv, io))(['show', '--help'])
    expect(stdout.replaceAll(/\s+/g, ' ')).toContain(
      '[word] COMMON OPTIONS: --loud louder --help, -h show help RARE OPTIONS: --secret quieter DETAILS: The fine print.'
    )
  })

  it('keeps the details in the manual and the reference', async () => {
    for (const page of [await manPage(grouped, '2027-01-01'), await referencePage(grouped)])
      expect(page).toContain('The fine print.')
  })
})
