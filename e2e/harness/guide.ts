import { readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { root } from '../../scripts/lib/project.ts'
import type { Terminal, Transcript } from './terminal.ts'

/** Directory of the guide. */
export const GUIDE: string = join(root, 'docs')

/** Advice that `overview` adds after 15 seconds, since the machines of a test have no uplink. */
const NO_UPLINK = /\nNext: the IPFS node on .* is not connected.*(\n {6}.*)*/

/** A code block with commands. */
export interface Step {
  /** `page.md:line`, for error messages. */
  readonly place: string
  /** The heading above it. */
  readonly section: string
  readonly machines: readonly string[]
  /** True if the machines run the commands one after the other. */
  readonly isInTurn: boolean
  readonly commands: string
  /** Expected output, from the code block that follows. */
  readonly shown?: string
}

/** Read-only commands, which are repeated until they print the expected output. */
const READ_ONLY =
  /^(curl|journalctl|ls|runuser .* doctor|ipfs-cluster-ctl (health|overview|peers ls|pin ls|safety|status))\b/

/** Milliseconds for which read-only commands are repeated. */
const RETRY_TIMEOUT = 60_000

/** An abbreviated value in a page, such as `12D3KooW…`. */
const ABBREVIATION = /[\w-]+…/g

/** Output that differs between runs: pattern in the page, and pattern of the actual output. */
const VARIABLE: readonly (readonly [RegExp, string])[] = [
  [/…/, '[^]*?'],
  [/\d{4}-\d\d-\d\dT[\d:.]+Z/, '\\S+'],
  [/\d+\.\d+\.\d+\+ts\S+/, '\\S+'],
  [/\d+(?:\.\d+)? (?:[kMGT]?B|MiB|s|min)\b/, '[\\d.]+ \\w+'],
  [/\d+%/, '\\d+%'],
  [/ +/, ' +']
]
const VARIABLES = new RegExp(
  `(${[ABBREVIATION, ...VARIABLE.map(([form]) => form)].map((form) => form.source).join('|')})`
)

/**
 * Reads the `sh` blocks of a page, each with the `text` block that follows, if any. The first line of an `sh` block
 * names the machines: `# node1 and node2`.
 *
 * @throws Error if a block names no machine
 */
export function readSteps(path: string): Step[] {
  const text = readFileSync(path, 'utf8')
  const blocks = text.matchAll(/^```(?:sh|console)\n([^]*?)^```\n(?:\n```text\n([^]*?)\n```)?/gm)
  return [...blocks].map(({ index, 1: commands = '', 2: shown }) => {
    const before = text.slice(0, index)
    const place = `${basename(path)}:${before.split('\n').length}`
    const [first = ''] = /^# .*/.exec(commands) ?? []
    const machines = first.match(/node\d/g) ?? []
    if (machines.length === 0) throw new Error(`${place}: the first line of the block names no machine`)
    const section = [...before.matchAll(/^##+ (.*)/gm)].at(-1)?.[1] ?? ''
    return {
      place,
      section,
      machines,
      isInTurn: first.includes(' then '),
      commands,
      ...(shown !== undefined && { shown })
    }
  })
}

/** Dependencies of a {@link Reader}. */
export interface ReaderInit {
  /** Returns a terminal of the machine with this name. */
  terminalOf(machine: string): Promise<Terminal>
  /** Replacements for parts of commands that do not work in a test. */
  replacements: ReadonlyMap<string, string>
}

/** Runs the commands of pages like a reader: replaces abbreviated values by those of earlier output. */
export class Reader {
  readonly #init: ReaderInit
  /** Values from earlier output by their abbreviation. */
  readonly #copied = new Map<string, string>()

  constructor(init: ReaderInit) {
    this.#init = init
  }

  /**
   * Runs the commands of a step on its machines, in parallel unless the block says `node1, then node2`.
   *
   * @throws Error if the output differs from the page, or if commands without expected output fail
   */
  async follow(step: Step): Promise<void> {
    const run = async (name: string): Promise<void> => this.#run(await this.#init.terminalOf(name), step)
    if (step.isInTurn) for (const name of step.machines) await run(name)
    else await Promise.all(step.machines.map(run))
  }

  async #run(terminal: Terminal, { place, commands, shown }: Step): Promise<void> {
    let typed = commands.replaceAll(ABBREVIATION, (word) => {
      const copied = this.#copied.get(word)
      if (copied === undefined) throw new Error(`${place}: ${word} does not match any earlier output`)
      return copied
    })
    for (const [text, replacement] of this.#init.replacements) typed = typed.replaceAll(text, replacement)
    const lines = commands.split('\n').filter((line) => !/^(#|$)/.test(line))
    const end = performance.now() + (lines.every((line) => READ_ONLY.test(line)) ? RETRY_TIMEOUT : 0)
    for (;;) {
      const transcript = await terminal.run(typed)
      if (shown === undefined ? transcript.failures.length === 0 : this.#isShown(transcript, shown)) return
      if (performance.now() > end) throw new Error(`${place}: ${difference(transcript, shown)}`)
      await sleep(200)
    }
  }

  #isShown({ output }: Transcript, shown: string): boolean {
    const words: string[] = []
    const pattern = shown
      .split(VARIABLES)
      .map((part, index) => {
        if (index % 2 === 0) return part.replaceAll(/[$()*+.?[\\\]^{|}]/g, '\\$&')
        if (!/^[\w-]+…$/.test(part)) return VARIABLE.find(([form]) => form.test(part))?.[1]
        words.push(part)
        return '([\\w-]+)'
      })
      .join('')
    const expected = new RegExp(`^${pattern}$`)
    const found = expected.exec(output.trimEnd()) ?? expected.exec(output.replace(NO_UPLINK, '').trimEnd())
    for (const [index, word] of words.entries()) this.#copied.set(word, found?.[index + 1] ?? '')
    return found !== null
  }
}

function difference({ output, failures }: Transcript, shown: string | undefined): string {
  const failed = failures.map((failure) => `failed: ${failure}\n`).join('')
  return `${shown === undefined ? 'a command failed' : `expected output\n${shown}\n\nactual output`}\n${failed}${output}`
}
