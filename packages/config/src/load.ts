import { dirname } from 'node:path'
import { redactUrl, shellWord } from '@ipfs-cluster/api'
import { isEncodingError, messageOf, plainLine, readUserText } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { applyEnvironment, clusterSectionOf, parseServiceConfig, sourceOf } from './service-config.ts'
import type { Environment } from './env.ts'
import { environmentNotices } from './env-notices.ts'
import { ConfigError, withFile } from './errors.ts'
import { requireOwnPaths } from './own-paths.ts'
import { fileFailure } from './files.ts'
import { checkFormat } from './format.ts'
import type { PeerDirectory } from './directory.ts'
import { identityFromJson, loadIdentity, overrideIdentity, saveIdentity } from './identity.ts'
import type { Identity } from './identity.ts'
import type { ServiceConfig } from './layout.ts'
import { noticesOf } from './notices.ts'

/** Configuration and identity of a peer. */
export interface PeerConfig {
  readonly config: ServiceConfig
  readonly identity: Identity
  readonly directory: PeerDirectory
  /** Text of the configuration, and its file or redacted URL. */
  readonly document: { readonly name: string; readonly text: string }
  /** Redacted URL of a remote configuration; absent if it is in the file itself. */
  readonly source?: string
  /** Warnings about valid but suspicious content, one line each. */
  readonly notices: readonly string[]
}

/**
 * Reads service.json and identity.json of a directory and applies the environment, by the rules of the Go release.
 *
 * @throws ConfigError if the configuration or the identity is unreadable or invalid; ClusterError `ERR_NEWER_FORMAT` if
 *   the directory has the format of a newer version
 */
export async function loadPeerConfig(
  directory: PeerDirectory,
  env: Environment,
  options: AbortOptions = {}
): Promise<PeerConfig> {
  const text = await readServiceFile(directory.service)
  await checkFormat(directory)
  const source = withFile(directory.service, () => sourceOf(text))
  const document =
    source === undefined
      ? { name: directory.service, text }
      : { name: redactUrl(source), text: await fetchConfiguration(source, options) }
  const parsed = parseServiceConfig(document.text, document.name)
  if (source !== undefined) withFile(document.name, () => requireOwnPaths(parsed, directory))
  const config = applyEnvironment(parsed, env)
  const { identity, notices } = await readIdentity(directory, text)
  return {
    config,
    identity: overrideOrFail(identity, env),
    directory,
    document,
    notices: [
      ...notices,
      ...noticesOf(document.text, document.name),
      ...environmentNotices(config, env),
      ...originNotices(config),
      ...nodeNotices(config),
      ...(config.cluster.secret === undefined ? [NO_SECRET] : [])
    ],
    ...(source === undefined ? {} : { source: document.name })
  }
}

/** Reports CORS origins that no browser sends. The Go release accepts them, so they are not an error. */
export function originNotices({ api }: ServiceConfig): string[] {
  return Object.entries(api).flatMap(([name, section]) =>
    ('corsAllowedOrigins' in section ? section.corsAllowedOrigins : [])
      .filter((origin) => !canMatch(origin.toLowerCase()))
      .map(
        (origin) =>
          `api.${name}.cors_allowed_origins: "${plainLine(redactUrl(origin))}" matches no origin. Use the form ` +
          'https://app.example.org, without a path, a trailing slash or a default port'
      )
  )
}

/** Reports settings of the embedded node that cannot work without a matching change to another setting. */
export function nodeNotices({ ipfsNode, ipfsConnector }: ServiceConfig): string[] {
  if (ipfsNode?.enabled !== true) return []
  const notices = []
  const { apiMultiaddress, s3 } = ipfsNode
  if (s3.bucket === '' && s3.endpoint + s3.region + s3.takeOver !== '') {
    notices.push('ipfs_node.s3 is ignored, so blocks stay on the local disk. Set its bucket and prefix')
  }
  const { nodeMultiaddress } = ipfsConnector.ipfshttp
  if (!canReach(nodeMultiaddress, apiMultiaddress)) {
    notices.push(
      `the embedded IPFS node listens at ${apiMultiaddress}, but the peer connects to ${nodeMultiaddress}. Set ` +
        'ipfs_connector.ipfshttp.node_multiaddress and api.ipfsproxy.node_multiaddress to the address of the node'
    )
  }
  return notices
}

function canReach(dialed: string, listening: string): boolean {
  const [, protocol = '', host, , port] = dialed.split('/')
  const [, , ownHost, , ownPort] = listening.split('/')
  return (
    port === ownPort && (host === ownHost || protocol.startsWith('dns') || ownHost === '0.0.0.0' || ownHost === '::')
  )
}

function canMatch(origin: string): boolean {
  if (origin.includes('*')) return !origin.endsWith('/')
  // Extensions and apps have other schemes, for which a URL has no origin.
  if (/^https?:/.test(origin)) return URL.parse(origin)?.origin === origin
  return origin === 'none' || origin === 'null' || origin.includes('://')
}

/** Notice for a configuration without a secret. */
export const NO_SECRET = 'Cluster secret is empty, cluster will start on unprotected network.'

/**
 * Fetches a remote configuration. Loads the HTTP client on demand, since most peers do not need it.
 *
 * @throws ConfigError with the location `source`. Its `cause` is set if there was no response
 */
export async function fetchConfiguration(source: string, options: AbortOptions = {}): Promise<string> {
  const { fetchSource } = await import('./fetch-source.ts')
  return fetchSource(source, options)
}

async function readServiceFile(path: string): Promise<string> {
  try {
    return await readUserText(path)
  } catch (err) {
    if (isEncodingError(err)) throw new ConfigError(err.message, { path: [] }, { cause: err })
    throw new ConfigError(
      fileFailure('open', path, err),
      {
        path: [],
        advice:
          'Check that the peer directory is mounted and readable. To create a new peer, run ' +
          `"ipfs-cluster-service --config ${shellWord(dirname(path))} init".`
      },
      { cause: err }
    )
  }
}

/** Reads the identity. Old directories store it in service.json, in which case it is copied to identity.json. */
async function readIdentity(
  directory: PeerDirectory,
  text: string
): Promise<{ identity: Identity; notices: string[] }> {
  const identity = await loadIdentity(directory.identity)
  if (identity !== undefined) return { identity, notices: [] }
  try {
    const old = identityFromJson(clusterSectionOf(text))
    await saveIdentity(directory.identity, old)
    return {
      identity: old,
      notices: [`NOTICE: identity information extracted from ${directory.service} and saved as ${directory.identity}.`]
    }
  } catch (err) {
    throw new ConfigError(
      `error loading identity: ${messageOf(err)}`,
      {
        path: [],
        found: `${directory.identity} is missing`,
        allowed: 'a backup of the identity.json of this peer, or a new identity from `ipfs-cluster-service init`'
      },
      { cause: err }
    )
  }
}

function overrideOrFail(identity: Identity, env: Environment): Identity {
  try {
    return overrideIdentity(identity, env)
  } catch (err) {
    const fault = err instanceof ConfigError ? err.fault : { path: [] }
    throw new ConfigError(`error applying environment variables to the identity: ${messageOf(err)}`, fault, {
      cause: err
    })
  }
}
