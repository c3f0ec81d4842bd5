import type { Datastore, Write } from '@ipfs-cluster/datastore'
import { ledgerPrefix } from '../../state/index.ts'
import type { Message } from './message.ts'

export interface LastStatesComponents {
  datastore: Datastore
  /** Stores messages durably. */
  publish(messages: readonly Message[]): Promise<void>
}

export interface StateChange {
  readonly name: string
  /** Undefined removes the name. */
  readonly state: string | undefined
  readonly message: Message | undefined
}

/**
 * The last published state of each alias or health check. Comparing with it finds the changes that a crash has hidden.
 */
export class LastStates {
  readonly #components: LastStatesComponents
  readonly #prefix: string
  readonly #states = new Map<string, string>()

  constructor(components: LastStatesComponents, kind: string) {
    this.#components = components
    this.#prefix = `${ledgerPrefix('watched')}${kind}/`
  }

  get byName(): ReadonlyMap<string, string> {
    return this.#states
  }

  async load(): Promise<void> {
    for await (const entries of this.#components.datastore.entries({ prefix: this.#prefix }))
      for (const { key, value } of entries)
        this.#states.set(key.slice(this.#prefix.length), Buffer.from(value).toString())
  }

  /** Publishes the messages before it stores the states, so that an interruption repeats them. */
  async commit(changes: readonly StateChange[]): Promise<void> {
    if (changes.length === 0) return
    await this.#components.publish(changes.flatMap(({ message }) => message ?? []))
    await this.#components.datastore.batch(
      changes.map(({ name, state }): Write => {
        const key = this.#prefix + name
        return state === undefined ? { type: 'del', key } : { type: 'put', key, value: Buffer.from(state) }
      })
    )
    for (const { name, state } of changes) {
      if (state === undefined) this.#states.delete(name)
      else this.#states.set(name, state)
    }
  }

  clear(): Promise<void> {
    return this.commit(Array.from(this.#states.keys(), (name) => ({ name, state: undefined, message: undefined })))
  }
}
