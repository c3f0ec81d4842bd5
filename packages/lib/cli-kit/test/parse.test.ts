import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { arg, bool, duration, HelpRequest, int, parseGo, string, strings, uint, UsageError } from '../src/index.ts'

const flags = {
  replication: int({ char: 'r' }),
  'replication-min': int({ aliases: ['rmin'] }),
  name: string({ char: 'n' }),
  mode: string({ default: 'recursive', env: 'MODE' }),
  metadata: strings(),
  'no-status': bool({ aliases: ['ns'] }),
  'wait-timeout': duration({ aliases: ['wt'] }),
  limit: uint()
}
const args = { cid: arg({ required: true }) }

async function parse(
  argv: string[],
  env: Record<string, string> = {}
): ReturnType<typeof parseGo<typeof flags, typeof args>> {
  return parseGo(argv, { flags, args }, { env, interspersed: true })
}

describe('the flag grammar of Go', () => {
  it('accepts one or two dashes, and a space or an equals sign', async () => {
    for (const argv of [
      ['-rmin', '1'],
      ['--rmin', '1'],
      ['-rmin=1'],
      ['--replication-min=1'],
      ['-replication-min', '1']
    ]) {
      expect((await parse(argv)).flags['replication-min']).toBe(1)
    }
  })

  it('returns defaults, and the names of the given flags', async () => {
    const { flags: values, given, args: named } = await parse(['--name', 'x'])
    expect(values).toEqual({
      replication: 0,
      'replication-min': 0,
      name: 'x',
      mode: 'recursive',
      metadata: [],
      'no-status': false,
      'wait-timeout': 0,
      limit: 0
    })
    expect([...given]).toEqual(['name'])
    expect(named.cid).toBeUndefined()
  })

  it('accepts a value that looks like a flag', async () => {
    expect((await parse(['--name', '--ns'])).flags).toMatchObject({ name: '--ns', 'no-status': false })
    expect((await parse(['--rmin', '-1'])).flags['replication-min']).toBe(-1)
    expect((await parse(['--name='])).flags.name).toBe('')
    expect((await parse(['--name=a=b'])).flags.name).toBe('a=b')
  })

  it('does not use the next argument as the value of a boolean', async () => {
    expect(await parse(['--ns', 'Qm'])).toMatchObject({ flags: { 'no-status': true }, args: { cid: 'Qm' } })
    expect((await parse(['--ns=F', 'Qm'])).flags['no-status']).toBe(false)
  })

  it('uses the last occurrence, and collects lists without splitting them', async () => {
    expect((await parse(['-n', 'a', '-n', 'b'])).flags.name).toBe('b')
    expect((await parse(['--metadata', 'a=1,b=2', '--metadata=c'])).flags.metadata).toEqual(['a=1,b=2', 'c'])
  })

  it('accepts flags after arguments, up to --', async () => {
    expect(await parse(['Qm', '--ns', '--name', 'late'])).toMatchObject({
      argv: ['Qm'],
      flags: { name: 'late', 'no-status': true }
    })
    expect(await parse(['--ns', 'Qm', '--name', 'late'])).toMatchObject({ argv: ['Qm'], flags: { name: 'late' } })
    expect((await parse(['a', 'b', 'a'])).argv).toEqual(['a', 'b', 'a'])
    expect((await parse(['--', '--ns', '-n'])).argv).toEqual(['--ns', '-n'])
    expect((await parse(['a', '-', '--', '--nope', 'b'])).argv).toEqual(['a', '-', '--nope', 'b'])
  })

  it.each(['--nope', '-nope', '--nope=1'])('refuses %s after an argument', async (flag) => {
    const message = 'flag provided but not defined: -nope'
    await expect(parse(['a', flag, 'b'])).rejects.toMatchObject({ message, followsArgument: true })
  })

  it('does not parse flags after the first argument if they must come first', async () => {
    const parsed = await parseGo(
      ['-n', 'x', 'cmd', '--ns', '--', 'y'],
      { flags, args: {} },
      { env: {}, interspersed: false }
    )
    expect(parsed.argv).toEqual(['cmd', '--ns', '--', 'y'])
    expect(parsed.flags['no-status']).toBe(false)
  })

  it('parses numbers in the forms of Go literals', async () => {
    for (const [text, value] of [
      ['0x5', 5],
      ['0b11', 3],
      ['0o17', 15],
      ['017', 15],
      ['1_000', 1000],
      ['+7', 7],
      ['-0x1', -1],
      ['0', 0]
    ] as const) {
      expect((await parse([`--rmin=${text}`])).flags['replication-min']).toBe(value)
    }
  })

  it('parses durations as milliseconds, and uses the environment for absent flags', async () => {
    expect((await parse(['--wt', '1m30s'])).flags['wait-timeout']).toBe(90_000)
    expect((await parse([], { MODE: 'direct' })).flags.mode).toBe('direct')
    expect((await parse([], { MODE: '' })).flags.mode).toBe('')
    expect((await parse(['--mode', 'x'], { MODE: 'direct' })).flags.mode).toBe('x')
  })

  it.each([
    [['--nope'], 'flag provided but not defined: -nope'],
    [['-qr'], 'flag provided but not defined: -qr'],
    [['--name'], 'flag needs an argument: -name'],
    [['-n'], 'flag needs an argument: -n'],
    [['--rmin', 'x'], 'invalid value "x" for flag -rmin: parse error'],
    [['--rmin=1__0'], 'invalid value "1__0" for flag -rmin: parse error'],
    [['--rmin=9223372036854775808'], 'invalid value "9223372036854775808" for flag -rmin: value out of range'],
    [['--limit', '-1'], 'invalid value "-1" for flag -limit: parse error'],
    [['--wait-timeout', '5'], 'invalid value "5" for flag -wait-timeout: parse error'],
    [['--ns=maybe'], 'invalid boolean value "maybe" for -ns: parse error'],
    [['-r', '1', '--replication', '1'], 'Cannot use two forms of the same flag: r replication'],
    [['--rmin', 'x', '--nope'], 'invalid value "x" for flag -rmin: parse error'],
    [['--=x'], 'bad flag syntax: --=x'],
    [['---x'], 'bad flag syntax: ---x']
  ])('refuses %j', async (argv, message) => {
    await expect(parse(argv)).rejects.toThrow(new UsageError(message))
  })

  it('throws a HelpRequest for each form of the help flag, but not for values', async () => {
    for (const word of ['-h', '--h', '-help', '--help']) await expect(parse(['Qm', word])).rejects.toThrow(HelpRequest)
    expect((await parse(['--name', '--help'])).flags.name).toBe('--help')
    expect((await parse(['--', '-h'])).argv).toEqual(['-h'])
  })

  it('returns any string unchanged', async () => {
    await fc.assert(
      fc.property(fc.string(), fc.array(fc.string()), async (name, rest) => {
        expect(await parse(['--name', name, '--', ...rest])).toMatchObject({ flags: { name }, argv: rest })
        expect((await parse([`-n=${name}`])).flags.name).toBe(name)
      })
    )
  })
})
