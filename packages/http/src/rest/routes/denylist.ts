import { ACTIONS, Denial, DenyResult } from '@ipfs-cluster/api'
import type { Cluster } from '@ipfs-cluster/core'
import { document, empty, lines } from '../../reply/reply.ts'
import { flag } from '../../routing/route.ts'
import type { QueryGroup, Route } from '../../routing/route.ts'
import { awaitFirst } from '../add/peek.ts'
import * as schemas from '../openapi/schemas.ts'
import { cidParameter } from '../parameters.ts'
import { BAD_ARGUMENT, clusterRoute, FAILED } from '../route.ts'
import { mapStream } from '../streams.ts'

const reason: QueryGroup<string | undefined> = {
  parameters: [
    { name: 'reason', type: 'string', doc: 'Note for operators. By default, an existing entry keeps its reason' }
  ],
  read: (query) => query.get('reason') ?? undefined
}

/** Routes for the denylist of the cluster. */
export const denylistRoutes: readonly Route<Cluster>[] = [
  clusterRoute({
    name: 'denylist',
    method: 'GET',
    path: '/denylist',
    access: 'cluster:read',
    isExtension: true,
    summary: 'Lists the denied CIDs. The rules of `.deny` files are not included',
    responses: [
      { status: 200, doc: 'A stream of entries', type: Denial, form: 'lines' },
      { status: 204, doc: 'No CID is denied' }
    ],
    errors: { 500: FAILED },
    handle: ({ denylist }, _values, { signal }) => lines(mapStream(denylist.list({ signal }), Denial.toLine))
  }),
  clusterRoute({
    name: 'denylistExport',
    method: 'GET',
    path: '/denylist/export',
    access: 'cluster:read',
    isExtension: true,
    summary: 'Exports the denied CIDs as a `.deny` file (IPIP-383) for Kubo and followers',
    query: { hashed: flag('hashed', 'Write double hashes, which do not reveal the CIDs') },
    responses: [{ status: 200, doc: 'The file', type: schemas.bytes, contentType: 'text/plain' }],
    errors: { 500: FAILED, 503: 'The records of this peer are incomplete' },
    handle: async ({ denylist }, { hashed }, { signal }) => {
      const all = mapStream(denylist.export({ hashed, signal }), (text) => Buffer.from(text))
      const bytes = (await awaitFirst(all)) ?? all
      return { kind: 'bytes', status: 200, bytes, contentType: 'text/plain', ownContentType: true }
    }
  }),
  clusterRoute({
    name: 'deny',
    method: 'PUT',
    path: '/denylist/{cid}',
    access: ACTIONS.deny,
    isExtension: true,
    summary: 'Denies all CIDs with the multihash of a CID. The trusted peers then refuse to pin and to serve them',
    params: { cid: cidParameter },
    query: { reason, unpin: flag('unpin', 'Also remove the pins of the content, and fail the requests of users') },
    responses: [{ status: 200, doc: 'The entry, and the pins of the content', type: DenyResult }],
    errors: { 400: BAD_ARGUMENT, 500: FAILED },
    handle: async ({ denylist }, { cid, ...options }, { signal }) =>
      document(DenyResult.toText(await denylist.add(cid, { ...options, signal })))
  }),
  clusterRoute({
    name: 'denylistRemove',
    method: 'DELETE',
    path: '/denylist/{cid}',
    access: ACTIONS['remove-denial'],
    isExtension: true,
    summary: 'Removes a CID from the denylist. Removed pins are not restored',
    params: { cid: cidParameter },
    responses: [{ status: 204, doc: 'The entry was removed' }],
    errors: { 400: BAD_ARGUMENT, 404: 'The CID is not on the denylist', 500: FAILED },
    handle: async ({ denylist }, { cid }, { signal }) => {
      await denylist.remove(cid, { signal })
      return empty()
    }
  })
]
