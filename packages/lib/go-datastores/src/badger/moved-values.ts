import { mergeVersions } from './merge.ts'
import type { Source } from './merge.ts'
import type { ValueLogs } from './value-logs.ts'
import { Meta } from './version.ts'
import type { Version } from './version.ts'

/** Key prefix of values that garbage collection has moved (docs/dev/spec/datastores.md#53-badger-16). */
const PREFIX = '!badger!move'

/** Finds moved values in a single pass. Must be called in key order. */
export class MovedValues {
  readonly #versions: Iterator<readonly Version[]>
  #current: readonly Version[] | undefined

  constructor(sources: readonly Source[]) {
    this.#versions = mergeVersions(sources)
  }

  /** Reads the value of a version whose own value log was deleted; undefined if it was not moved. */
  read({ key, version }: Version, values: ValueLogs): Buffer | undefined {
    const moved = this.#seek(PREFIX + key)?.filter((one) => one.version === version) ?? []
    for (const { meta, content } of moved) {
      const value = (meta & Meta.POINTER) === 0 ? content() : values.read(content(), key)
      if (value !== undefined) return value
    }
    return undefined
  }

  #seek(key: string): readonly Version[] | undefined {
    this.#current ??= this.#next()
    while (this.#current !== undefined && (this.#current[0]?.key ?? '') < key) this.#current = this.#next()
    return this.#current?.[0]?.key === key ? this.#current : undefined
  }

  #next(): readonly Version[] | undefined {
    const next = this.#versions.next()
    return next.done === true ? undefined : next.value
  }
}
