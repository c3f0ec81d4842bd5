import { cidToText, quote } from '@ipfs-cluster/api'
import type { GlobalRepoGc } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/utils'
import { document } from '../../common/reply.ts'
import type { LinesReply } from '../../common/reply.ts'
import { flag } from '../../common/route.ts'
import type { Route } from '../../common/route.ts'
import { ItemErrors } from '../item-errors.ts'
import { FAILED, proxyRoute } from '../route.ts'
import type { ProxyContext } from '../route.ts'

const STAT = '/api/v0/repo/stat'
const MAX_UINT64 = 2n ** 64n - 1n

/** Repository statistics of a node besides the sizes. */
interface NodeRepo {
  NumObjects?: number
  RepoPath?: string
  Version?: string
}

const sizeOnlyFlag = flag('size-only', 'Return only the sizes, which is faster')
const streamErrorsFlag = flag('stream-errors', 'Send errors in the lines')

/** Commands over the repositories of all peers. */
export const repoRoutes: readonly Route<ProxyContext>[] = [
  proxyRoute({
    name: 'repoStat',
    method: 'POST',
    path: STAT,
    summary: 'Shows the repository sizes of all peers together, and other statistics of the IPFS node behind the proxy',
    query: { sizeOnly: sizeOnlyFlag },
    responses: [{ status: 200, doc: 'The sum over all peers that responded', type: 'RepoStat' }],
    errors: { 500: FAILED },
    handle: async ({ cluster, node, logger }, { sizeOnly }, { signal }) => {
      const nodeRepo = async (): Promise<NodeRepo> => {
        try {
          return await node.json<NodeRepo>(STAT, { signal })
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
  proxyRoute({
    name: 'repoGc',
    method: 'POST',
    path: '/api/v0/repo/gc',
    summary: 'Collects garbage on the IPFS nodes of all peers',
    query: { streamErrors: streamErrorsFlag },
    responses: [{ status: 200, doc: 'The removed blocks', type: 'RepoGcKey', form: 'lines' }],
    errors: { 500: FAILED },
    handle: async ({ cluster, logger }, { streamErrors }, { signal }): Promise<LinesReply> => {
      const collected = await cluster.members.repoGc({ signal })
      for (const { peer, error } of Object.values(collected.peerMap)) {
        if (error !== '') logger.error(`${peer} failed to collect garbage: ${error}`)
      }
      return { kind: 'lines', status: 200, eager: true, lines: gcLines(collected, streamErrors) }
    }
  })
]

async function* gcLines({ peerMap }: GlobalRepoGc, streamErrors: boolean): AsyncGenerator<string, void, undefined> {
  const errors = new ItemErrors()
  for (const { keys } of Object.values(peerMap)) {
    for (const { key, error } of keys) {
      const errorMember = streamErrors && error !== '' ? `,"Error":${quote(error)}` : ''
      yield `{"Key":${key === null ? 'null' : `{"/":"${cidToText(key)}"}`}${errorMember}}\n`
      if (!streamErrors && error !== '') errors.add(error)
    }
  }
  errors.throwAsOne()
}

function describe({ NumObjects = 0, RepoPath = '', Version = '' }: NodeRepo): string {
  return `"NumObjects":${NumObjects},"RepoPath":${quote(RepoPath)},"Version":${quote(Version)}`
}

/** Kubo's value for no limit, 2^64-1, is also the largest that clients can parse. */
function limited(size: bigint): bigint {
  return size > MAX_UINT64 ? MAX_UINT64 : size
}
