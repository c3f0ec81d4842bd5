import { stat } from 'node:fs/promises'
import { redactUrl } from '@ipfs-cluster/api'
import { fetchConfiguration, requireOwnPaths, resetForeignPaths, withFile, writeFileAtomic } from '@ipfs-cluster/config'
import type { ServiceConfig } from '@ipfs-cluster/config'
import { readUserText } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { FollowerDirectory } from '../directory.ts'
import { readTemplate } from './follower-config.ts'

/** A published configuration. */
export interface Template {
  readonly config: ServiceConfig
  /** The text of the configuration, if it was fetched in this run. */
  readonly text?: string
  /** Set for a cached copy: when the copy was fetched, and why the current configuration could not be used. */
  readonly stale?: { readonly since: Date; readonly reason: unknown }
}

/**
 * Fetches the configuration. Falls back to the copy of an earlier run if that fails, or the configuration is invalid.
 *
 * @param url - empty if service.json is the configuration itself
 * @throws ConfigError if there is no copy either
 */
export async function loadTemplate(
  directory: FollowerDirectory,
  url: string,
  options: AbortOptions = {}
): Promise<Template> {
  if (url === '') return { config: readTemplate(await readUserText(directory.service), directory.service) }
  try {
    const text = await fetchConfiguration(url, options)
    return { config: readPublished(text, redactUrl(url), directory), text }
  } catch (reason) {
    options.signal?.throwIfAborted()
    const copy = await readCopy(directory, reason)
    if (copy === undefined) throw reason
    return copy
  }
}

/**
 * Saves a copy for use while the source is unavailable. Only its owner can read it, because it contains the cluster
 * secret.
 */
export async function saveCopy({ template }: FollowerDirectory, { text }: Template): Promise<void> {
  if (text !== undefined) await writeFileAtomic(template, text, 0o600)
}

/** Reads the copy of the last fetched configuration; undefined if there is none. */
export async function readCopy(directory: FollowerDirectory, reason: unknown): Promise<Template | undefined> {
  const path = directory.template
  try {
    const config = readPublished(await readUserText(path), path, directory)
    return { config, stale: { since: (await stat(path)).mtime, reason } }
  } catch {
    return undefined
  }
}

/**
 * Parses an untrusted configuration. Paths outside the directory of the peer are reset to their defaults.
 */
function readPublished(text: string, file: string, directory: FollowerDirectory): ServiceConfig {
  const config = readTemplate(text, file)
  resetForeignPaths(config, directory)
  // The API and IPFS node sections are not checked, because a follower does not use their paths.
  withFile(file, () => requireOwnPaths({ ...config, api: {}, ipfsNode: undefined }, directory))
  return config
}
