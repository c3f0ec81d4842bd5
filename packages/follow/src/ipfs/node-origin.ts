/** Records why a follower has its IPFS node, because only an automatic choice may be revised. */
import { readFile } from 'node:fs/promises'
import { writeFileAtomic } from '@ipfs-cluster/config'
import type { FollowerDirectory } from '../directory.ts'

const ORIGINS = ['automatic', 'requested', 'invitation'] as const

/**
 * - `automatic`: the follower has chosen its embedded node;
 * - `requested`: the user has, or a private invitation;
 * - `invitation`: a public invitation has created the follower, which has not chosen the embedded node so far.
 */
export type NodeOrigin = (typeof ORIGINS)[number]

/** @returns undefined if there is no record, as in the directory of an earlier version */
export async function readNodeOrigin({ nodeOrigin }: FollowerDirectory): Promise<NodeOrigin | undefined> {
  const text = await readFile(nodeOrigin, 'utf8').catch(() => '')
  return ORIGINS.find((origin) => origin === text)
}

export function saveNodeOrigin({ nodeOrigin }: FollowerDirectory, origin: NodeOrigin): Promise<void> {
  return writeFileAtomic(nodeOrigin, origin, 0o600)
}
