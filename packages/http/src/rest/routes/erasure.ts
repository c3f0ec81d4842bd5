import { ACTIONS, CodedPinInfo, CodedStatusInfo, ShardRepairInfo } from '@ipfs-cluster/api'
import type { Cluster } from '@ipfs-cluster/core'
import { document, lines } from '../../reply/reply.ts'
import { flag } from '../../routing/route.ts'
import type { ResponseDoc, Route } from '../../routing/route.ts'
import { cidParameter } from '../parameters.ts'
import { BAD_ARGUMENT, clusterRoute, FAILED } from '../route.ts'
import { mapStream } from '../streams.ts'

const NOT_CODED = 'The CID is not pinned, or not erasure-coded'

const NONE: ResponseDoc = { status: 204, doc: 'No erasure-coded pins match' }
const REPAIRS: readonly ResponseDoc[] = [
  {
    status: 200,
    doc: 'A stream with one result for each shard that needs repair',
    type: ShardRepairInfo,
    form: 'lines'
  },
  { status: 204, doc: 'There is nothing to repair' }
]

const atRiskFlag = flag('at-risk', 'Omit healthy pins')
const dryRunFlag = flag('dry-run', 'List the repairs without starting them')

/** Routes that list and repair erasure-coded pins. */
export const erasureRoutes: readonly Route<Cluster>[] = [
  clusterRoute({
    name: 'codedPins',
    method: 'GET',
    path: '/erasure',
    access: 'cluster:read',
    isExtension: true,
    summary:
      'Lists erasure-coded pins and the number of failures that each pin tolerates. This endpoint queries the ' +
      'other peers',
    query: { atRisk: atRiskFlag },
    responses: [{ status: 200, doc: 'A stream of erasure-coded pins', type: CodedPinInfo, form: 'lines' }, NONE],
    errors: { 500: FAILED },
    handle: ({ erasure }, { atRisk }, { signal }) => {
      const pins = erasure.codedPins({ signal })
      return lines(mapStream(atRisk ? withoutHealthy(pins) : pins, CodedPinInfo.toLine))
    }
  }),
  clusterRoute({
    name: 'codedStatus',
    method: 'GET',
    path: '/erasure/{cid}',
    access: 'pins:read',
    isExtension: true,
    summary:
      'Returns the location of each shard of an erasure-coded pin, and the number of failures that the pin ' +
      'tolerates',
    params: { cid: cidParameter },
    responses: [{ status: 200, doc: 'The pin and its shards', type: CodedStatusInfo }],
    errors: { 400: BAD_ARGUMENT, 404: NOT_CODED, 500: FAILED },
    handle: async ({ erasure }, { cid }, { signal }) =>
      document(CodedStatusInfo.toText(await erasure.status(cid, { signal })))
  }),
  clusterRoute({
    name: 'repairCodedPins',
    method: 'POST',
    path: '/erasure/repair',
    access: ACTIONS['repair-shards'],
    isExtension: true,
    summary: 'Rebuilds the lost and damaged shards of all erasure-coded pins, even if automatic repair is disabled',
    query: { isDryRun: dryRunFlag },
    responses: REPAIRS,
    errors: { 500: FAILED },
    handle: ({ erasure }, { isDryRun }, { signal }) =>
      lines(mapStream(erasure.repair(undefined, { signal, isDryRun }), ShardRepairInfo.toLine))
  }),
  clusterRoute({
    name: 'repairCodedPin',
    method: 'POST',
    path: '/erasure/{cid}/repair',
    access: ACTIONS['repair-shards'],
    isExtension: true,
    summary: 'Rebuilds the lost and damaged shards of one erasure-coded pin, even if automatic repair is disabled',
    params: { cid: cidParameter },
    query: { isDryRun: dryRunFlag },
    responses: REPAIRS,
    errors: { 400: BAD_ARGUMENT, 404: NOT_CODED, 500: FAILED },
    handle: ({ erasure }, { cid, isDryRun }, { signal }) =>
      lines(mapStream(erasure.repair(cid, { signal, isDryRun }), ShardRepairInfo.toLine))
  })
]

async function* withoutHealthy(pins: AsyncIterable<CodedPinInfo>): AsyncGenerator<CodedPinInfo, void, undefined> {
  for await (const pin of pins) if (pin.state !== 'healthy') yield pin
}
