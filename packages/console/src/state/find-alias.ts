import type { Alias } from '@ipfs-cluster/api'
import { hasCode } from '@ipfs-cluster/client'
import { newestVersion } from '../logic/aliases.ts'
import { client } from './api.ts'

/** Loads an alias. Undefined if it does not exist, or has no content that a version could replace. */
export async function findAlias(name: string): Promise<Alias | undefined> {
  try {
    const alias = await client.value.aliases.get(name)
    return newestVersion(alias) && alias
  } catch (error) {
    if (hasCode(error, 'ERR_UNKNOWN_ALIAS')) return undefined
    throw error
  }
}
