import { stringify } from '@ipfs-cluster/api'
import type { JsonObject, JsonValue } from '@ipfs-cluster/api'
import { plainLine } from '@ipfs-cluster/runtime'
import { overrideFromEnv, variablesOf } from './env.ts'
import type { Environment } from './env.ts'
import { ConfigError } from './errors.ts'
import { isObject, jsonKind } from './schema/go-type.ts'
import { lineOf } from './schema/json-keys.ts'
import { COMPONENTS } from './layout.ts'
import type { Component, ServiceConfig } from './layout.ts'
import { camel } from './schema/option.ts'
import type { Section } from './schema/option.ts'
import { parseSecretJSON } from './redact.ts'
import { checkSection, defaultsOf, keyIn, readSection } from './schema/read.ts'
import { displaySection, writeSection } from './schema/write.ts'

/** Options of {@link defaultServiceConfig}. */
export interface ServiceConfigInit {
  consensus: 'crdt' | 'raft'
  /** Ignored for raft, which has no datastore section. */
  datastore: 'leveldb' | 'pebble' | 'badger' | 'badger3'
  /** Include the embedded IPFS node. @default false */
  ipfsNode?: boolean
}

/** Value of `allocate_by` without an allocator section, as in releases before the section existed. */
const LEGACY_ALLOCATE_BY = ['freespace']

/** A configuration with all options at their defaults. */
export function defaultServiceConfig({ consensus, datastore, ipfsNode }: ServiceConfigInit): ServiceConfig {
  const draft = new Draft()
  for (const component of COMPONENTS) {
    const [group, key] = component.path
    if (component.section.byHand === true) continue
    if (group === 'consensus' && key !== consensus) continue
    if (group === 'datastore' && (consensus === 'raft' || key !== datastore)) continue
    if (group === 'ipfs_node' && ipfsNode !== true) continue
    draft.set(component, defaultsOf(component.section))
  }
  return draft.config
}

/**
 * Parses and validates service.json by the rules of the Go release. Ignores unknown keys, and throws on the first
 * error.
 *
 * @param file - name of the document for error messages
 * @throws ConfigError if the document is malformed or an option is invalid
 */
export function parseServiceConfig(text: string, file: string): ServiceConfig {
  try {
    return readDocument(parseDocument(text))
  } catch (err) {
    if (!(err instanceof ConfigError)) throw err
    err.file = file
    if (err.fault.path.length > 0) err.line ??= lineOf(text, documentPath(err.fault.path))
    throw err
  }
}

/**
 * Applies environment variables to all components of a configuration. A variable creates its absent section only if the
 * Go release lacks that section. Absent components of the Go release stay disabled, because existing deployments can
 * set variables for them.
 *
 * @throws ConfigError if a variable has an invalid value
 */
export function applyEnvironment(config: ServiceConfig, env: Environment): ServiceConfig {
  const draft = new Draft()
  for (const component of COMPONENTS) {
    const { section } = component
    const current = valueOf(config, component) ?? (isCreatedBy(env, component) ? defaultsOf(section) : undefined)
    if (current !== undefined) draft.set(component, overrideFromEnv(section, current, env))
  }
  return draft.config
}

function isCreatedBy(env: Environment, { path, section }: Component): boolean {
  // A variable that only tunes the embedded node must not start one beside Kubo.
  if (path[0] === 'ipfs_node') return Boolean(env['CLUSTER_IPFSNODE_ENABLED'])
  return (path[0] === 'access' || path[1] === 'plugin') && variablesOf(section).some(({ name }) => env[name])
}

/**
 * Formats service.json with Go's order of keys, two spaces per level and no final newline.
 *
 * @throws ConfigError if the configuration is invalid
 */
export function formatServiceConfig(config: ServiceConfig): string {
  return stringify(
    toDocument(config, (section, value) => {
      checkSection(section, value)
      return writeSection(section, value)
    }),
    2
  )
}

/** Formats a configuration for the log, with secrets replaced. */
export function displayServiceConfig(config: ServiceConfig): string {
  return stringify(toDocument(config, displaySection), 2)
}

/** Returns the URL of the remote configuration that a document refers to, or undefined for a local configuration. */
export function sourceOf(text: string): string | undefined {
  const document = parseDocument(text)
  const key = keyIn(document, 'source')
  const source = key === undefined ? undefined : document[key]
  return typeof source === 'string' && source !== '' ? source : undefined
}

/** Formats a service.json that refers to a URL. */
export function formatSource(url: string): string {
  return stringify({ source: url }, 2)
}

/** The raw `cluster` section, which held the identity before identity.json. */
export function clusterSectionOf(text: string): JsonObject {
  const cluster = parseDocument(text)['cluster']
  return isObject(cluster) ? cluster : {}
}

/**
 * The consensus component of a configuration.
 *
 * @throws ConfigError unless there is exactly one
 */
