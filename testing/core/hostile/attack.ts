import * as fc from 'fast-check'
import { MapBlocks } from '../../merkle-crdt/support.ts'
import { HostilePeer } from './hostile-peer.ts'
import type { Target } from './port.ts'

/** Hostile inputs for one protocol. */
export interface Attack {
  readonly name: string
  /**
   * Sends a valid message the same way as the inputs, and resolves when the target has processed it. Otherwise an
   * attack whose messages never arrive would always pass.
   *
   * @throws Error if the target does not react
   */
  readonly verifyDelivery: (peer: HostilePeer) => Promise<void>
  /** Malformed or hostile inputs, reproducible by the seed. */
  readonly inputs: (seed: number, count: number) => Promise<readonly Input[]>
}

/** One input. */
export interface Input {
  /** Description for error messages. */
  readonly description: string
  /** Sends the input, and resolves when the target has had time to react. */
  readonly send: (peer: HostilePeer) => Promise<unknown>
}

/** Seed of the inputs, which is part of each test name. */
export const SEED = 20_26

/** Number of concurrent attackers. Each sends one input at a time. */
const ATTACKERS = 8

/** Number of inputs between two checks of the target. */
const GROUP = 64

/**
 * Sends the inputs of an attack concurrently. Verifies before and after that messages reach the target.
 *
 * @param isAlive - checks the target between groups of inputs
 * @throws Error with the last inputs if the target no longer responds
 */
export async function attack(
  target: Target,
  { name, verifyDelivery }: Pick<Attack, 'name' | 'verifyDelivery'>,
  inputs: readonly Input[],
  isAlive: () => Promise<void>
): Promise<void> {
  const blocks = new MapBlocks()
  const join = (): Promise<HostilePeer> => HostilePeer.create(target, blocks)
  const attackers = await Promise.all(
    Array.from({ length: ATTACKERS }, async () => new Attacker(await join(), join, verifyDelivery))
  )
  const verifyAll = async (when: string): Promise<void> => {
    try {
      await Promise.all(attackers.map((attacker) => attacker.verifyDelivery()))
    } catch (cause) {
      throw new Error(`messages of the attack "${name}" do not reach the target ${when} the attack`, { cause })
    }
  }
  try {
    await verifyAll('before')
    for (let at = 0; at < inputs.length; at += GROUP) await sendGroup(attackers, inputs.slice(at, at + GROUP), isAlive)
    await verifyAll('after')
  } finally {
    await Promise.all(attackers.map((attacker) => attacker.stop()))
  }
}

/** Takes a new identity when the target may have banned it. Otherwise its remaining inputs would never arrive. */
class Attacker {
  readonly #join: () => Promise<HostilePeer>
  readonly #verify: Attack['verifyDelivery']
  #peer: HostilePeer

  constructor(peer: HostilePeer, join: () => Promise<HostilePeer>, verify: Attack['verifyDelivery']) {
    this.#peer = peer
    this.#join = join
    this.#verify = verify
  }

  async send(input: Input): Promise<void> {
    if (this.#mayBeBanned()) await this.#rejoin()
    await this.#evadingBan(input.send)
  }

  verifyDelivery(): Promise<void> {
    return this.#evadingBan(this.#verify)
  }

  stop(): Promise<void> {
    return this.#peer.stop()
  }

  /** A ban for the previous input can take effect during this step. */
  async #evadingBan(step: (peer: HostilePeer) => Promise<unknown>): Promise<void> {
    try {
      await step(this.#peer)
    } catch (error) {
      if (!this.#mayBeBanned()) throw error
      await this.#rejoin()
      await step(this.#peer)
    }
  }

  #mayBeBanned(): boolean {
    return this.#peer.target.mayBan === true && this.#peer.wasDisconnected
  }

  async #rejoin(): Promise<void> {
    await this.#peer.stop()
    this.#peer = await this.#join()
  }
}

/** Generates the same inputs for the same seed. */
export function sample<T>(arbitrary: fc.Arbitrary<T>, seed: number, count: number): Promise<T[]> {
  return fc.sample(arbitrary, { seed, numRuns: count })
}

async function sendGroup(
  attackers: readonly Attacker[],
  inputs: readonly Input[],
  isAlive: () => Promise<void>
): Promise<void> {
  const rest = inputs.values()
  try {
    await Promise.all(
      attackers.map(async (attacker) => {
        for (const input of rest) await attacker.send(input)
      })
    )
    await isAlive()
  } catch (cause) {
    const what = inputs.map((input) => input.description).join('\n  ')
    throw new Error(`the target does not respond after:\n  ${what}`, { cause })
  }
}
