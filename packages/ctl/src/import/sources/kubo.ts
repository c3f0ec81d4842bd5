import type { Multiaddr } from '@ipfs-cluster/api'
import { parseNdjson } from '@ipfs-cluster/client'
import { fieldsOf } from '../remote.ts'
import type { Remote } from '../remote.ts'
import { checkFraming, entryOf, ignoreUnavailable, MAX_ENTRY } from './entries.ts'
import type { Listing } from './interface.ts'
import { usableAddresses } from './origins.ts'

/** Returns the ID and the addresses of a node. Both are empty for a hosted RPC API that lacks the command `id`. */
export async function identifyKubo(remote: Remote): Promise<{ id: string; origins: Multiaddr[] }> {
  const { ID, Addresses } = (await remote.json('POST', '/api/v0/id', MAX_ENTRY).catch(ignoreUnavailable)) ?? {}
  return { id: typeof ID === 'string' ? ID : '', origins: usableAddresses(Addresses, remote.url) }
}

/** Lists the pins of a node through the Kubo RPC API. */
export async function* listKubo(remote: Remote, origins: Multiaddr[]): Listing {
  // In this order, a direct pin that becomes recursive between the two requests is still listed.
  yield* listType(remote, 'direct', origins)
  yield* listType(remote, 'recursive', origins)
  // Kubo can end a listing early without an error when it shuts down. It then fails to begin another one.
  for await (const _ of listType(remote, 'direct', origins)) break
}

async function* listType(remote: Remote, mode: 'direct' | 'recursive', origins: Multiaddr[]): Listing {
  const path = `/api/v0/pin/ls?type=${mode}&stream=true&names=true`
  const response = await remote.request({ method: 'POST', path, headers: { te: 'trailers' } })
  for await (const value of parseNdjson(response.body, MAX_ENTRY)) {
    const { Cid, Name, Type, Message } = fieldsOf(value)
    if (typeof Message === 'string') throw new Error(Message)
    if (Type !== 'indirect') yield entryOf(Cid, Name, { mode: Type === 'direct' ? Type : 'recursive', origins })
  }
  const error = response.trailer('x-stream-error').join('') || response.header('x-stream-error')
  if (error) throw new Error(error)
  yield* checkFraming(response)
}
