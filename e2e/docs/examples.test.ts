import { describe, expect, it } from '@jest/globals'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { findExamples, isStep, outputPattern, parseExamples } from './examples.ts'
import { DEPLOYMENT_GUIDE, MIGRATION_GUIDE, SCENARIOS, SETUP, stepsIn } from './scenarios.ts'

describe('findExamples', () => {
  it('searches all directories', () => {
    const directories = findExamples().map(({ page }) => page.split('/')[0])
    expect(directories).toEqual(expect.arrayContaining(['README.md', 'deploy', 'docs', 'packages']))
  })
})

describe('SCENARIOS', () => {
  it('includes every page with commands for simulated machines', () => {
    const tested = [...Object.values(SCENARIOS).flat(), MIGRATION_GUIDE].map((guide) => `docs/${guide}.md`)
    const steps = findExamples().filter(isStep)
    expect(new Set(tested)).toEqual(new Set(steps.map(({ page }) => page)))
  })
})

describe('parseExamples', () => {
  it('reads the machines from the first line of a block, or from a comment in the page', () => {
    const text = '## One\n~~~sh\n# node1 and node2\nls node3\n~~~\n## Two\n~~~sh\nls\n~~~\n'
    expect(parseExamples('a.md', text)).toMatchObject([
      { section: 'One', machines: ['node1', 'node2'] },
      { section: 'Two', machines: [] }
    ])
    expect(parseExamples('a.md', `<!-- machine: node4 -->\n${text}`)).toMatchObject([
      { machines: ['node1', 'node2'] },
      { machines: ['node4'] }
    ])
  })

  it('skips diagrams', () => {
    expect(parseExamples('a.md', '~~~mermaid\nflowchart LR\n~~~')).toEqual([])
  })

  it('finds blocks in lists and quotes', () => {
    expect(parseExamples('a.md', '- item\n\n  ```ts\n  one\n  ```\n\n> ~~~sh\n> two\n> ~~~')).toMatchObject([
      { place: 'a.md:3', language: 'ts', code: 'one\n' },
      { place: 'a.md:7', language: 'sh', code: 'two\n' }
    ])
  })

  it.each([
    ['a missing language', '```\nls\n```'],
    ['an unknown language', '```typescript\nf()\n```'],
    ['an indented block', '    ls'],
    ['an HTML block', '<pre>ls</pre>'],
    ['a command in a text block', '```text\nipfs-cluster-ctl id\n```'],
    ['code in a text block', "```text\nimport { f } from 'g'\n```"]
  ])('rejects %s', (_, text) => {
    expect(() => parseExamples('a.md', text)).toThrow('a.md:1: fence this block')
  })

  it('applies a marker only to the next block, and only if it has a reason', () => {
    const block = '```sh\nls\n```\n'
    const examples = parseExamples('a.md', `<!-- not run: why -->\n\n${block}${block}<!-- not run: -->\n${block}`)
    expect(examples.map(({ notRun }) => notRun)).toEqual(['why', undefined, undefined])
  })

  it.each(['', 'Output:\n'])('reads the expected output after %j', (label) => {
    const [pattern] = parseExamples('a.md', `~~~js\nf()\n~~~\n${label}~~~text\n… ms (max)\n~~~`).map(outputPattern)
    expect(pattern?.test('12 ms (max)\n')).toBe(true)
    expect(pattern?.test('12 ms (max)\nerror\n')).toBe(false)
  })
})

it.each(Object.keys(SCENARIOS))('a system test runs the guides about %s', (name) => {
  const source = readFileSync(join(import.meta.dirname, `guides-${name}.system.test.ts`), 'utf8')
  expect(source).toContain(`testGuides('${name}')`)
})

it.each([
  [DEPLOYMENT_GUIDE, SETUP, 13],
  ['how-to/peers', ['Remove the failed peer', 'Add the new machine'], 4]
])('%s needs few commands, and no edit or restart', (guide, sections, count) => {
  const lines = stepsIn(guide, sections).flatMap(({ code }) => code.replaceAll('\\\n', '').split('\n'))
  const commands = lines.filter((line) => !/^(#|$)/.test(line))
  expect(commands).toHaveLength(count)
  for (const command of commands)
    expect(command.replace(/^\(umask 077 && /, '')).toMatch(
      /^(ipfs-cluster-ctl|runuser .* init|systemctl enable) [^;&|]*$/
    )
})
