import { ACTIONS, LIMITS, RestoreResult, SyncProgressInfo, Time } from '@ipfs-cluster/api'
import type { Cluster } from '@ipfs-cluster/core'
import { document, lines } from '../../reply/reply.ts'
import type { Reply } from '../../reply/reply.ts'
import { bodyOf } from '../../routing/body.ts'
import { flag } from '../../routing/route.ts'
import type { QueryGroup, Route } from '../../routing/route.ts'
import * as schemas from '../openapi/schemas.ts'
import { cidParameter } from '../parameters.ts'
import { BAD_ARGUMENT, clusterRoute, FAILED } from '../route.ts'
import { mapStream } from '../streams.ts'
import { textLines } from '../text-lines.ts'

const NOT_SYNCED = 'This peer may lack changes of other peers'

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
    name: 'backup',
    method: 'GET',
    path: '/backup',
    access: 'admin:read',
    isExtension: true,
    summary: 'Creates a backup of the pinset, the users, the aliases and the policies',
    responses: [
      {
        status: 200,
        type: schemas.backupLine,
        form: 'lines',
        doc: 'A stream of entries, between a header and a footer with their checksum. A failure resets the connection'
      }
    ],
    errors: { 500: FAILED, 503: NOT_SYNCED },
    handle: ({ backup }, _values, { signal }) => ({ ...lines(backup.create({ signal })), resetOnError: true })
  }),
  clusterRoute({
    name: 'backupRestore',
    method: 'POST',
    path: '/backup/restore',
    access: ACTIONS['restore-backup'],
    isExtension: true,
    summary:
      'Adds the entries of a backup that the cluster lacks. The client must verify the checksum first, and read the ' +
      'response while it sends the request',
    query: {
      cids: listOf(
        'cids',
        (text) => cidParameter.read(text),
        'Restores only these CIDs, and the aliases that have them as a version'
      ),
      users: listOf('users', String, 'Restores only these users, with their tokens, pin requests and aliases'),
      expired: flag('expired', 'Also restores pins that have expired, without their expiry'),
      webhooks: flag('webhooks', 'Also restores webhooks'),
      dryRun: flag('dry-run', 'Changes nothing')
    },
    body: { contentType: 'application/x-ndjson', doc: 'The response of `GET /backup`', type: schemas.backupLine },
    responses: [
      { status: 200, doc: 'A stream with the result of each selected entry', type: RestoreResult, form: 'lines' },
      { status: 204, doc: 'The backup has no entries' }
    ],
    errors: { 400: BAD_ARGUMENT, 500: FAILED, 503: NOT_SYNCED },
    handle: ({ backup }, options, request) => {
      const entries = textLines(bodyOf(request), LIMITS.backupLine)
      return lines(mapStream(backup.restore(entries, { ...options, signal: request.signal }), RestoreResult.toLine))
    }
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
    access: ACTIONS['give-up-sync'],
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

function listOf<T>(name: string, read: (text: string) => T, doc: string): QueryGroup<T[] | undefined> {
  return {
    parameters: [{ name, type: 'string', list: true, doc }],
    read: (query) =>
      query
        .get(name)
        ?.split(',')
        .map((text) => read(text))
  }
}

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
