import { ACTIONS, LostBlocks, ReplicaCheckInfo } from '@ipfs-cluster/api'
import type { Cluster } from '@ipfs-cluster/core'
import { document, lines } from '../../reply/reply.ts'
import { readStrict } from '../../routing/body.ts'
import { flag } from '../../routing/route.ts'
import type { ResponseDoc, Route } from '../../routing/route.ts'
import { cidParameter } from '../parameters.ts'
import { BAD_ARGUMENT, clusterRoute, FAILED } from '../route.ts'
import { mapStream } from '../streams.ts'

const CHECKS: ResponseDoc = {
  status: 200,
  doc: 'A stream with one result for each replica. Closing the connection cancels the checks',
  type: ReplicaCheckInfo,
  form: 'lines'
}

/** Routes that verify and repair the stored blocks of pins. */
export const verifyRoutes: readonly Route<Cluster>[] = [
  clusterRoute({
    name: 'verifyPins',
    method: 'POST',
    path: '/verify',
    access: ACTIONS.verify,
    isExtension: true,
    summary: 'Verifies the blocks of all pins on the peers that store them, and repairs corrupt and missing blocks',
    responses: [CHECKS, { status: 204, doc: 'The pinset is empty' }],
    errors: { 500: FAILED },
    handle: (cluster, _values, { signal }) =>
      lines(mapStream(cluster.verify(undefined, { signal }), ReplicaCheckInfo.toLine))
  }),
  clusterRoute({
    name: 'verifyPin',
    method: 'POST',
    path: '/verify/{cid}',
    access: ACTIONS.verify,
    isExtension: true,
    summary: 'Verifies the blocks of one pin on the peers that store it, and repairs corrupt and missing blocks',
    params: { cid: cidParameter },
    responses: [CHECKS],
    errors: { 400: BAD_ARGUMENT, 404: 'The CID is not pinned', 500: FAILED },
    handle: (cluster, { cid }, { signal }) => lines(mapStream(cluster.verify(cid, { signal }), ReplicaCheckInfo.toLine))
  }),
  clusterRoute({
    name: 'acceptLoss',
    method: 'POST',
    path: '/verify/{cid}/accept-loss',
    access: ACTIONS['accept-loss'],
    isExtension: true,
    summary:
      'Accepts the loss of blocks that no peer has. Every pin that links them then counts as healthy without them',
    params: { cid: cidParameter },
    query: { dryRun: flag('dry-run', 'Only check that no peer has the blocks') },
    body: {
      contentType: 'application/json',
      doc: 'Blocks that the verification of the pin could not repair',
      type: LostBlocks
    },
    responses: [{ status: 200, doc: 'The blocks whose loss is accepted', type: LostBlocks }],
    errors: {
      400: BAD_ARGUMENT,
      404: 'The CID is not pinned',
      409: 'A peer has or may have one of the blocks, or the cluster needs `peers upgrade`',
      500: FAILED
    },
    handle: async (cluster, { cid, dryRun }, request) => {
      const { blocks } = await readStrict(request, LostBlocks)
      return document(LostBlocks.toText(await cluster.acceptLoss(cid, blocks, { dryRun, signal: request.signal })))
    }
  })
]
