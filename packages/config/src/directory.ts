import { homedir } from 'node:os'
import { join, resolve } from 'node:path'
import { ClusterError } from '@ipfs-cluster/api'
import type { Environment } from './env.ts'

const DIRECTORY_NAME = '.ipfs-cluster'

/** Absolute paths of a peer's directory and its files. */
export interface PeerDirectory {
  readonly path: string
  readonly service: string
  readonly identity: string
  readonly peerstore: string
  /** The cluster facts: trusted and revoked peers, tags, and access requirements. */
  readonly facts: string
  /** The format number of the directory. */
  readonly format: string
  /** Directory for the socket of the REST API, which only the account of the peer can enter. */
  readonly run: string
  readonly lock: string
}

/** Home directory of the user. Undefined without both `HOME` and an entry in `/etc/passwd`, as in many containers. */
export function homeDirectory(env: Environment): string | undefined {
  try {
    return env['HOME'] || homedir()
  } catch {
    return undefined
  }
}

/**
 * Default directory of a program, in the home directory.
 *
 * @throws ClusterError `ERR_CONFIG` if the user has no home directory
 */
export function defaultDirectory(env: Environment, name: string = DIRECTORY_NAME): string {
  const home = homeDirectory(env)
  if (home !== undefined) return join(home, name)
  throw new ClusterError(
    'ERR_CONFIG',
    `cannot locate ~/${name}: this user has no home directory. Set HOME, or pass --config`
  )
}

/** The files of a peer directory, which may be relative to the current one. */
export function peerDirectory(directory: string): PeerDirectory {
  const path = resolve(directory)
  return {
    path,
    service: join(path, 'service.json'),
    identity: join(path, 'identity.json'),
    peerstore: join(path, 'peerstore'),
    facts: join(path, 'facts.json'),
    format: join(path, 'format.json'),
    run: join(path, 'run'),
    lock: join(path, 'cluster.lock')
  }
}
