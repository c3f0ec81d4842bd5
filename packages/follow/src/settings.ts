import { formatByteSize, stringify } from '@ipfs-cluster/api'
import type { JsonObject, JsonValue, Multiaddr } from '@ipfs-cluster/api'
import {
  ConfigError,
  defaultServiceConfig,
  fileFailure,
  formatServiceConfig,
  parseSecretJSON,
  parseServiceConfig,
  writeFileAtomic
} from '@ipfs-cluster/config'
import type { IpfsNodeConfig, PeerDirectory, ServiceConfig } from '@ipfs-cluster/config'
import { isEncodingError, messageOf, readUserText } from '@ipfs-cluster/runtime'
import { ALLOWED_BUDGET, parseBudget } from './budget.ts'
import { exists } from './files.ts'

/** Content of a follower's service.json. */
export interface FollowerSettings {
  /** Source of the configuration; empty if service.json is the configuration itself. */
  readonly source: string
  /** The embedded IPFS node, once it has been chosen. Go peers ignore it. */
  readonly ipfsNode?: IpfsNodeConfig | undefined
  /** Password of the embedded node, under the same key as in the configuration of other peers. */
  readonly authSecret?: string | undefined
  /** Listen addresses that replace the published ones, whose ports were in use. */
  readonly listenMultiaddress?: readonly Multiaddr[] | undefined
  /** The storage budget in bytes. If absent, the follower stores every pin. */
  readonly budget?: number | undefined
}

/** The default configuration. */
export function baseConfig(): ServiceConfig {
  return defaultServiceConfig({ consensus: 'crdt', datastore: 'leveldb', ipfsNode: true })
}

/** @throws ConfigError if service.json is unreadable or invalid */
export async function readSettings({ service }: PeerDirectory): Promise<FollowerSettings> {
  const {
    source,
    ipfs_node: ipfsNode,
    ipfs_connector: connector,
    listen_multiaddress: listen,
    storage_budget: budget
  } = await readDocument(service)
  const secret = ipfshttpOf(connector)['auth_secret']
  return {
    source: typeof source === 'string' ? source : '',
    ...(ipfsNode !== undefined && { ipfsNode: parseWith({ ipfs_node: ipfsNode }, service).ipfsNode }),
    ...(secret !== undefined && { authSecret: readAuthSecret(secret, service) }),
    ...(listen !== undefined && { listenMultiaddress: readListen(listen, service) }),
    ...(budget !== undefined && { budget: readBudget(budget, service) })
  }
}

/**
 * Writes settings into service.json, and keeps its other content, which may be the configuration itself. Only the owner
 * of the file can read it, because it contains passwords.
 */
export async function writeSettings({ service }: PeerDirectory, settings: Partial<FollowerSettings>): Promise<void> {
  const { source, ipfsNode, authSecret, listenMultiaddress: listen, budget } = settings
  const stored = (await exists(service)) ? await readDocument(service) : {}
  const connector = stored['ipfs_connector']
  const document = {
    ...stored,
    ...(source !== undefined && { source }),
    ...(ipfsNode && { ipfs_node: ipfsNodeToJson(ipfsNode) }),
    ...(authSecret !== undefined && {
      ipfs_connector: { ...objectOf(connector), ipfshttp: { ...ipfshttpOf(connector), auth_secret: authSecret } }
    }),
    ...(listen && { listen_multiaddress: [...listen] }),
    ...(budget !== undefined && { storage_budget: formatByteSize(budget) })
  }
  await writeFileAtomic(service, stringify(document, 2), 0o600)
}

async function readDocument(service: string): Promise<JsonObject> {
  const text = await readUserText(service).catch((err: unknown) => {
    if (isEncodingError(err)) throw new ConfigError(err.message, { path: [] }, { cause: err })
    const fault = { path: [], allowed: 'a file created by `ipfs-cluster-follow NAME init`' }
    throw new ConfigError(fileFailure('open', service, err), fault, { cause: err })
  })
  const document = parseDocument(text, service)
  if (isObject(document)) return document
  throw notSettings(`${service} is not a JSON object`)
}

function parseDocument(text: string, service: string): JsonValue {
  try {
    return parseSecretJSON(text)
  } catch (err) {
    throw notSettings(`${service}: ${messageOf(err)}`, err)
  }
}

function notSettings(message: string, cause?: unknown): ConfigError {
  return new ConfigError(message, { path: [], allowed: '{ "source": "URL" }' }, { cause })
}

function isObject(value: JsonValue): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

function objectOf(value: JsonValue = null): JsonObject {
  return isObject(value) ? value : {}
}

function ipfshttpOf(connector: JsonValue | undefined): JsonObject {
  return objectOf(objectOf(connector)['ipfshttp'])
}

function readAuthSecret(value: JsonValue, file: string): string {
  const ipfshttp = { ...ipfshttpOf(defaultDocument()['ipfs_connector']), auth_secret: value }
  return parseWith({ ipfs_connector: { ipfshttp } }, file).ipfsConnector.ipfshttp.authSecret
}

function readBudget(value: JsonValue, file: string): number {
  const budget = typeof value === 'string' ? parseBudget(value) : undefined
  if (budget !== undefined) return budget
  const fault = { path: ['storage_budget'], found: stringify(value), allowed: ALLOWED_BUDGET }
  throw new ConfigError(`${file}: invalid storage_budget`, fault)
}

function readListen(addresses: JsonValue, file: string): readonly Multiaddr[] {
  const { cluster } = defaultDocument()
  const sections = { cluster: { ...(cluster as JsonObject), listen_multiaddress: addresses } }
  return parseWith(sections, file).cluster.listenMultiaddress
}

/** Parses and validates sections as parts of a default configuration. */
function parseWith(sections: JsonObject, file: string): ServiceConfig {
  return parseServiceConfig(stringify({ ...defaultDocument(), ...sections }), file)
}

function defaultDocument(): JsonObject {
  return JSON.parse(formatServiceConfig(baseConfig())) as JsonObject
}

function ipfsNodeToJson(ipfsNode: IpfsNodeConfig): JsonValue {
  const whole = JSON.parse(formatServiceConfig({ ...baseConfig(), ipfsNode })) as Record<string, JsonValue>
  return whole['ipfs_node'] ?? null
}
