/** Finds the code examples in the Markdown files of the repository. CONTRIBUTING.md describes the conventions. */
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import MarkdownIt from 'markdown-it'
import { root } from '../../scripts/lib/project.ts'
import { NAMES, SOURCE_SCOPE } from '../../scripts/lib/release/names.ts'

const LANGUAGES = ['ts', 'js', 'sh', 'json', 'yaml'] as const

/** Languages of diagrams and schemas, which are not examples. */
const NOT_EXECUTABLE = new Set(['mermaid', 'proto'])

/** Language of an example. Each one has a check in `check.test.ts`. */
export type Language = (typeof LANGUAGES)[number]

/** A fenced code block. */
export interface Example {
  /** Path of the Markdown file, relative to the repository. */
  readonly page: string
  /** Line of the opening fence, starting at 1. */
  readonly line: number
  /** `page.md:line`, for test names. */
  readonly place: string
  /** The closest heading above the example. */
  readonly section: string
  /** Simulated machines on which a shell example runs as a step of a guide. Empty for standalone examples. */
  readonly machines: readonly string[]
  readonly language: Language
  readonly code: string
  /** Expected output, from a `text` block that follows directly or after the paragraph "Output:". */
  readonly output?: string
  /** Why the example cannot run, from the comment `<!-- not run: REASON -->` above it. */
  readonly notRun?: string
}

/** Lines that show that a `text` block contains code, which would otherwise escape the checks. */
const CODE = [
  /^\s*(import .*['"]|(export|const|let|await) \w|console\.\w)/m,
  /^\s*(\$|curl|docker|helm|ipfs|ipfs-cluster-\w+|kubectl|node|npm|npx) [a-z-]/m
]

/** Pages that are generated from the declarations of the commands. Their `text` blocks are synopses. */
const COMMAND_REFERENCE = /^docs\/reference\/ipfs-cluster-\w+\.md$/

/** First line of a shell example that names its machines, such as `# node1 and node2`. */
const MACHINES = /^# node\d.*/

/** Comment that names the machine for all other shell examples of its page. */
const PAGE_MACHINE = /^<!-- machine: node\d -->$/m

/** First line of the programs that the test of docs/how-to/embedding.md runs against the packed packages. */
const EMBEDDING = /^\/\/ (single|member|client)\.ts\n/

const markdown = new MarkdownIt({ html: true })

/** Reads the examples of all Markdown files, except for fixtures and files in dot directories. */
export function findExamples(...languages: readonly Language[]): Example[] {
  return globSync('**/*.md', { cwd: root, exclude: ['**/node_modules', '**/dist', '**/fixtures'] })
    .sort()
    .flatMap((page) => readExamples(page))
    .filter(({ language }) => languages.length === 0 || languages.includes(language))
}

/** Reads the examples of one Markdown file, whose path is relative to the repository. */
export function readExamples(page: string): Example[] {
  return parseExamples(page, readFileSync(join(root, page), 'utf8'))
}

/** True if the example is a step of a guide. The steps of a page run in order, and share their machines. */
export function isStep({ machines, notRun }: Example): boolean {
  return machines.length > 0 && notRun === undefined
}

/** False if the example is marked as `not run`, or if a guide test or the embedding test runs it. */
export function isRunHere({ page, machines, code, notRun }: Example): boolean {
  if (notRun !== undefined || machines.length > 0) return false
  return !(page === 'docs/how-to/embedding.md' && EMBEDDING.test(code))
}

/** Pattern for the output of an example, in which `…` matches any text. Matches everything if the page shows none. */
export function outputPattern({ output = '…' }: Example): RegExp {
  const literals = output.trim().split('…')
  const escaped = literals.map((literal) => literal.replaceAll(/[$()*+.?[\\\]^{|}]/g, '\\$&'))
  return new RegExp(`^\\s*${escaped.join('[^]*')}\\s*$`)
}

/**
 * Extracts the examples of one page.
 *
 * @throws Error if a code block has no known language, or if a `text` block contains code
 */
export function parseExamples(page: string, text: string): Example[] {
  const tokens = markdown.parse(text, {}).filter(({ type }) => !type.startsWith('paragraph_'))
  return tokens.flatMap(({ type, info, content, map }, index) => {
    const isBlock = type === 'fence' || type === 'code_block' || (type === 'html_block' && content.includes('<pre'))
    const isText = info === 'text' && (COMMAND_REFERENCE.test(page) || !CODE.some((line) => line.test(content)))
    if (!isBlock || isText || NOT_EXECUTABLE.has(info)) return []
    const line = (map?.[0] ?? 0) + 1
    const place = `${page}:${line}`
    const language = LANGUAGES.find((known) => known === info)
    if (language === undefined) {
      throw new Error(`${place}: fence this block as ${LANGUAGES.join(', ')}, or as text if it contains no code`)
    }
    const next = tokens[index + (tokens[index + 1]?.content === 'Output:' ? 2 : 1)]
    const output = next?.info === 'text' ? next.content : undefined
    const notRun = /^<!-- not run: (\S.*) -->$/.exec(tokens[index - 1]?.content.trim() ?? '')?.[1]
    const section = tokens.findLast((_, at) => at < index && tokens[at - 1]?.type === 'heading_open')?.content ?? ''
    const machines = language === 'sh' ? machinesOf(content, text) : []
    // The examples run in this repository, not with the published packages.
    const code = content.replaceAll(`'${NAMES.scope}/`, `'${SOURCE_SCOPE}/`)
    return [{ page, line, place, section, machines, language, code, output, notRun }]
  })
}

function machinesOf(code: string, pageText: string): string[] {
  return (MACHINES.exec(code) ?? PAGE_MACHINE.exec(pageText))?.[0].match(/node\d/g) ?? []
}
