import { setTimeout as sleep } from 'node:timers/promises'
import type { Example } from '../docs/examples.ts'
import { isStep, readExamples } from '../docs/examples.ts'
import type { Terminal, Transcript } from './terminal.ts'

/** Advice that `overview` adds after 15 seconds, since the machines of a test have no uplink. */
const NO_UPLINK = /(\n\nNeeds attention:)?\n- +the IPFS node on .* is not connected.*/

/** Read-only commands, which are repeated until they print the expected output. */
const READ_ONLY = [
  /^(curl|journalctl|ls|runuser .* doctor|ipfs-cluster-follow \w+ list)\b/,
  /^ipfs-cluster-ctl (--\w+ \S+ )*(ec show|health|id|overview|(ec|peers|pin) ls|safety|status|verify(?! --))\b/
]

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
  [/ +/, '[ \\t]+']
]
const VARIABLES = new RegExp(
  `(${[ABBREVIATION, ...VARIABLE.map(([form]) => form)].map((form) => form.source).join('|')})`
)

/** Reads the steps of a guide, such as `how-to/backup`. */
export function readSteps(guide: string): Example[] {
  return readExamples(`docs/${guide}.md`).filter(isStep)
}

type Step = Pick<Example, 'place' | 'machines' | 'code' | 'output'>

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
    if (/^# .* then /.test(step.code)) for (const name of step.machines) await run(name)
    else await Promise.all(step.machines.map(run))
  }

  async #run(terminal: Terminal, { place, code: commands, output }: Step): Promise<void> {
    const shown = output?.trimEnd()
    let typed = commands.replaceAll(ABBREVIATION, (word) => {
      const copied = this.#copied.get(word)
      if (copied === undefined) throw new Error(`${place}: ${word} does not match any earlier output`)
      return copied
    })
    for (const [text, replacement] of this.#init.replacements) typed = typed.replaceAll(text, replacement)
    const lines = commands.split('\n').filter((line) => !/^(#|$)/.test(line))
    const end =
      performance.now() + (lines.every((line) => READ_ONLY.some((form) => form.test(line))) ? RETRY_TIMEOUT : 0)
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
