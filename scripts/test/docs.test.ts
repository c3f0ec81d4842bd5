import { afterEach, beforeEach, expect, test } from '@jest/globals'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { DocFiles } from '../lib/docs/files.ts'
import { brokenLinks } from '../lib/docs/links.ts'
import { retiredPhrases } from '../lib/docs/retired-phrases.ts'
import { HOME, navigation, siteFiles, unlistedPages } from '../lib/docs/site.ts'

type Files = Readonly<Record<string, readonly string[]>>

let root: string

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'ipfs-cluster-links-'))
})
afterEach(() => rmSync(root, { recursive: true, force: true }))

/** Writes files, each given by its lines. */
function write(files: Files): void {
  for (const [path, lines] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true })
    writeFileSync(join(root, path), lines.join('\n'))
  }
}

function check(files: Files): string[] {
  write(files)
  return brokenLinks(new DocFiles(root))
}

// Put together, so that the check of the repository does not take them for links of its own.
const PAGE = ['docs', 'wire.md'].join('/')

test('finds a comment that refers to a heading that is gone', () => {
  const page = ['# Wire', '', '### 4.2 Deltas (`crdt.pb`)']
  const source = [`/** Good (${PAGE}#42-deltas-crdtpb). */`, `/** Bad (${PAGE}#42-delta). */`]
  expect(check({ [PAGE]: page, 'src/delta.ts': source })).toEqual([`src/delta.ts:2: ${PAGE}#42-delta`])
})

test('finds a page whose link leads to no file or heading', () => {
  const page = ['# A', '[self](#a) [gone](#b)', '[file](../src/a.ts) [gone](c.md)', '[web](https://example.org/c.md)']
  expect(check({ 'pages/a.md': page, 'src/a.ts': [] })).toEqual(['pages/a.md:2: #b', 'pages/a.md:3: c.md'])
})

test('passes over code, and counts equal headings', () => {
  const page = ['# Use', '# Use', '```', '# no heading', '[x](gone.md)', '```', '`[x](gone.md)`', '[second](#use-1)']
  expect(check({ 'pages/a.md': page })).toEqual([])
  expect(check({ 'pages/b.md': ['[x](a.md#no-heading)'] })).toEqual(['pages/b.md:1: a.md#no-heading'])
})

test('rejects retired phrases, also across a line break', () => {
  write({ 'a.md': ['# Folders', '- A pin has too few', '  copies.'] })
  expect(retiredPhrases(new DocFiles(root))).toEqual([
    'a.md:2: "too few copies" is retired; write under-replicated',
    'a.md:1: "Folders" is retired; write directory'
  ])
})

test('allows retired phrases in code and link targets, and the standard meanings of their words', () => {
  const prose = 'We recommend encryption at rest. The peer copies `folder` to [data_folder](b.md#folder).'
  write({ 'a.md': [prose, '```text', 'Config folder: x', '```'] })
  expect(retiredPhrases(new DocFiles(root))).toEqual([])
})

test('derives the navigation from the home page, and reports unlisted pages', () => {
  write({
    [HOME]: ['[Intro](wire.md)', '## Guides', '- [`a`](a.md): see [b](wire.md)', '### More', '- [Specs](s/README.md)'],
    [PAGE]: [],
    [join('docs', 'a.md')]: [],
    [join('docs', 's/README.md')]: [],
    [join('docs', 's/b.md')]: ['# Title of b']
  })
  const specs = { text: 'Specs', link: '/s/index.md', items: [{ text: 'Title of b', link: '/s/b.md' }] }
  expect(navigation(new DocFiles(root))).toMatchObject([
    {
      text: 'Guides',
      items: [
        { text: 'a', link: '/a.md' },
        { text: 'More', items: [specs] }
      ]
    }
  ])
  expect(unlistedPages(new DocFiles(root))).toEqual([PAGE])
})

test('publishes linked pages and images, and links to source files only if their URL is known', () => {
  write({
    [HOME]: ['[`lib`](../lib#use) [a.ts](../lib/a.ts) `[x](y.md)` [z](https://example.org/z.md)'],
    'lib/README.md': ['![chart](chart.svg)'],
    'lib/chart.svg': ['<svg/>'],
    'lib/unlinked.md': []
  })
  expect(Object.fromEntries(siteFiles(new DocFiles(root)))).toEqual({
    '/index.md': '[`lib`](/repository/lib/index.md#use) a.ts `[x](y.md)` [z](https://example.org/z.md)',
    '/repository/lib/index.md': '![chart](/repository/lib/chart.svg)',
    '/repository/lib/chart.svg': Buffer.from('<svg/>')
  })
  expect(siteFiles(new DocFiles(root), 'https://example.org').get('/index.md')).toContain(
    '[a.ts](https://example.org/lib/a.ts)'
  )
})

test('checks and publishes a page that is not on disk', () => {
  write({ [HOME]: ['## Specs', '- [Wire](wire.md#deltas) [bad](wire.md#heads)'] })
  const files = new DocFiles(root, new Map([[PAGE, '# Deltas\n[home](README.md) [bad](a.md) anew']]))
  expect(brokenLinks(files)).toEqual([`${HOME}:2: wire.md#heads`, `${PAGE}:2: a.md`])
  expect(retiredPhrases(files)).toEqual([`${PAGE}:2: "anew" is retired; write again`])
  expect(unlistedPages(files)).toEqual([])
  write({ [join('docs', 'a.md')]: [] })
  expect(siteFiles(files).get('/wire.md')).toContain('[home](/index.md)')
})
