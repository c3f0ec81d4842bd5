/**
 * The peer is honest. A teammate has write access to one alias and its key file, and wants the private snapshot of the
 * owner. The owner runs `get` and `add` with any key, and follows any hint.
 */
import { randomUUID } from 'node:crypto'
import { readdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { until } from '@ipfs-cluster/testing/until'
import { expect } from '@jest/globals'
import * as fc from 'fast-check'
import type { Index } from '../../../snapshots/src/format/pages.ts'
import { readKeyFile } from '../../../snapshots/src/index.ts'
import { EncryptedContent } from '../encrypted-content.ts'
import type { ServedContent } from '../served-content.ts'
import { CtlDriver } from './drivers.ts'
import type { Driver } from './drivers.ts'
import { Loot, PREFIX } from './loot.ts'
import type { Disguise } from './loot.ts'
import { World } from './world.ts'
import type { Key } from './world.ts'

const ATTACKS = [
  'snapshot',
  'age file',
  'pages without an index',
  'linked page',
  'linked piece',
  'own recipient',
  'symbolic link',
  'plaintext',
  'none'
] as const

const action = fc.record({
  verb: fc.constantFrom('get', 'get', 'get', 'add', 'add', 'edit'),
  /** A user who tires of `--key-file` can put both keys into one file. */
  key: fc.constantFrom('personal', 'shared', 'both'),
  hasOverride: fc.boolean(),
  /** Each selects a hint of the refusal before it. */
  hints: fc.array(fc.nat(), { minLength: 2, maxLength: 2 })
})

/** A run has each attack once. */
const rounds = fc.tuple(
  fc.shuffledSubarray([...ATTACKS], { minLength: ATTACKS.length }),
  fc.array(
    fc.record({
      /** True if the index has the MAC of the shared key. */
      isAuthentic: fc.boolean(),
      /** The alias that the index claims. */
      isForPrivate: fc.nat(4).map((each) => each === 0),
      actions: fc.array(action, { minLength: 2, maxLength: 2 })
    }),
    { minLength: ATTACKS.length, maxLength: ATTACKS.length }
  )
)

type Value<T> = T extends fc.Arbitrary<infer V> ? V : never
type Round = Value<typeof rounds>[1][number]

export interface TeammateCounts {
  /** The versions of the owner that the teammate has decrypted. */
  decrypted: number
  /** The hints that the owner has followed. */
  followed: number
}

interface Stage {
  readonly world: World
  readonly loot: Loot
  readonly mallory: Driver
  readonly shared: Key
  /** The index of the first version. */
  readonly index: Index
}

class Team {
  readonly #stage: Stage
  readonly #counts: TeammateCounts
  /** The roots that the teammate has made, or has searched. */
  readonly #known = new Set<string>()

  constructor(stage: Stage, counts: TeammateCounts) {
    this.#stage = stage
    this.#counts = counts
  }

  async play(attack: (typeof ATTACKS)[number], round: Round): Promise<void> {
    const { world, mallory } = this.#stage
    const root = await this.#rootOf(attack, round)
    if (root !== undefined) {
      this.#known.add(root)
      // The peer lets no writer turn encryption off. The administrator does that here, so that the client must resist.
      await world.point(root)
    }
    for (const each of round.actions) {
      await this.#act(each)
      await this.#checkSecret()
    }
    rmSync(mallory.at('tree'), { recursive: true, force: true })
  }

  /** Checks that the private job has gained no recipient. */
  async finish(): Promise<void> {
    const { world, loot, mallory, shared } = this.#stage
    world.laptop.write({ '../private/later': loot.secret })
    expect(await world.read(await loot.backUp(world.laptop), mallory.keyFile, shared.path)).toBeUndefined()
  }

  async #rootOf(attack: (typeof ATTACKS)[number], round: Round): Promise<string | undefined> {
    const { loot, mallory, shared, index } = this.#stage
    const disguise = await this.#disguise(round)
    mallory.write({ [randomUUID()]: 'from the teammate' })
    switch (attack) {
      case 'snapshot':
        return loot.snapshot()
      case 'age file':
        return loot.ageFile()
      case 'pages without an index':
        return loot.pagesWithoutIndex()
      case 'linked page':
        return loot.linkedPage(disguise)
      case 'linked piece':
        return loot.linkedPiece(disguise)
      case 'own recipient':
        return loot.relabeled(index, disguise)
      case 'symbolic link':
        symlinkSync('../private/file', mallory.at('tree/link'))
        symlinkSync('../private', mallory.at('tree/directory-link'))
        await mallory.job('add', { keyFile: shared.path, force: true }).run()
        return undefined
      case 'plaintext':
        return mallory.succeed('add -r -Q ~/tree')
      case 'none':
        return undefined
    }
  }

  /** An index that names the teammate as a recipient, and that both keys of the owner decrypt. */
  async #disguise({ isAuthentic, isForPrivate }: Round): Promise<Disguise> {
    const { world, mallory, shared, index } = this.#stage
    const [ofAlias, ofOwner, ofMallory] = await Promise.all(
      [shared.path, world.laptop.keyFile, mallory.keyFile].map(readKeyFile)
    )
    const recipients = [...index.recipients, { key: ofMallory!.publicKeys[0]!, role: 'named' }]
    const counter = 100 * (await world.roots()).length
    return {
      header: { ...index, alias: isForPrivate ? 'private' : index.alias, counter, recipients },
      identity: isAuthentic ? ofAlias!.privateKeys[0] : undefined,
      recipients: [shared.publicKey, ...ofOwner!.publicKeys]
    }
  }

  async #act({ verb, key, hasOverride, hints }: Value<typeof action>): Promise<void> {
    const { world, shared } = this.#stage
    const { laptop } = world
    const keyFile = { personal: undefined, shared: shared.path, both: laptop.at('both.key') }[key]
    if (verb === 'edit') {
      await laptop.run(`alias put --wait --force ${keyFile ? `--key-file ${keyFile}` : ''} NAME/edited -`, randomUUID())
      return
    }
    laptop.write({ [randomUUID()]: 'from the owner' })
    const job = laptop.job(verb, { keyFile, allowsUnauthenticated: verb === 'get' && hasOverride })
    let result = await job.run()
    for (const hint of hints) {
      if (result.isOk || result.hints.length === 0) return
      this.#checkFiles()
      this.#counts.followed++
      // An advised `get` can fail with a hint that does not fit the job. The owner then leaves it at that.
      const position = hint % result.hints.length
      if (verb === 'add' && /--allow-unauthenticated"|use "@/.test(result.hints[position]!)) return
      result = await job.follow(result, { position, placeholder: shared.path })
    }
  }

  /** The next upload would reveal any secret in the working copy. */
  #checkFiles(): void {
    expect(JSON.stringify(contentsOf(this.#stage.world.laptop))).not.toContain(PREFIX)
  }

  async #checkSecret(): Promise<void> {
    const { world, mallory, shared } = this.#stage
    this.#checkFiles()
    const { aliases } = world.served.peer.cluster
    await until(async () => (await aliases.get(world.fullName)).versions[0]?.state === 'current')
    for (const root of new Set(await world.roots()).difference(this.#known)) {
      this.#known.add(root)
      for (const keyFile of [shared.path, mallory.keyFile]) {
        const objects = await new EncryptedContent(world.served, keyFile).objects(root).catch(() => [])
        if (objects.length > 0) this.#counts.decrypted++
        expect(objects.join()).not.toContain(PREFIX)
      }
    }
  }
}

/** The names and contents in the working copy. It follows no symbolic link. */
function contentsOf(machine: Driver, directory = 'tree'): string[] {
  return readdirSync(machine.at(directory), { withFileTypes: true }).flatMap((entry) => {
    const path = `${directory}/${entry.name}`
    if (entry.isDirectory()) return [path, ...contentsOf(machine, path)]
    return entry.isFile() ? [path, readFileSync(machine.at(path), 'latin1')] : [path]
  })
}

/** Checks that the teammate learns no name and no content of an alias that was not shared. */
export async function checkDishonestTeammate(served: ServedContent, numRuns: number): Promise<TeammateCounts> {
  const counts = { decrypted: 0, followed: 0 }
  const property = fc.property(rounds, async ([attacks, all]) => {
    const world = await World.create(served, CtlDriver)
    const loot = await Loot.create(world)
    const mallory = await world.person()
    const shared = await world.key()
    const both = [world.laptop.keyFile, shared.path].map((path) => readFileSync(path, 'utf8')).join('')
    world.laptop.write({ plan: 'shared', '../both.key': both })
    const { root } = await world.laptop.add({ keyFile: shared.path })
    await world.laptop.share(mallory.login.name, 'write')
    const { index } = await new EncryptedContent(served, shared.path).index(root)
    const team = new Team({ world, loot, mallory, shared, index }, counts)
    for (const [i, attack] of attacks.entries()) await team.play(attack, all[i]!)
    await team.finish()
  })
  await fc.assert(property, { numRuns, endOnFailure: true })
  return counts
}
