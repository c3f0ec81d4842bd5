import { homedir } from 'node:os'
import { join, resolve } from 'node:path'
import type { Environment } from './env.ts'

const FOLDER_NAME = '.ipfs-cluster'

/** Absolute paths of a peer's folder and its files. */
export interface PeerFolder {
  readonly path: string
  readonly service: string
  readonly identity: string
  readonly peerstore: string
  /** Peers that are never trusted, one ID per line. */
  readonly revoked: string
  readonly lock: string
}

/** Default folder of a peer. */
export function defaultFolder(env: Environment): string {
  const home = env['HOME']
  return join(home === undefined || home === '' ? homedir() : home, FOLDER_NAME)
}

/** The files of a peer folder, which may be relative to the current one. */
export function peerFolder(folder: string): PeerFolder {
  const path = resolve(folder)
  return {
    path,
    service: join(path, 'service.json'),
    identity: join(path, 'identity.json'),
    peerstore: join(path, 'peerstore'),
    revoked: join(path, 'revoked_peers'),
    lock: join(path, 'cluster.lock')
  }
}
