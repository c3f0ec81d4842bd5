/** Two machines, or two users, change one alias at random, and do only what their errors advise. */
import { randomUUID } from 'node:crypto'
import { existsSync, renameSync, rmSync } from 'node:fs'
import { expect } from '@jest/globals'
import * as fc from 'fast-check'
import type { ServedContent } from '../served-content.ts'
import { JOB, Machine } from './machine.ts'

/** Rounds of advice after which a command must have succeeded. */
const MAX_ROUNDS = 5

/** A name can be both a file and a directory. */
const path = fc.constantFrom('a', 'b', 'd', 'd/a', 'd/e/a', 'e/a')

const step = fc.record({
  writer: fc.nat(1),
  action: fc.constantFrom(
    'write',
    'write',
    'write',
    'delete',
    'job',
    'job',
    'job',
    'get',
    'put',
    'rm',
    'mv',
    'lose cache'
  ),
  path,
  target: path
})

type Step = typeof step extends fc.Arbitrary<infer T> ? T : never

/** In a team, two users share one key file. Otherwise, the administrator has two machines. */
export const SETUPS = ['plain', 'encrypted', 'team'] as const
type Setup = (typeof SETUPS)[number]

interface Member {
  readonly name: string
  readonly token: string
}

class Writers {
  readonly #machines: readonly [Machine, Machine]
  readonly #reader: Machine
  readonly #flag: string
  readonly #keyFlag: string
  readonly #team: readonly Member[]
  /** The contents that no user has replaced or deleted. Each is unique. */
  readonly #wanted = new Set<string>()

  constructor(served: ServedContent, keyFile: string, setup: Setup, team: readonly Member[]) {
    const alias = `a${randomUUID()}`
    const [owner, mate] = team
    const machine = (name: string, member: Member | undefined): Machine => {
      const env: Record<string, string> = member ? { CLUSTER_TOKEN: member.token } : { CLUSTER_KEY_FILE: keyFile }
      return new Machine(served, alias + name, member === owner ? alias : `${owner?.name}:${alias}`, env)
    }
    this.#machines = [machine('first', owner), machine('second', mate)]
    this.#reader = machine('reader', owner)
    this.#team = team
    this.#flag = setup === 'plain' ? '' : '--encrypt'
    // A team types the key file, so each advised command must repeat it.
    this.#keyFlag = setup === 'team' ? `--key-file ${keyFile}` : ''
  }

  async run(steps: readonly Step[]): Promise<void> {
    const [first, second] = this.#machines
    first.write({ base: this.#newContent(), a: this.#newContent(), 'd/a': this.#newContent() })
    await this.#job(first)
    for (const { name } of this.#team.slice(1)) await first.succeed(`alias share --write NAME ${name}`)
    await this.#get(second)
    for (const each of steps) {
      await this.#apply(each)
      // An earlier version does not count, because retention removes it.
      const stored = [first.files(), second.files(), await this.#current()].flatMap((files) => Object.values(files))
      expect(stored).toEqual(expect.arrayContaining([...this.#wanted]))
    }
    for (const machine of this.#machines) await this.#job(machine)
    expect(Object.values(await this.#current())).toEqual(expect.arrayContaining([...this.#wanted]))
  }

  async #apply({ writer, action, path, target }: Step): Promise<void> {
    const machine = this.#machines[writer]!
    if (action === 'job') return this.#job(machine)
    if (action === 'get') return this.#get(machine)
    if (action === 'lose cache') return rmSync(machine.at('.cache'), { recursive: true, force: true })
    if (action === 'write' || action === 'delete') {
      const inTheWay = Object.keys(machine.files()).find((file) => path.startsWith(`${file}/`)) ?? path
      this.#discard(machine.files(), inTheWay)
      machine.write({ [inTheWay]: null })
      return action === 'write' ? machine.write({ [path]: this.#newContent() }) : undefined
    }
    const before = await this.#current()
    const content = randomUUID()
    const argument = { put: '-', mv: target, rm: '' }[action]
    const { status } = await machine.run(`alias ${action} ${this.#keyFlag} --wait NAME/${path} ${argument}`, content)
    if (status !== 0 || action === 'mv') return
    this.#discard(before, path)
    if (action === 'put') this.#wanted.add(content)
  }

  async #job(machine: Machine): Promise<void> {
    // Only the owner can set the retention.
    const retention = this.#team.length === 0 || machine === this.#machines[0] ? '--keep 1' : ''
    for (let round = 0; round < MAX_ROUNDS; round++) {
      const { status, stderr } = await machine.run(`${JOB} ${retention} ${this.#flag} ${this.#keyFlag} ~/tree`)
      if (status === 0) return
      const [, get] = /run "ipfs-cluster-ctl (get [^"]+)"/.exec(stderr) ?? []
      const [, removed] = /has removed: (.*)\nhint: Delete them/.exec(stderr) ?? []
      if (get !== undefined) await this.#get(machine, get)
      else if (removed === undefined) throw new Error(`no advice in: ${stderr}`)
      else for (const each of removed.split(', ')) rmSync(each, { recursive: true, force: true })
    }
    throw new Error('the job does not succeed again')
  }

  async #get(machine: Machine, line = `get ${this.#keyFlag} -o ~/tree @NAME`): Promise<void> {
    for (let round = 0; round < MAX_ROUNDS; round++) {
      const { status, stderr } = await machine.run(line)
      if (status === 0) return
      expect(stderr).not.toContain('--force')
      const conflicts = Array.from(stderr.matchAll(/^failed: (\S+): (?:the file (\S+) has)?.* Rename it/gm))
      if (conflicts.length === 0) throw new Error(`no advice in: ${stderr}`)
      for (const [, failed, parent] of conflicts) {
        const file = machine.at(`tree/${parent ?? failed}`)
        if (existsSync(file)) renameSync(file, machine.at(`tree/${randomUUID()}`))
      }
    }
    throw new Error('the download does not succeed again')
  }

  async #current(): Promise<Record<string, string>> {
    rmSync(this.#reader.at('tree'), { recursive: true, force: true })
    await this.#reader.succeed(`get ${this.#keyFlag} -o ~/tree @NAME`)
    return this.#reader.files()
  }

  #newContent(): string {
    const content = randomUUID()
    this.#wanted.add(content)
    return content
  }

  #discard(files: Record<string, string>, top: string): void {
    for (const [file, content] of Object.entries(files))
      if (`${file}/`.startsWith(`${top}/`)) this.#wanted.delete(content)
  }
}

/** Checks that no content is lost that exists nowhere else, and that each job succeeds again. */
export async function checkTwoWriters(served: ServedContent, setup: Setup, numRuns: number): Promise<void> {
  const keyFile = served.at('key.txt')
  await served.outputOf(['key', 'add', '--key-file', keyFile])
  const steps = fc.array(step, { minLength: 20, maxLength: 20 })
  const property = fc.property(steps, async (each) => {
    const team = setup === 'team' ? [await served.peer.user(), await served.peer.user()] : []
    await new Writers(served, keyFile, setup, team).run(each)
  })
  await fc.assert(property, { numRuns, endOnFailure: true })
}
