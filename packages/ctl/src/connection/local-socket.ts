import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { connect } from 'node:net'
import { dirname, resolve } from 'node:path'
import { LOCAL_SOCKET } from '@ipfs-cluster/api'
import type { Io } from '@ipfs-cluster/cli-kit'
import { parseEndpoint } from '@ipfs-cluster/client'
import type { Endpoint } from '@ipfs-cluster/client'

/** The peer directory of the systemd unit. */
const SYSTEM_DIRECTORY = '/var/lib/ipfs-cluster'

/** Finds the socket of a running peer on this machine that this account can open. */
export async function findLocalSocket(io: Pick<Io, 'env'>): Promise<Endpoint | undefined> {
  for (const path of socketPaths(io))
    if (existsSync(path) && (await isServed(path))) return parseEndpoint(`/unix${path}`)
  return undefined
}

/** Finds the socket at which a stopped peer of this account has listened. Such a peer leaves the directory of its socket. */
export function findFormerSocket(io: Pick<Io, 'env'>): Endpoint | undefined {
  // A path that ends in a dot exists only for those who can enter the directory.
  const path = socketPaths(io).find((each) => existsSync(`${dirname(each)}/.`))
  return path === undefined ? undefined : parseEndpoint(`/unix${path}`)
}

function socketPaths({ env }: Pick<Io, 'env'>): string[] {
  const { IPFS_CLUSTER_PATH: named, HOME: home } = env
  // The variable was meant to name a peer, so the socket of another one must not make the caller its administrator.
  if (named?.trim() === '') return []
  const directories = named ? [named] : [...(home ? [`${home}/.ipfs-cluster`] : []), SYSTEM_DIRECTORY]
  return directories.map((directory) => resolve(directory, LOCAL_SOCKET))
}

async function isServed(path: string): Promise<boolean> {
  const socket = connect(path)
  try {
    await once(socket, 'connect')
    return true
  } catch {
    return false
  } finally {
    socket.destroy()
  }
}
