import {
  ACTIONS,
  AddedOutput,
  BlockQuery,
  ClusterError,
  MAX_QUERIED_BLOCKS,
  MissingBlocks,
  Privacy,
  REDUNDANCIES
} from '@ipfs-cluster/api'
import type { Redundancy } from '@ipfs-cluster/api'
import type { Cluster } from '@ipfs-cluster/core'
import { document, empty, lines } from '../../reply/reply.ts'
import type { QueryGroup, Route } from '../../routing/route.ts'
import { addReply } from '../add/add-reply.ts'
import { withExpiryWarning } from '../add/expiry-warning.ts'
import { awaitFirst } from '../add/peek.ts'
import * as schemas from '../openapi/schemas.ts'
import { addParams, cidParameter, ignoredAddParams } from '../parameters.ts'
import { BAD_ARGUMENT, clusterRoute, DENIED, FAILED, OWNED } from '../route.ts'
import { mapStream } from '../streams.ts'
import { parseStrict, readText } from '../../routing/body.ts'

/** Maximum size of a block query in bytes, which is enough for CIDs with the longest digests. */
const MAX_QUERY_BYTES = 256 * MAX_QUERIED_BLOCKS

const redundancyLevel: QueryGroup<Redundancy> = {
  parameters: [
    {
      name: 'redundancy',
      type: 'string',
      choices: REDUNDANCIES,
      default: 'standard',
      doc: 'Erasure coding level, as for `POST /add`. Use `none` to convert the pin back to replication'
    }
  ],
  read: (query) => {
    const text = query.get('redundancy') ?? 'standard'
    const level = REDUNDANCIES.find((each) => each === text)
    if (level === undefined) throw new ClusterError('ERR_BAD_REQUEST', 'redundancy parameter is invalid')
    return level
  }
}

/** Routes that add content (docs/dev/spec/rest.md#6-post-add). */
export const addRoutes: readonly Route<Cluster>[] = [
  clusterRoute({
    name: 'add',
    method: 'POST',
    path: '/add',
    access: ACTIONS.add,
    summary: 'Uploads files or a CAR archive, and pins the content',
    query: { params: addParams },
    body: {
      contentType: 'multipart/form-data',
      doc: 'One body part for each file, directory or symbolic link. File names must be percent-encoded',
      type: schemas.upload
    },
    responses: [
      {
        status: 200,
        doc: 'With `stream-channels=false`, an array with one object for each added entry, ending with the root',
        type: AddedOutput,
        form: 'list'
      },
      { status: 200, doc: 'Otherwise, a stream of those objects', type: AddedOutput, form: 'lines' }
    ],
    errors: {
      400: BAD_ARGUMENT,
      409: OWNED,
      410: DENIED,
      422: 'With `format=blocks`, no holder has all blocks that the upload omits',
      500: `${FAILED}. Errors that occur after the stream has started are reported in an HTTP trailer instead`
    },
    handle: (cluster, { params }, request) =>
      addReply(params.expireAt.isZero ? cluster : withExpiryWarning(cluster), params, request, AddedOutput.toLine)
  }),
  clusterRoute({
    name: 'privacy',
    method: 'GET',
    path: '/privacy',
    access: ACTIONS.add,
    isExtension: true,
    summary: 'Reports whether the IPFS nodes would publish an upload. If that is unknown, the cluster counts as public',
    responses: [{ status: 200, doc: 'The privacy of the cluster', type: Privacy }],
    errors: { 500: FAILED },
    handle: async (cluster, _values, { signal }) => document(Privacy.toText(await cluster.privacy({ signal })))
  }),
  clusterRoute({
    name: 'missingBlocks',
    method: 'POST',
    path: '/add/missing',
    access: ACTIONS.add,
    isExtension: true,
    summary:
      'Finds the blocks that an upload with `format=blocks` has to include. Without `holders`, it selects the peers ' +
      'for the upload first. Without `alias`, it also requires the permission `content:read`',
    query: { params: addParams, ignored: ignoredAddParams },
    body: { contentType: 'application/json', doc: 'The blocks of the upload', type: BlockQuery },
    responses: [{ status: 200, doc: 'The missing blocks', type: MissingBlocks }],
    errors: {
      400: BAD_ARGUMENT,
      404: 'The user does not exist',
      409: 'The alias does not match `if-cid`, `if-seen` or `source`, or has too many pending versions',
      410: DENIED,
      500: FAILED
    },
    async handle(cluster, { params }, request) {
      const { cids, recursive } = parseStrict(
        (await readText(request, MAX_QUERY_BYTES)) || '{}',
        BlockQuery,
        'the request body'
      )
      return document(
        MissingBlocks.toText(await cluster.missingBlocks(cids, params, { recursive, signal: request.signal }))
      )
    }
  }),
  clusterRoute({
    name: 'convert',
    method: 'POST',
    path: '/erasure/{cid}/convert',
    access: ACTIONS.convert,
    isExtension: true,
    summary:
      'Converts a pin to erasure coding, or back to replication. The existing data is kept until the conversion ' +
      'is complete',
    params: { cid: cidParameter },
    query: { redundancy: redundancyLevel },
    responses: [
      {
        status: 200,
        doc: 'A stream of progress updates, followed by the result',
        type: AddedOutput,
        form: 'lines'
      }
    ],
    errors: { 400: BAD_ARGUMENT, 404: 'The CID is not pinned', 500: FAILED },
    handle: async (cluster, { cid, redundancy }, { signal }) => {
      // Errors of the content get their own status, because nothing was sent yet.
      const outputs = await awaitFirst(cluster.convert(cid, redundancy, { signal }))
      return outputs === undefined ? empty() : lines(mapStream(outputs, AddedOutput.toLine))
    }
  })
]
