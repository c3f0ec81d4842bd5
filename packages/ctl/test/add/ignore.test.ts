import { mkdirSync, readdirSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { nameToBytes } from '@ipfs-cluster/api'
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { localEntries } from '../../../snapshots/src/files/walk.ts'
import { ignoreRules } from '../../src/add/ignore.ts'
import { ServedContent } from '../served-content.ts'

const served = new ServedContent()
const SOURCE = 'my [site]'
const ODD = ['#a', '!a', 'a[1]', 'a1', 'b*', 'bb', 'c ', 'c', 'd\ne', 'e\udce9', 'f\\g', 'h[1]/x.key', 'i\r']
const FILES = ['index', 'drafts/plan', 'drafts/keep', 'v/2/x.key', 'v/2/drafts/old', ...ODD]
const LINKS = {
  [`${SOURCE}/now`]: 'v/2',
  site: SOURCE,
  up: '.',
  'links/deep': `../${SOURCE}/v/2`,
  short: `${SOURCE}/drafts`
}
const DRAFTS = ['drafts/keep', 'drafts/plan']
const original = process.cwd()

beforeEach(() => {
  for (const path of [...FILES.map((name) => `${SOURCE}/${name}`), 'other/drafts/plan', 'links/file']) {
    mkdirSync(dirname(served.at(path)), { recursive: true })
    writeFileSync(Buffer.from(nameToBytes(served.at(path))), 'content')
  }
  for (const [path, target] of Object.entries(LINKS)) symlinkSync(target, served.at(path))
  process.chdir(served.home)
})
afterEach(() => process.chdir(original))

/** The files and links of the source that the rules leave out. `$HOME` in a rule is the test's directory. */
async function excluded(rules: readonly string[], { source = SOURCE, file = '' } = {}): Promise<string[]> {
  const ignore = rules.map((rule) => rule.replace('$HOME', served.home))
  const ignores = await ignoreRules({ ignore, 'ignore-rules-path': file }, [source], { env: { HOME: served.home } })
  const entries = await Array.fromAsync(await localEntries(source, { recursive: true, hidden: true, ignores }))
  const kept = new Set(entries.map(({ name }) => name.slice(name.indexOf('/') + 1)))
  return [...FILES, 'now'].filter((name) => !kept.has(name)).sort()
}

describe('a rule', () => {
  it.each([
    [['drafts/'], [...DRAFTS, 'v/2/drafts/old']],
    [['/drafts', 'INDEX'], DRAFTS],
    [['*.key', '!/v/**'], ['h[1]/x.key']],
    [['[ab][1b]'], ['a1', 'bb']],
    [['now'], ['now']]
  ])('keeps its meaning as a pattern: %j', async (rules, paths) => {
    expect(await excluded(rules)).toEqual(paths)
  })

  const prefixes = [
    SOURCE,
    `./${SOURCE}`,
    `$HOME/${SOURCE}`,
    `~/${SOURCE}`,
    `other/../${SOURCE}/`,
    'site',
    '$HOME/up/site'
  ]
  describe.each([...prefixes, 'my*', '$HOME/*]', '/**/my*', 's?te', String.raw`my\ \[site]`])('below %s', (prefix) => {
    it.each([SOURCE, `up/${SOURCE}`])('excludes the path that it names in the source %s', async (source) => {
      const cases: [rules: string[], paths: string[]][] = [
        [['drafts'], DRAFTS],
        [['drafts/'], DRAFTS],
        [['drafts  '], DRAFTS],
        [['v/../drafts'], DRAFTS],
        [['*/p*'], ['drafts/plan']],
        [['**/*.key'], ['h[1]/x.key', 'v/2/x.key']],
        [['h[1]/*.key'], ['h[1]/x.key']],
        [['now'], ['now']],
        [['now/'], ['now', 'v/2/drafts/old', 'v/2/x.key']],
        [['now/x.key'], ['v/2/x.key']],
        [['n*/*.key'], ['v/2/x.key']],
        [['drafts/*', '!drafts/keep'], ['drafts/plan']],
        [['!drafts/keep', 'drafts/*'], DRAFTS],
        [['', 'absent', 'index/'], []]
      ]
      for (const [rules, paths] of cases) {
        const typed = rules.map((rule) => rule.replace(/^!?/, (mark) => `${mark}${prefix}/`))
        expect([typed, await excluded(typed, { source })]).toEqual([typed, paths])
      }
    })
  })

  it.each([
    ...['#a', '!a', 'a[1]', 'f\\g', 'd\ne'].map((name) => [name, [name]] as const),
    ['b*', ['b*', 'bb']],
    ['c ', ['c', 'c ']],
    [String.raw`d\ne`, ['d\ne']],
    [String.raw`e\xe9`, ['e\udce9']],
    [String.raw`i\r`, ['i\r']]
  ])('excludes the name %j, as typed or as a warning prints it', async (name, paths) => {
    expect(await excluded([`$HOME/${SOURCE}/${name}`])).toEqual(paths)
    process.chdir(SOURCE)
    expect(await excluded([name], { source: '.' })).toEqual(expect.arrayContaining([...paths]))
  })

  it.each([
    [SOURCE, '.', './drafts', DRAFTS],
    [`${SOURCE}/v`, '..', '../drafts', DRAFTS],
    [`${SOURCE}/v`, '..', '2/x.key', ['v/2/x.key']],
    ['other', `../${SOURCE}`, './drafts', []],
    ['.', SOURCE, 'short', DRAFTS],
    ['.', SOURCE, 'links/deep/x.key', ['v/2/x.key']],
    ['.', SOURCE, 'links/*/x.key', ['v/2/x.key']],
    ['.', SOURCE, 'links/deep/../2/x.key', ['v/2/x.key']]
  ])('in the directory %s with the source %s, reads %s from there', async (directory, source, rule, paths) => {
    process.chdir(directory)
    expect(await excluded([rule], { source: realpathSync(source) })).toEqual(paths)
  })

  it('restores a path that a pattern excludes', async () => {
    expect(await excluded(['*.key', '!site/v/2/x.key'])).toEqual(['h[1]/x.key'])
  })
})

describe('a file of rules', () => {
  const lines = ['site/drafts', '# index', '', '*.key']
  const read = (content: string | Buffer): Promise<string[]> => {
    writeFileSync('rules', content)
    return excluded([], { file: 'rules' })
  }

  it.each<[string, string | Buffer]>([
    ['line feeds', lines.join('\n')],
    ['a byte order mark and CRLF', `\uFEFF${lines.join('\r\n')}\r\n`],
    ['a second byte order mark', `\uFEFFabsent\n\uFEFF${lines.join('\n')}`],
    ['carriage returns', lines.join('\r')],
    ['carriage returns and a last line feed', `${lines.join('\r')}\n`],
    ['UTF-16', Buffer.from(`\uFEFF${lines.join('\r\n')}\r\n`, 'utf16le')],
    ['trailing spaces', lines.join('  \r\n')]
  ])('may have %s', async (_, content) => {
    expect(await read(content)).toEqual([...DRAFTS, 'h[1]/x.key', 'v/2/x.key'])
  })

  it.each([
    ['UTF-16 without a mark', Buffer.from('drafts\r\n', 'utf16le').swap16()],
    ['Latin-1', Buffer.from('entwürfe\n', 'latin1')]
  ])('is refused in %s', async (_, content) => {
    await expect(read(content)).rejects.toThrow(/line 1 of rules (contains NUL|is not valid UTF-8)/)
  })
})

describe('add with several sources', () => {
  it('applies a path only to the source that contains it', async () => {
    mkdirSync('third/drafts', { recursive: true })
    const output = await served.outputOf(['add', '-r', '--ignore', '~/third/drafts', 'other', 'third'])
    expect(output).toContain(' other/drafts/plan')
    expect(output).not.toContain(' third/drafts')
  })

  it.each(['other/drafts', 'links/f*'])('refuses a source that the rule %s names', async (rule) => {
    const sources = ['other', 'links'].flatMap((directory) =>
      readdirSync(directory).map((name) => join(directory, name))
    )
    const { status, stderr } = await served.ctl(['add', '-r', '--ignore', rule, ...sources])
    expect({ status, stderr }).toEqual({ status: 1, stderr: expect.stringContaining('an ignore rule names it') })
    expect(served.traffic.up).toBe(0)
  })

  it('applies a wildcard without a path to the entries of the directories', async () => {
    const output = await served.outputOf(['add', '-r', '--ignore', '*', '--ignore', '!file', 'other', 'links'])
    expect(output.match(/ \w+\/\S+/g)).toEqual([' links/file'])
  })
})
