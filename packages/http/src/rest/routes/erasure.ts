import { CodedItemInfo, CodedStatusInfo, ShardCheckInfo, ShardRepairInfo } from '@ipfs-cluster/api'
import type { Cluster } from '@ipfs-cluster/core/peer'
import { document, lines } from '../../reply/reply.ts'
import { flag } from '../../routing/route.ts'
import type { ResponseDoc, Route, RouteDoc } from '../../routing/route.ts'
import { cidParameter } from '../parameters.ts'
import { BAD_ARGUMENT, clusterRoute, FAILED } from '../route.ts'
import { mapStream } from '../streams.ts'

const NOT_CODED = 'The CID is not pinned, or not erasure-coded'

const NONE: ResponseDoc = { status: 204, doc: 'There are none' }
const CHECKS: readonly ResponseDoc[] = [
  { status: 200, doc: 'The result for each shard and peer', type: ShardCheckInfo, form: 'lines' },
  NONE
]
const REPAIRS: readonly ResponseDoc[] = [
  { status: 200, doc: 'The repair of each shard that needs one', type: ShardRepairInfo, form: 'lines' },
  { status: 204, doc: 'There is nothing to repair' }
]

const atRiskFlag = flag('at-risk', 'Leave out items that are whole')
const dryRunFlag = flag('dry-run', 'Only show the repairs')

/** Routes that list, check and repair erasure-coded items. */
export const erasureRoutes: readonly Route<Cluster>[] = [
  clusterRoute({
    name: 'codedItems',
    method: 'GET',
    path: '/erasure',
    isExtension: true,
    summary: 'Lists erasure-coded items with the losses that they tolerate; polls the other peers',
    query: { atRisk: atRiskFlag },
    responses: [{ status: 200, doc: 'The items', type: CodedItemInfo, form: 'lines' }, NONE],
    errors: { 500: FAILED },
    handle: ({ erasure }, { atRisk }, { signal }) => {
      const items = erasure.items({ signal })
      return lines(mapStream(atRisk ? withoutWhole(items) : items, CodedItemInfo.toLine))
    }
  }),
  clusterRoute({
    name: 'codedStatus',
    method: 'GET',
    path: '/erasure/{cid}',
    isExtension: true,
    summary: 'Shows the peers of each shard of an erasure-coded item, and the losses that it tolerates',
    params: { cid: cidParameter },
    responses: [{ status: 200, doc: 'The item with its shards', type: CodedStatusInfo }],
    errors: { 400: BAD_ARGUMENT, 404: NOT_CODED, 500: FAILED },
    handle: async ({ erasure }, { cid }, { signal }) =>
      document(CodedStatusInfo.toText(await erasure.status(cid, { signal })))
  }),
  clusterRoute({
    name: 'checkCodedItems',
    method: 'POST',
    path: '/erasure/check',
    isExtension: true,
    summary: 'Makes all peers read and verify their shards',
    responses: CHECKS,
    errors: { 500: FAILED },
    handle: ({ erasure }, _values, { signal }) =>
      lines(mapStream(erasure.check(undefined, { signal }), ShardCheckInfo.toLine))
  }),
  clusterRoute({
    name: 'checkCodedItem',
    method: 'POST',
    path: '/erasure/{cid}/check',
    isExtension: true,
    summary: 'Makes the peers of an erasure-coded item read and verify its shards',
    params: { cid: cidParameter },
    responses: CHECKS,
    errors: { 400: BAD_ARGUMENT, 404: NOT_CODED, 500: FAILED },
    handle: ({ erasure }, { cid }, { signal }) =>
      lines(mapStream(erasure.check(cid, { signal }), ShardCheckInfo.toLine))
  }),
  repairAll({
    name: 'repairCodedItems',
    path: '/erasure/repair',
    summary: 'Rebuilds lost and damaged shards of all erasure-coded items now, even if automatic repair is off'
  }),
  repairAll({ name: 'ecrecovery', path: '/ecrecovery', summary: 'Alias of `/erasure/repair`' }),
  clusterRoute({
    name: 'repairCodedItem',
    method: 'POST',
    path: '/erasure/{cid}/repair',
    isExtension: true,
    summary: 'Rebuilds lost and damaged shards of an erasure-coded item now, even if automatic repair is off',
    params: { cid: cidParameter },
    query: { isDryRun: dryRunFlag },
    responses: REPAIRS,
    errors: { 400: BAD_ARGUMENT, 404: NOT_CODED, 500: FAILED },
    handle: ({ erasure }, { cid, isDryRun }, { signal }) =>
      lines(mapStream(erasure.repair(cid, { signal, isDryRun }), ShardRepairInfo.toLine))
  })
]

function repairAll(doc: Pick<RouteDoc, 'name' | 'path' | 'summary'>): Route<Cluster> {
  return clusterRoute({
    ...doc,
    method: 'POST',
    isExtension: true,
    query: { isDryRun: dryRunFlag },
    responses: REPAIRS,
    errors: { 500: FAILED },
    handle: ({ erasure }, { isDryRun }, { signal }) =>
      lines(mapStream(erasure.repair(undefined, { signal, isDryRun }), ShardRepairInfo.toLine))
  })
}

async function* withoutWhole(items: AsyncIterable<CodedItemInfo>): AsyncGenerator<CodedItemInfo, void, undefined> {
  for await (const item of items) if (item.state !== 'healthy') yield item
}
