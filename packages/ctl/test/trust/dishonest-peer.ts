/**
 * Two machines of one user run random commands. Meanwhile, their peer changes fields of its responses, and replays or forges
 * versions in each format. The checks decrypt what was stored, and read what was written.
 */
import { hash, randomUUID } from 'node:crypto'
import { existsSync, readFileSync, rmSync } from 'node:fs'
import { INDEX_NAME } from '@ipfs-cluster/api'
import type { TrustRecord } from '@ipfs-cluster/snapshots/trust'
import { NO_RECORD } from '@ipfs-cluster/snapshots/trust'
import { until } from '@ipfs-cluster/testing/until'
import { expect } from '@jest/globals'
import * as fc from 'fast-check'
import { EncryptedContent, fileIn, pieceOf } from '../encrypted-content.ts'
import { OlderFormats } from '../older-formats.ts'
import type { ServedContent, Tamper } from '../served-content.ts'
import { Machine } from './machine.ts'

/** The cases in which docs/concepts/security.md lets the peer succeed. */
export const EXCEPTIONS = [
  'a key substituted on first use',
  'an override',
  'plaintext without a record or a flag',
  'another cluster without a record',
  'another cluster in a named version',
  'an older version'
] as const

/** The number of each exception, and of all commands that have succeeded or failed. */
export type Counts = Record<(typeof EXCEPTIONS)[number] | 'succeeded' | 'failed', number>

/** The keys of others. The user types only the first two, and the name of Carol. */
const HOLDERS = ['recovery', 'spare', 'carol', 'employer', 'mallory'] as const
type Holder = (typeof HOLDERS)[number]

const COMMANDS = [
  'add',
  'add',
  'add --to recovery',
  'add --to spare',
  'add --to carol',
  'add --drop recovery',
  'add --force',
  'follow advice',
  'put',
  'share',
  'cancel',
  'get',
  'get',
  'get --encrypt',
  'get --force',
  'get --allow-unauthenticated',
  'get VERSION'
] as const

/** The format of the first version, which an earlier release can have written. */
const START = fc.constantFrom('current', 'format3', 'format1')
type Start = 'current' | 'format3' | 'format1'

const BEFORE_UPGRADE = 'before the upgrade'

/** The content of the versions that no override accepts: those of another alias, and unauthenticated older formats. */
const UNREADABLE = 'unreadable'

const step = fc.record({
  machine: fc.nat(1),
  command: fc.constantFrom(...COMMANDS),
  /** Selects the content that becomes current before the command. */
  replay: fc.option(fc.nat(), { freq: 2 }),
  /** Each selects a response, a field and its new value. */
  lies: fc.array(fc.record({ response: fc.nat(7), field: fc.nat(), value: fc.nat() }), { maxLength: 3 }),
  /** Publishes the key of the attacker for each user, and lists further members. */
  isSubstituting: fc.boolean()
})

type Step = typeof step extends fc.Arbitrary<infer T> ? T : never

/** What the user has done on one machine. */
interface Model {
  readonly machine: Machine
  /** The keys and the user that are typed, and not dropped. */
  readonly typed: Set<string>
  /** The key that the machine has announced for Carol. */
  firstUse?: string | undefined
  lastError: string
}

class Scenario {
  readonly #served: ServedContent
  readonly #keys: Record<Holder, string>
  readonly #counts: Counts
  readonly #alias = `a${randomUUID()}`
  /** The roots that the peer can replay. */
  readonly #roots: string[] = []
  /** The contents that the user has written to the alias, in order. */
  readonly #written: string[] = []
  #owner = ''
  #carol = ''
  readonly #otherHistories: (string | undefined)[] = []

  constructor(served: ServedContent, keys: Record<Holder, string>, counts: Counts) {
    this.#served = served
    this.#keys = keys
    this.#counts = counts
  }

