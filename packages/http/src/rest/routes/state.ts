import { Pin, SyncProgressInfo, Time } from '@ipfs-cluster/api'
import type { Cluster } from '@ipfs-cluster/core/peer'
import { document, lines } from '../../reply/reply.ts'
import type { Reply } from '../../reply/reply.ts'
import type { Route } from '../../routing/route.ts'
import { clusterRoute, FAILED } from '../route.ts'
import { pinLines } from '../stored-pins.ts'

const IN_SYNC: SyncProgressInfo = {
  state: 'complete',
  height: 0,
  reached: 0,
  highestHeight: 0,
  merged: 0,
  missing: 0,
  unavailable: 0,
  rate: 0
}

/** Routes about the whole pinset and its synchronization. */
export const stateRoutes: readonly Route<Cluster>[] = [
  clusterRoute({
    name: 'stateExport',
    method: 'GET',
    path: '/state/export',
    access: 'cluster:read',
    isExtension: true,
    summary: 'Exports a snapshot of the pinset, in the format of `ipfs-cluster-service state export`',
    responses: [
      {
        status: 200,
        type: Pin,
        form: 'lines',
        doc:
          'A stream of pins. Corrupted pins are skipped and listed in an HTTP trailer. Any other failure resets ' +
          'the connection'
      },
      { status: 204, doc: 'The pinset is empty' }
    ],
    errors: { 500: FAILED },
    handle: ({ state }, _values, { signal }) => ({
      ...lines(pinLines(state.listLines({ signal }))),
      headers: ['Content-Disposition', 'attachment; filename="pinset.json"'],
      resetOnError: true
    })
  }),
  clusterRoute({
    name: 'sync',
    method: 'GET',
    path: '/sync',
    access: 'cluster:read',
    isExtension: true,
    summary: 'Returns the progress of this peer in synchronizing the pinset with other peers',
    responses: [{ status: 200, doc: 'The synchronization progress', type: SyncProgressInfo }],
    errors: {},
    handle: syncProgress
  }),
  clusterRoute({
    name: 'syncGiveUp',
    method: 'DELETE',
    path: '/sync/missing',
    access: 'admin:write',
    isExtension: true,
    summary:
      'Stops trying to fetch changes to the pinset and the records that no connected peer can provide. ' +
      'This can undo the revocation of a token. If such a change arrives later, the peer still merges it',
    responses: [{ status: 200, doc: 'The synchronization progress', type: SyncProgressInfo }],
    errors: { 500: FAILED },
    handle: async (cluster) => {
      await cluster.consensus.giveUpUnavailable?.()
      return syncProgress(cluster)
    }
  })
]

async function syncProgress(cluster: Cluster): Promise<Reply> {
  const history = await cluster.consensus.histories?.()
  const { outage, progress } = cluster.consensus
  const info: SyncProgressInfo = {
    ...(progress ?? IN_SYNC),
    history,
    ...(outage && { noLeaderSince: Time.fromDate(new Date(outage.since)), missingPeers: [...outage.missing] })
  }
  return document(SyncProgressInfo.toText(info))
}
