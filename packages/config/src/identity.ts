import { dirname } from 'node:path'
import { generateKeyPair, privateKeyFromProtobuf, privateKeyToProtobuf } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { parsePeerId, stringify } from '@ipfs-cluster/api'
import type { JsonObject, JsonValue, PeerId } from '@ipfs-cluster/api'
import { isEncodingError, messageOf, readUserText } from '@ipfs-cluster/runtime'
import type { PrivateKey } from '@libp2p/interface'
import type { Environment } from './env.ts'
import { ConfigError } from './errors.ts'
import { fileFailure, makeDirectory, writeFileAtomic } from './files.ts'
import { isObject, jsonKind } from './schema/go-type.ts'
import { parseSecretJSON } from './redact.ts'

/** Peer ID and private key of a peer. */
export interface Identity {
  readonly id: PeerId
  readonly privateKey: PrivateKey
}

/** Creates an Ed25519 identity. */
export async function createIdentity(): Promise<Identity> {
  const privateKey = await generateKeyPair('Ed25519')
  return { id: idOf(privateKey), privateKey }
}

/** Formats identity.json with four spaces per level and no final newline. */
export function formatIdentity({ id, privateKey }: Identity): string {
  return stringify({ id, private_key: Buffer.from(privateKeyToProtobuf(privateKey)).toString('base64') }, 4)
}

/**
 * Parses identity.json.
 *
 * @throws ConfigError with Go's message, also if the ID does not match the key
 */
export function parseIdentity(text: string): Identity {
  let json: JsonValue
  try {
    json = parseSecretJSON(text)
  } catch (err) {
    throw new ConfigError(
      messageOf(err),
      { path: [], allowed: 'a JSON object with "id" and "private_key"' },
      { cause: err }
    )
  }
  if (isObject(json)) return identityFromJson(json)
  throw new ConfigError(`json: cannot unmarshal ${jsonKind(json)} into Go value of type config.identityJSON`)
}

/**
 * Reads an identity from `id` and `private_key` of a JSON object.
 *
 * @throws ConfigError if the ID or the key is invalid, or they do not match
 */
export function identityFromJson(json: JsonObject): Identity {
  const id = readId(textOf(json, 'id'))
  const privateKey = readKey(textOf(json, 'private_key'))
  if (id !== idOf(privateKey)) {
    throw new ConfigError('identity ID does not match the private_key', {
      path: ['id'],
      found: id,
      allowed: `${idOf(privateKey)}, the ID of the key`
    })
  }
  return { id, privateKey }
}

/**
 * Overrides an identity with `CLUSTER_ID` and `CLUSTER_PRIVATEKEY`, if they are set.
 *
 * @throws ConfigError if the resulting ID or key is invalid, or they do not match
 */
export function overrideIdentity(identity: Identity, env: Environment): Identity {
  const { CLUSTER_ID: id, CLUSTER_PRIVATEKEY: key } = env
  if (id === undefined && key === undefined) return identity
  const json = JSON.parse(formatIdentity(identity)) as { id: string; private_key: string }
  return identityFromJson({ id: id ?? json.id, private_key: key ?? json.private_key })
}

/**
 * Reads identity.json.
 *
 * @returns undefined if the file does not exist
 * @throws ConfigError if the file is unreadable or invalid
 */
export async function loadIdentity(path: string): Promise<Identity | undefined> {
  try {
    return parseIdentity(await readUserText(path))
  } catch (err) {
    if ((err as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    if (isEncodingError(err))
      throw new ConfigError(`error loading identity: ${err.message}`, { path: [] }, { cause: err })
    const reason = err instanceof ConfigError ? err.message : fileFailure('open', path, err)
    const fault = err instanceof ConfigError ? err.fault : { path: [] }
    const error = new ConfigError(`error loading identity from ${path}: ${reason}`, fault, { cause: err })
    error.file = path
    throw error
  }
}

/** Writes identity.json, readable only for its owner. */
export async function saveIdentity(path: string, identity: Identity): Promise<void> {
  await makeDirectory(dirname(path))
  await writeFileAtomic(path, formatIdentity(identity), 0o600)
}

function idOf(privateKey: PrivateKey): PeerId {
  return peerIdFromPrivateKey(privateKey).toString()
}

function textOf(json: JsonObject, key: string): string {
  const value = json[key] ?? ''
  if (typeof value === 'string') return value
  throw new ConfigError(
    `json: cannot unmarshal ${jsonKind(value)} into Go struct field identityJSON.${key} of type string`,
    {
      path: [key],
      found: `a ${jsonKind(value)}`,
      allowed: 'a string'
    }
  )
}

function readId(text: string): PeerId {
  try {
    return parsePeerId(text)
  } catch (err) {
    throw new ConfigError(
      `error decoding cluster ID: ${messageOf(err)}`,
      {
        path: ['id'],
        found: JSON.stringify(text),
        allowed: 'a peer ID such as "12D3KooW..."'
      },
      { cause: err }
    )
  }
}

function readKey(text: string): PrivateKey {
  const fault = { path: ['private_key'], allowed: 'a private key as base64' }
  const invalid =
    /[^A-Za-z0-9+/=]/.exec(text)?.index ?? (text.length % 4 === 0 ? undefined : text.length - (text.length % 4))
  if (invalid !== undefined)
    throw new ConfigError(`error decoding private_key: illegal base64 data at input byte ${invalid}`, fault)
  try {
    return privateKeyFromProtobuf(Buffer.from(text, 'base64'))
  } catch (err) {
    throw new ConfigError(`error parsing private_key ID: ${messageOf(err)}`, fault, { cause: err })
  }
}
