import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { connect } from 'node:net'
import { resolve } from 'node:path'
import { LOCAL_SOCKET } from '@ipfs-cluster/api'
import type { Io } from '@ipfs-cluster/cli-kit'
import { parseEndpoint } from '@ipfs-cluster/client'
import type { Endpoint } from '@ipfs-cluster/client'

/** The peer directory of the systemd unit. */
const SYSTEM_DIRECTORY = '/var/lib/ipfs-cluster'

/** Finds the socket of a running peer on this machine that this account can open. */
export async function findLocalSocket({ env }: Pick<Io, 'env'>): Promise<Endpoint | undefined> {
  const { IPFS_CLUSTER_PATH: named, HOME: home } = env
  // The variable was meant to name a peer, so the socket of another one must not make the caller its administrator.
  if (named?.trim() === '') return undefined
  const directories = named ? [named] : [...(home ? [`${home}/.ipfs-cluster`] : []), SYSTEM_DIRECTORY]
  for (const path of directories.map((directory) => resolve(directory, LOCAL_SOCKET)))
    if (existsSync(path) && (await isServed(path))) return parseEndpoint(`/unix${path}`)
  return undefined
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
