import { lstatSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { expect } from '@jest/globals'
import type { ServedContent } from '../served-content.ts'

export type Outcome = Awaited<ReturnType<ServedContent['ctl']>>

export const outcome = (status: number, text: string): object => ({ status, stderr: expect.stringContaining(text) })

export const JOB = 'add --archive -Q --wait --alias NAME'

/** A computer with a home directory of its own. In a command line, `NAME` is the alias, and `~` that directory. */
export class Machine {
  readonly home: string
  readonly #served: ServedContent
  readonly #alias: string
  readonly #env: Record<string, string>

  /** @param env - such as `CLUSTER_TOKEN` and `CLUSTER_KEY_FILE` */
  constructor(served: ServedContent, name: string, alias: string, env: Record<string, string> = {}) {
    this.home = served.at(name)
    this.#served = served
    this.#alias = alias
    this.#env = { HOME: this.home, ...env }
    mkdirSync(this.home, { recursive: true })
  }

  /** The default key file. */
  get keyFile(): string {
    return this.at('.config/ipfs-cluster-ctl/key.txt')
  }

  at(path: string): string {
    return `${this.home}/${path}`
  }

  run(line: string, stdin = ''): Promise<Outcome> {
    return this.#served.ctl(this.#wordsOf(line), this.#env, stdin)
  }

  succeed(line: string, stdin = ''): Promise<string> {
    return this.#served.outputOf(this.#wordsOf(line), this.#env, stdin)
  }

  /** Writes files below `~/tree`. Null removes a path. */
  write(files: Record<string, string | null>): void {
    for (const [name, content] of Object.entries(files)) {
      const path = this.at(`tree/${name}`)
      mkdirSync(dirname(path), { recursive: true })
      if (content === null) rmSync(path, { recursive: true, force: true })
      else writeFileSync(path, content)
    }
  }

  /** The content of each file below a directory. Empty if that does not exist. */
  files(directory = 'tree'): Record<string, string> {
    const isAbsent = statSync(this.at(directory), { throwIfNoEntry: false }) === undefined
    const names = isAbsent ? [] : readdirSync(this.at(directory), { recursive: true, encoding: 'utf8' })
    const files = names.filter((name) => lstatSync(this.at(`${directory}/${name}`)).isFile())
    return Object.fromEntries(files.map((name) => [name, readFileSync(this.at(`${directory}/${name}`), 'utf8')]))
  }

  #wordsOf(line: string): string[] {
    return line
      .split(' ')
      .filter(Boolean)
      .map((word) => word.replace('NAME', this.#alias).replace(/^~/, this.home))
  }
}
