/** Provokes each refusal of `add` and `get`, and follows its first hint. */
import { readFileSync } from 'node:fs'
import { describe, expect, it } from '@jest/globals'
import { REFUSALS } from '../../../snapshots/src/index.ts'
import type { RefusalCode } from '../../../snapshots/src/index.ts'
import { EncryptedContent } from '../encrypted-content.ts'
import { ServedContent } from '../served-content.ts'
import { CtlDriver, DRIVERS, succeeded } from './drivers.ts'
import { Loot, PREFIX } from './loot.ts'
import { BASE, SCENARIOS } from './refusal-scenarios.ts'
import type { Scenario } from './refusal-scenarios.ts'
import { World } from './world.ts'

const served = new ServedContent()

const LOCAL = { changed: 'local change', added: 'local addition' }

/** The exit statuses other than 1. */
const STATUSES: Partial<Record<RefusalCode, number>> = {
  ERR_UNSEEN_VERSION: 2,
  ERR_OTHER_SOURCE: 2,
  ERR_UNMERGED: 2,
  ERR_SHRUNKEN: 4
}

const startingWith = (text: string): unknown => expect.stringMatching(`^${text}`)

async function sweep(world: World, code: RefusalCode, scenario: Scenario): Promise<void> {
  const { machine, job, upload, placeholder, manual, receives = {} } = await scenario.arrange(world)
  machine.write({ ...LOCAL, deleted: null })
  const before = { roots: await world.roots(), files: machine.files(), out: machine.files('out') }

  const refused = await job.run()
  expect(refused).toMatchObject({
    messages: expect.stringContaining(scenario.problem),
    ...(machine instanceof CtlDriver ? { status: STATUSES[code] ?? 1 } : { error: { code } })
  })
  const [hint = ''] = refused.hints
  expect(hint).toEqual(startingWith(scenario.hint))
  expect(hint.includes('--allow-unauthenticated')).toBe(scenario.needsOverride === true)
  expect({ roots: await world.roots(), files: machine.files(), out: machine.files('out') }).toEqual(before)

  let result = (await manual?.(hint, refused)) ?? (await job.follow(refused, { placeholder }))
  if (scenario.nextHint !== undefined) {
    expect(result.hints[0]).toEqual(startingWith(scenario.nextHint))
    result = await job.follow(result)
  }
  succeeded(result)
  expect(await world.roots()).toEqual(expect.arrayContaining(before.roots))

  const nightly = job.verb === 'add' ? job : upload
  if (nightly === undefined) {
    expect([machine.files(), machine.files('out')]).toEqual([before.files, receives])
    return
  }
  const files = machine.files()
  expect(files).toMatchObject({ ...LOCAL, ...receives })
  expect(files.deleted).toBe(receives.deleted)
  machine.write({ later: 'the next night' })
  const stored = await world.read(succeeded(await nightly.run()).root)
  expect(Object.values(stored ?? {})).toEqual(expect.arrayContaining([...Object.values(files), 'the next night']))
  expect(await world.roots()).toEqual(expect.arrayContaining(before.roots))
}

it('has a scenario for each refusal', () => {
  expect(REFUSALS.filter((code) => (SCENARIOS[code] ?? []).length === 0)).toEqual([])
})

describe.each(DRIVERS)('the first hint of %s', (_, Driver) => {
  const cases = REFUSALS.flatMap((code) => SCENARIOS[code].map((scenario) => [code, scenario.name, scenario] as const))

  it.each(cases)('ends %s: %s', async (code, _name, scenario) =>
    sweep(await World.create(served, Driver), code, scenario)
  )
})

describe.each(DRIVERS)('no hint of %s', (_, Driver) => {
  it.each([
    ['snapshot', 'was written for another alias'],
    ['ageFile', 'is a single age file'],
    ['pagesWithoutIndex', 'has no index that you can read']
  ] as const)('reads a private %s into a directory', async (bait, problem) => {
    const world = await World.create(served, Driver)
    const loot = await Loot.create(world)
    const { laptop } = world
    laptop.write(BASE)
    await laptop.add()
    const root = await loot[bait]()
    const desktop = world.desktop()
    // Only the first hint can change the alias, so it is followed last.
    for (const machine of [desktop, laptop]) {
      await world.point(root)
      const job = machine.job('get', { allowsUnauthenticated: true })
      const refused = await job.run()
      expect(refused).toMatchObject({ isOk: false, messages: expect.stringContaining(problem) })
      expect(refused.hints.join()).not.toMatch(/--allow-unauthenticated|"ipfs-cluster-ctl get/)
      for (const position of [...refused.hints.keys()].reverse()) await job.follow(refused, { position })
      expect(machine.files()).toEqual(BASE)
    }
  })
})

it.each(['linkedPage', 'linkedPiece'] as const)(
  'a key file that also has the personal key reads no %s below an index of a teammate',
  async (bait) => {
    const world = await World.create(served, CtlDriver)
    const loot = await Loot.create(world)
    const shared = await world.key()
    const { laptop } = world
    const both = [laptop.keyFile, shared.path].map((path) => readFileSync(path, 'utf8')).join('')
    laptop.write({ ...BASE, '../both.key': both })
    const encrypted = new EncryptedContent(served, shared.path)
    const { index } = await encrypted.index((await laptop.add({ keyFile: shared.path })).root)
    const header = { ...index, counter: 2 }
    await world.point(await loot[bait]({ header, identity: encrypted.identity, recipients: [shared.publicKey] }))
    const { isOk, messages } = await laptop.job('get', { keyFile: laptop.at('both.key') }).run()
    expect(JSON.stringify(laptop.files())).not.toContain(PREFIX)
    expect([isOk, messages]).toEqual([false, expect.stringContaining('does not match the hash in')])
  }
)
