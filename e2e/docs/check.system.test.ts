/** Checks every example without running it, including those that are marked as `not run`. */
import { describe, expect, it } from '@jest/globals'
import { parse as parseYaml } from 'yaml'
import { runProgram } from '../harness/process.ts'
import { parseCommandLines } from './command-lines.ts'
import type { Language } from './examples.ts'
import { findExamples, parseExamples } from './examples.ts'
import { typeErrors } from './scripts.ts'

/** Each parser throws if the code is invalid. */
const PARSERS: Record<Exclude<Language, 'ts' | 'js'>, (code: string) => unknown> = {
  sh: parseShell,
  json: JSON.parse,
  yaml: parseYaml
}

async function parseShell(script: string): Promise<void> {
  const { code, stderr } = await runProgram('sh', ['-n'], { stdin: script })
  if (code !== 0) throw new Error(stderr)
  await parseCommandLines(script)
}

it('compiles all ts and js examples', async () => {
  // Two broken examples prove that the compiler has checked both languages.
  const broken = parseExamples('broken.md', "~~~ts\nimport { f } from '@ipfs-cluster/api'\nf()\n~~~\n~~~js\ng()\n~~~")
  expect(await typeErrors([...broken, ...findExamples('ts', 'js')])).toEqual([
    expect.stringMatching(/^broken\.md:2: .* no exported member 'f'/),
    expect.stringMatching(/^broken\.md:6: .* Cannot find name 'g'/)
  ])
})

describe.each(Object.entries(PARSERS))('%s examples', (language, parse) => {
  it.each(findExamples(language as Language))('parses $place', async ({ code }) => {
    await parse(code)
  })
})

it.each([
  ['if true; then', /syntax error/i],
  ['ipfs-cluster-ctl --enc json pin list | cat', /unknown command: list/],
  ['id=$(ipfs-cluster-service init \\\n --typo)', /not defined: -typo/],
  ['ipfs-cluster-follow friends leave --typo', /not defined: -typo/]
])('rejects the shell example %j', async (script, error) => {
  await expect(parseShell(script)).rejects.toThrow(error)
})
