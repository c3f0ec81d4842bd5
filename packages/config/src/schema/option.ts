import type { Kind } from './kinds.ts'

/** Property of a group that contains its unknown keys. */
export const UNKNOWN: unique symbol = Symbol('unknown keys')

/**
 * The condition for writing an option to the file: always, if it differs from the default, if it is not empty, or
 * never.
 */
export type Written = 'always' | 'changed' | 'filled' | 'never'

/** Declaration of an option, apart from its kind. */
export interface OptionInit<T> {
  /** Value in files created by `init`, and in absent components. */
  default: T | (() => T)
  /**
   * Value of an absent key, and of the zero value of its JSON type (empty string, 0): the default, or the zero value.
   * The Go release differs between options, and existing files rely on it.
   *
   * @default 'default'
   */
  absent?: 'default' | 'zero'
  /** @default 'always' */
  written?: Written
  /** True for a secret, which is never shown in logs and errors. */
  hidden?: boolean
  /** Displayed for a secret that is empty, so that it does not appear to be set. @default the mask of all secrets */
  shownIfEmpty?: string
  /** Replaces an invalid value by the default or by 0. @default an error */
  unreadable?: 'default' | 'zero'
  /** Returns the error message for an invalid value. @default `error parsing SECTION.KEY: REASON` */
  failure?(reason: string): string
  /** Returns Go's error message for a value that is not allowed; otherwise undefined. */
  check?(value: T): string | undefined
  /** Description of the values that `check` allows, such as "greater than 0". */
  range?: string
  /** One or two sentences for the reference: meaning, consequence, suggested value. */
  doc: string
}

/** A declared option. */
export interface Option<T = unknown> extends Readonly<OptionInit<T>> {
  readonly kind: Kind<T>
}

/** Options within an object. An absent group has the defaults of its options. */
export interface Group<O extends Options = Options> {
  readonly group: O
  /** Keeps undeclared keys, in the property {@link UNKNOWN}. */
  readonly keepUnknown?: boolean
}

/** Options of a section by their JSON key, in the order of the file. */
export interface Options {
  readonly [key: string]: Option | Group
}

/** A component of service.json. */
export interface Section<O extends Options = Options> {
  /** Key of the section, also for error messages. */
  readonly key: string
  /** Prefix of the environment variables of the section. */
  readonly env: string
  /** Name of the Go struct in error messages about types. */
  readonly goStruct: string
  readonly options: O
  /** Checks over several options. The first failure is reported. */
  readonly checks?: readonly Check<O>[]
  /** True if `init` does not write the section, so that users add it by hand. */
  readonly byHand?: boolean
  readonly doc: string
}

/** A check over several options. */
export interface Check<O extends Options = Options> {
  /** Key for the location of the error. */
  readonly key: string
  /** Returns Go's error message if the values contradict each other. */
  failure(config: Values<O>): string | undefined
}

/** The parsed object of a section, with camel-case names and decoded values. */
export type ConfigOf<S> = S extends Section<infer O> ? Values<O> : never

/** Parsed values of options. */
export type Values<O extends Options> = {
  -readonly [K in keyof O as Camel<K & string>]: O[K] extends Option<infer T>
    ? T
    : O[K] extends Group<infer G>
      ? Values<G>
      : unknown
}

/** Converts `listen_multiaddress` to `listenMultiaddress`. */
export type Camel<K extends string> = K extends `${infer Head}_${infer Tail}` ? `${Head}${Capitalize<Camel<Tail>>}` : K

/** Declares an option. */
export function option<T>(kind: Kind<T>, init: OptionInit<T>): Option<T> {
  return { ...init, kind }
}

/** Declares options within an object. */
export function group<const O extends Options>(options: O): Group<O> {
  return { group: options }
}

/** Declares a section. */
export function section<O extends Options>(declared: Section<O>): Section<O> {
  return declared
}

/** True if a member of a section is a group. */
export function isGroup(member: Option | Group): member is Group {
  return 'group' in member
}

/** A new copy of the default of an option. */
export function defaultOf<T>({ default: value }: Option<T>): T {
  return typeof value === 'function' ? (value as () => T)() : structuredClone(value)
}

/** Converts a JSON key to a property name. */
export function camel(key: string): string {
  return key.replace(/_([a-z0-9])/g, (_all, letter: string) => letter.toUpperCase())
}

/** All options with the keys that lead to them. */
export function* eachOption(
  options: Options,
  path: readonly string[] = []
): Generator<[path: string[], option: Option]> {
  for (const [key, member] of Object.entries(options)) {
    if (isGroup(member)) yield* eachOption(member.group, [...path, key])
    else yield [[...path, key], member]
  }
}

/** Environment variable of an option: the prefix, then the keys without their underscores. */
export function envName(prefix: string, path: readonly string[]): string {
  return [prefix, ...path.map((key) => key.replaceAll('_', '').toUpperCase())].join('_')
}
