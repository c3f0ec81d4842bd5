import { ACTIONS, cidToText, quote } from '@ipfs-cluster/api'
import type { RepoGc } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import { document } from '../../reply/reply.ts'
import type { LinesReply } from '../../reply/reply.ts'
import type { Route } from '../../routing/route.ts'
import type { CommandQuery } from '../command-query.ts'
import { ItemErrors } from '../item-errors.ts'
import { commandRoutes } from '../route.ts'
import type { ProxyContext } from '../route.ts'

const STAT = '/api/v0/repo/stat'
const MAX_UINT64 = 2n ** 64n - 1n

/** Repository statistics of a node besides the sizes. */
interface NodeRepo {
  NumObjects?: number
  RepoPath?: string
  Version?: string
}

/** Commands over the repositories of all peers. */
export const repoRoutes: readonly Route<ProxyContext>[] = [
  ...commandRoutes({
    name: 'repoStat',
    command: 'repo/stat',
    access: 'cluster:read',
    summary: 'Shows the repository sizes of all peers together, and other statistics of the IPFS node behind the proxy',
    handle: async ({ cluster, node, logger }, { raw, query, signal }) => {
      const sizeOnly = query.bool('size-only') === true
      const nodeRepo = async (): Promise<NodeRepo> => {
        try {
          return await node.json<NodeRepo>(STAT, node.credentialsFor(raw), { signal })
        } catch (err) {
          signal.throwIfAborted()
          logger.warn(`cannot read the repository statistics of the IPFS node: ${messageOf(err)}`)
          return {}
        }
      }
      const [{ repoSize, storageMax }, repo] = await Promise.all([
        cluster.members.repoStat({ signal }),
        sizeOnly ? {} : nodeRepo()
      ])
      const sizes = `"RepoSize":${limited(repoSize)},"StorageMax":${limited(storageMax)}`
      return document(sizeOnly ? `{${sizes}}` : `{${sizes},${describe(repo)}}`)
    }
  }),
  ...commandRoutes({
    name: 'repoGc',
    command: 'repo/gc',
    access: ACTIONS['repo-gc'],
    summary: 'Collects garbage on the IPFS nodes of all peers',
    handle: async ({ cluster }, { query, signal }): Promise<LinesReply> => {
      const collected = cluster.members.repoGc({ signal })
      return { kind: 'lines', status: 200, eager: true, lines: gcLines(collected, query) }
    }
  })
]

async function* gcLines(parts: AsyncIterable<RepoGc>, query: CommandQuery): AsyncGenerator<string, void, undefined> {
  const streamErrors = query.bool('stream-errors') === true
  // Kubo ignores `silent` if it streams errors.
  const isSilent = query.bool('silent') === true && !streamErrors
  const errors = new ItemErrors()
  for await (const { peer, peername, keys, error: peerError } of parts) {
    if (peerError !== '') errors.add(`peer ${peername || peer}: ${peerError}`)
    for (const { key, error } of keys) {
      const errorMember = streamErrors && error !== '' ? `,"Error":${quote(error)}` : ''
      if (!isSilent) yield `{"Key":${key === null ? 'null' : `{"/":"${cidToText(key)}"}`}${errorMember}}\n`
      if (!streamErrors && error !== '') errors.add(error)
    }
  }
  errors.throwAsOne()
}

function describe({ NumObjects = 0, RepoPath = '', Version = '' }: NodeRepo): string {
  return `"NumObjects":${NumObjects},"RepoPath":${quote(RepoPath)},"Version":${quote(Version)}`
}

/** Clamps a size to 2^64-1, which is Kubo's value for no limit, and the largest value that clients can parse. */
function limited(size: bigint): bigint {
  return size > MAX_UINT64 ? MAX_UINT64 : size
}