export function consensusOf({ consensus }: ServiceConfig): 'crdt' | 'raft' {
  const named = (['crdt', 'raft'] as const).filter((key) => consensus[key] !== undefined)
  const [only] = named
  if (only !== undefined && named.length === 1) return only
  throw new ConfigError('could not determine the consensus component', {
    path: ['consensus'],
    found: named.length === 0 ? 'empty' : `both ${named.join(' and ')}`,
    allowed: 'exactly one of "crdt" and "raft"'
  })
}

/**
 * The datastore component of a configuration.
 *
 * @throws ConfigError unless there is exactly one
 */
export function datastoreOf({ datastore }: ServiceConfig): ServiceConfigInit['datastore'] {
  const named = (['leveldb', 'pebble', 'badger', 'badger3'] as const).filter((key) => datastore[key] !== undefined)
  const [only] = named
  if (only !== undefined && named.length === 1) return only
  throw new ConfigError('unknown datastore', {
    path: ['datastore'],
    found: named.length === 0 ? 'empty' : named.join(' and '),
    allowed: 'exactly one of "leveldb", "pebble", "badger" and "badger3"'
  })
}

type SectionValue = Record<string, unknown>

/** Builds a configuration component by component. */
class Draft {
  readonly #values: Record<string, unknown> = Object.fromEntries(
    COMPONENTS.filter(({ path }) => path.length === 2).map(({ path: [group] }) => [camel(group), {}])
  )

  set({ path: [group, key] }: Component, value: SectionValue): void {
    if (key === undefined) this.#values[camel(group)] = value
    else (this.#values[camel(group)] as Record<string, unknown>)[key] = value
  }

  /** The configuration. Valid once all required components are set. */
  get config(): ServiceConfig {
    return this.#values as ServiceConfig
  }
}

/** Value of a component in a configuration; undefined if the component is absent. */
export function valueOf(config: ServiceConfig, { path: [group, key] }: Component): SectionValue | undefined {
  const value = (config as unknown as Record<string, SectionValue | undefined>)[camel(group)]
  return key === undefined ? value : (value?.[key] as SectionValue | undefined)
}

/** @throws ConfigError unless the text is a JSON object */
export function parseDocument(text: string): JsonObject {
  let document: JsonValue
  try {
    document = parseSecretJSON(text)
  } catch (err) {
    throw notJson(err)
  }
  if (isObject(document)) return document
  throw new ConfigError(`json: cannot unmarshal ${jsonKind(document)} into Go value of type config.jsonConfig`, {
    path: [],
    allowed: 'a JSON object'
  })
}

function notJson(err: unknown): ConfigError {
  const message = err instanceof Error ? err.message : String(err)
  const error = new ConfigError(
    plainLine(message),
    { path: [], allowed: 'JSON: keys and strings in double quotes, no extra commas' },
    { cause: err }
  )
  const line = /line (\d+)/.exec(message)?.[1]
  if (line !== undefined) error.line = Number(line)
  return error
}

function readDocument(document: JsonObject): ServiceConfig {
  const draft = new Draft()
  for (const component of COMPONENTS) {
    const json = jsonOf(document, component)
    if (json !== null) draft.set(component, readSection(component.section, json))
    else if (component.path[0] === 'cluster') throw missingCluster()
    else if (component.always) draft.set(component, absentValue(component.section))
  }
  return draft.config
}

/** Value of a required component that is absent from the file. */
function absentValue(section: Section): SectionValue {
  const defaults = defaultsOf(section)
  return section.key === 'balanced' ? { ...defaults, allocateBy: LEGACY_ALLOCATE_BY } : defaults
}

function jsonOf(document: JsonObject, { path: [group, key] }: Component): JsonValue {
  const groupKey = keyIn(document, group)
  const value = groupKey === undefined ? null : (document[groupKey] ?? null)
  if (key === undefined || value === null) return value
  if (isObject(value)) return value[key] ?? null
  throw new ConfigError(
    `json: cannot unmarshal ${jsonKind(value)} into Go struct field jsonConfig.${group} of type config.jsonSection`,
    { path: [group], found: `a ${jsonKind(value)}`, allowed: 'an object' }
  )
}

function missingCluster(): ConfigError {
  return new ConfigError('cluster section failed to validate: cluster.listen_multiaddress is undefined', {
    path: ['cluster'],
    found: 'absent',
    allowed: 'the section that `ipfs-cluster-service init` writes'
  })
}

function toDocument(config: ServiceConfig, write: (section: Section, value: SectionValue) => JsonObject): JsonObject {
  const document: Record<string, Record<string, JsonValue> | JsonObject> = {}
  for (const component of COMPONENTS) {
    const value = valueOf(config, component)
    if (value === undefined) continue
    const [group, key] = component.path
    const json = write(component.section, value)
    if (key !== undefined) document[group] = { ...document[group], [key]: json }
    // Empty sections are omitted, so that the file matches the Go release until an additional option is set.
    else if (Object.keys(json).length > 0) document[group] = json
  }
  return document
}

/** Converts the path of an error, which begins with the section, to a path from the root of the document. */
function documentPath(path: readonly string[]): readonly string[] {
  const component = COMPONENTS.find(({ section }) => section.key === path[0])
  return component === undefined ? path : [...component.path, ...path.slice(1)]
}