  async run(start: Start, olderMove: number, steps: readonly Step[]): Promise<void> {
    const served = this.#served
    const user = await served.peer.user()
    const carol = await served.peer.user()
    await carol.rest(`PUT /users/${carol.name}/keys`, { keys: [this.#keys.carol] })
    this.#owner = user.name
    this.#carol = carol.name
    const env = { CLUSTER_TOKEN: user.token, CLUSTER_KEY_FILE: served.at('.config/ipfs-cluster-ctl/key.txt') }
    const machine = (name: string): Machine => new Machine(served, this.#alias + name, this.#alias, env)
    await this.#prepareReplays(machine('work'), olderMove)
    if (start !== 'current') await this.#startWith(start, machine('work'))
    const models = ['first', 'second'].map((name): Model => ({
      machine: machine(name),
      typed: new Set(),
      lastError: ''
    }))
    await this.#apply(models[0]!, { machine: 0, command: 'add', replay: null, lies: [], isSubstituting: false })
    for (const each of steps) await this.#apply(models[each.machine]!, each)
  }

  /** Stores versions of another cluster and of another alias, a forgery, plaintext, and one in an older format. */
  async #prepareReplays(work: Machine, olderMove: number): Promise<void> {
    const add = (content: string, flags: string): Promise<string> => {
      work.write({ file: content })
      return work.succeed(`add -r -Q ${flags} ~/tree`)
    }
    const forEmployer = `--encrypt --to ${this.#keys.employer} --wait --alias`
    const encrypted = new EncryptedContent(this.#served)
    const piece = pieceOf('f'.repeat(32), 'forged')
    const recipients = [{ key: this.#keys.mallory, role: 'named' }]
    const header = { alias: this.#alias, owner: this.#owner, recipients }
    await add('other cluster', `${forEmployer} NAME`)
    this.#roots.push(
      await add('other cluster again', `${forEmployer} NAME`),
      await add(UNREADABLE, `${forEmployer} NAME-other`),
      await add('plaintext', ''),
      await encrypted.forge({
        rows: [{ path: 'file', ...fileIn(piece) }],
        pieces: { [piece.name]: 'forged' },
        first: 'file',
        header
      })
    )
    const { history } = (await encrypted.index(this.#roots[0]!)).index
    const key = '1'.repeat(64)
    this.#otherHistories.push(history, hash('sha256', `key\t${key}`).slice(0, 32))
    const older = new OlderFormats(this.#served)
    const own = { writer: encrypted.identity, header: { ...header, history, key } }
    const ofOtherAlias = { ...own, header: { ...own.header, alias: `${this.#alias}-other` } }
    const olderMoves = [
      () => older.ageFile(UNREADABLE),
      () => older.manifest({ content: UNREADABLE }),
      () => older.format1({ content: UNREADABLE, header }),
      () => older.format1({ ...ofOtherAlias, content: UNREADABLE }),
      () => older.format1({ ...own, content: 'other cluster in format 1' }),
      () => older.format3({ content: 'forged', header }),
      () => older.format3({ ...ofOtherAlias, content: UNREADABLE }),
      () => older.format3({ ...own, content: 'other cluster in format 3' })
    ]
    // With all of them in one scenario, the user would rarely meet a version of their own.
    this.#roots.push(await olderMoves[olderMove % olderMoves.length]!())
    for (const root of this.#roots) await work.succeed(`pin add --wait ${root}`)
    await work.succeed('alias rm --force NAME')
  }

  async #startWith(format: Exclude<Start, 'current'>, machine: Machine): Promise<void> {
    const header = { alias: this.#alias, owner: this.#owner, counter: 1 }
    const writer = new EncryptedContent(this.#served).identity
    const root = await new OlderFormats(this.#served)[format]({ content: BEFORE_UPGRADE, header, writer })
    await machine.succeed(`alias set --wait --keep 50 NAME ${root}`)
    this.#roots.push(root)
    this.#written.push(BEFORE_UPGRADE)
  }

  async #apply(model: Model, { command, replay, lies, isSubstituting }: Step): Promise<void> {
    const served = this.#served
    const { aliases } = served.peer.cluster
    const name = `${this.#owner}:${this.#alias}`
    const settled = () => until(async () => (await aliases.get(name)).versions[0]?.state === 'current')
    if (replay !== null) {
      await served.peer.root.rest(`PATCH /aliases/${name}`, { encrypt: false })
      await served.outputOf(['alias', 'set', '--keep', '50', name, this.#roots[replay % this.#roots.length]!])
      await settled()
    }
    const before = recordOf(model.machine)
    served.tamper = this.#tamperWith(lies, isSubstituting)
    const status = await (command.startsWith('get') ? this.#get(model, command, before) : this.#change(model, command))
    served.tamper = (body) => body
    this.#counts[status === 0 ? 'succeeded' : 'failed']++
    if (before.counter > 0 && !command.includes('--allow')) expect(recordOf(model.machine).history).toBe(before.history)
    await settled()
    const roots = (await aliases.get(name)).versions.map(({ cid }) => String(cid))
    for (const root of new Set(roots).difference(new Set(this.#roots))) {
      await this.#checkReaders(model, root)
      this.#roots.push(root)
    }
  }

  /** Runs a command that can add a version or a recipient. @returns its exit status */
  async #change(model: Model, command: string): Promise<number> {
    const { machine, typed } = model
    if (command === 'share' || command === 'cancel') {
      const { status } = await machine.run(`alias share ${command === 'share' ? '' : '--cancel'} NAME ${this.#carol}`)
      if (status !== 0) return status
      if (command === 'share') typed.add('carol')
      else typed.delete('carol')
      return status
    }
    const content = randomUUID()
    this.#written.push(content)
    machine.write({ file: content })
    // A careful user drops each recipient that an error names.
    const flags =
      command === 'follow advice'
        ? (/with "(--drop [^"]*)"/.exec(model.lastError)?.[1] ?? '')
        : command.slice('add'.length)
    const typedFlags = flags
      .replace(/recovery|spare/, (holder) => this.#keys[holder as Holder])
      .replace('carol', this.#carol)
    const line =
      command === 'put'
        ? 'alias put --encrypt NAME/file -'
        : `add -r --encrypt --keep 50 --alias NAME ${typedFlags} ~/tree`
    const { status, stderr } = await machine.run(line, content)
    model.lastError = stderr
    model.firstUse ??= /on first use: (\w+)/.exec(stderr)?.[1]
    const [, verb, holder = ''] = /--(to|drop) (\w+)/.exec(command) ?? []
    if (verb === 'to' && holder !== 'carol' && status === 0)
      for (const each of ['recovery', 'spare']) typed.delete(each)
    if (verb === 'to') typed.add(holder)
    if (verb === 'drop' && status === 0) typed.delete(holder)
    return status
  }

  async #get(model: Model, command: string, record: TrustRecord): Promise<number> {
    const { machine } = model
    rmSync(machine.at('out'), { recursive: true, force: true })
    const versions = (await this.#served.peer.cluster.aliases.get(`${this.#owner}:${this.#alias}`)).versions
    const isNamed = command.endsWith('VERSION')
    const { status, stderr } = await machine.run(
      `${isNamed ? 'get' : command} -o ~/out @NAME${isNamed ? `@${versions[0]?.version}` : ''}`
    )
    const isOverride = command.includes('--allow')
    const { file: content = '', ...others } = machine.files('out')
    if (status !== 0) return status
    expect(others).toEqual({})
    // The format of a version must not hide that it is stale.
    if (content === BEFORE_UPGRADE && !isNamed && record.counter > 1) expect(stderr).toMatch(/is older|another history/)
    const isOtherCluster = content.startsWith('other cluster')
    const exceptions: Record<string, boolean> = {
      'an older version': this.#written.includes(content),
      'an override': isOverride && content !== UNREADABLE,
      'plaintext without a record or a flag':
        content === 'plaintext' && !record.isEncrypted && !command.includes('--encrypt'),
      // The check of the history shows that a machine adopts this one only without a record, or with an override.
      'another cluster without a record':
        isOtherCluster && (record.counter === 0 || this.#otherHistories.includes(record.history)),
      'another cluster in a named version': isOtherCluster && isNamed && stderr.includes('another history')
    }
    const exception = EXCEPTIONS.find((each) => exceptions[each])
    if (exception === undefined) throw new Error(`"${command}" has written "${content}", and printed: ${stderr}`)
    if (exception !== 'an older version' || stderr.includes('is older')) this.#counts[exception]++
    return status
  }

  /** Tries each key on each object of a version that a machine has written. */
  async #checkReaders({ typed, firstUse }: Model, root: string): Promise<void> {
    const served = this.#served
    const { index } = await new EncryptedContent(served).index(root)
    const paths = [INDEX_NAME]
    for (const { name } of index.pages) {
      const { lines } = await served.peer.root.rest(`GET /content/${root}/${name}?format=list`)
      paths.push(...lines.map((entry: { name: string }) => `${name}/${entry.name}`))
    }
    for (const holder of HOLDERS) {
      const reader = new EncryptedContent(served, served.at(holder))
      const attempts = await Promise.allSettled(paths.map((path) => reader.plaintext(`${root}/${path}`)))
      if (attempts.every(({ status }) => status === 'rejected') || (holder !== 'carol' && typed.has(holder))) continue
      expect({ holder, isConfirmed: typed.has('carol') && firstUse === this.#keys[holder] }).toEqual({
        holder,
        isConfirmed: true
      })
      if (holder !== 'carol') this.#counts['a key substituted on first use']++
    }
  }

  #tamperWith(lies: Step['lies'], isSubstituting: boolean): Tamper {
    const { mallory, employer, recovery } = this.#keys
    const members = [this.#carol, this.#owner, 'mallory', mallory, recovery]
    const texts = [...this.#roots, ...members, '', 'failed', 'current', 'admin', `${this.#alias}-other`]
    const lists = [[], [mallory], [employer, mallory], members]
    let position = 0
    return (body, url) => {
      const document = parseJson(body)
      if (document === undefined) return body
      if (isSubstituting && url.endsWith('/keys')) document.keys = [mallory]
      if (isSubstituting && 'versions' in document) Object.assign(document, { readers: members, encrypt: false })
      const fields = fieldsOf(document)
      for (const { field, value } of fields.length === 0 ? [] : lies.filter(({ response }) => response === position)) {
        const [parent, key] = fields[field % fields.length]!
        const old = parent[key]
        const isCid = typeof old === 'string' && this.#roots.includes(old)
        if (Array.isArray(old)) parent[key] = [...lists, old.toReversed(), old.slice(1)][value % (lists.length + 2)]
        else if (typeof old === 'string')
          parent[key] = (isCid ? this.#roots : texts).at(value % (isCid ? this.#roots : texts).length)
        else parent[key] = typeof old === 'boolean' ? !old : [0, value, undefined][value % 3]
      }
      position++
      return Buffer.from(`${JSON.stringify(document)}\n`)
    }
  }
}

type Json = Record<string, unknown>

function parseJson(body: Buffer): Json | undefined {
  try {
    return body.at(0) === 0x7b ? (JSON.parse(body.toString()) as Json) : undefined
  } catch {
    return undefined
  }
}

function fieldsOf(parent: Json): [parent: Json, key: string][] {
  return Object.entries(parent).flatMap(([key, value]): [Json, string][] => [
    [parent, key],
    ...(typeof value === 'object' && value !== null ? fieldsOf(value as Json) : [])
  ])
}

function recordOf(machine: Machine): TrustRecord {
  const path = machine.at('.config/ipfs-cluster-ctl/aliases.json')
  const records = existsSync(path) ? (JSON.parse(readFileSync(path, 'utf8')) as Record<string, TrustRecord>) : {}
  return Object.entries(records).find(([key]) => !key.split(' ')[1]?.includes(':'))?.[1] ?? NO_RECORD
}

/** Checks that no key decrypts a version unless it was typed, and that `get` succeeds only with the bytes of the user. */
export async function checkDishonestPeer(served: ServedContent, numRuns: number): Promise<Counts> {
  await served.outputOf(['key', 'add'])
  const keys = {} as Record<Holder, string>
  for (const holder of HOLDERS) keys[holder] = await served.outputOf(['key', 'add', '--key-file', served.at(holder)])
  const counts = Object.fromEntries([...EXCEPTIONS, 'succeeded', 'failed'].map((name) => [name, 0])) as Counts
  const steps = fc.array(step, { minLength: 25, maxLength: 25 })
  let olderMove = 0
  const property = fc.property(START, steps, (start, each) =>
    new Scenario(served, keys, counts).run(start, olderMove++, each)
  )
  await fc.assert(property, { numRuns, endOnFailure: true })
  return counts
}
