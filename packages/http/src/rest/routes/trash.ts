import { ACTIONS, ClusterError, EmptiedTrash, PinResult, stringify, TrashEntry, UntrackedPin } from '@ipfs-cluster/api'
import type { Cluster } from '@ipfs-cluster/core'
import { document, lines } from '../../reply/reply.ts'
import type { Reply } from '../../reply/reply.ts'
import { flag } from '../../routing/route.ts'
import type { Route } from '../../routing/route.ts'
import { NEXT_CURSOR, PAGE_HEADERS } from '../listing/page-lines.ts'
import { entriesFrom, formatTrashCursor, trashPage, trashSelection } from '../listing/trash-page.ts'
import { cidParameter } from '../parameters.ts'
import { BAD_ARGUMENT, clusterRoute, DENIED, FAILED } from '../route.ts'
import { mapStream } from '../streams.ts'

const TOTAL = 'X-Total-Count'
const SILENT_PEERS = 'X-Silent-Peers'
const LIST_HEADERS = {
  ...PAGE_HEADERS,
  [TOTAL]: 'Number of selected entries on all pages',
  [SILENT_PEERS]: 'IDs of the peers whose entries are missing because they did not respond, separated by commas'
}

const EMPTIED = [{ status: 200, doc: 'The result on each peer', type: EmptiedTrash, form: 'list' }] as const

/** Routes for content that the IPFS nodes keep outside the pinset. */
export const trashRoutes: readonly Route<Cluster>[] = [
  clusterRoute({
    name: 'trash',
    method: 'GET',
    path: '/trash',
    access: 'pins:read',
    isExtension: true,
    summary: 'Lists the removed pins that can be restored, the newest first. The role `user` gets only its own',
    query: { selection: trashSelection },
    responses: [
      { status: 200, doc: 'A stream of entries', type: TrashEntry, form: 'lines', headers: LIST_HEADERS },
      { status: 204, doc: 'The peers that respond have no such entries', headers: LIST_HEADERS }
    ],
    errors: { 400: BAD_ARGUMENT, 500: FAILED },
    async handle({ trash }, { selection }, { signal }) {
      const page = await trashPage(trash, selection, { signal })
      const { next, total, silent } = page
      const headers = [
        ...(next === undefined || selection.limit === undefined ? [] : [NEXT_CURSOR, formatTrashCursor(next)]),
        ...(silent.length === 0 ? [] : [SILENT_PEERS, silent.join()]),
        TOTAL,
        String(total),
        'Access-Control-Expose-Headers',
        Object.keys(LIST_HEADERS).join(', ')
      ]
      return { ...lines(mapStream(entriesFrom(page, trash, selection, { signal }), TrashEntry.toLine)), headers }
    }
  }),
  clusterRoute({
    name: 'trashRestore',
    method: 'POST',
    path: '/trash/{cid}/restore',
    access: ACTIONS.restore,
    isExtension: true,
    summary: 'Restores a removed pin with its options, shards and owners, but without an expiry that has passed',
    params: { cid: cidParameter },
    responses: [{ status: 200, doc: 'The pin', type: PinResult }],
    errors: { 400: BAD_ARGUMENT, 404: 'The CID is not in the trash', 410: DENIED, 500: FAILED },
    handle: async ({ trash }, { cid }, { signal }) => document(PinResult.toText(await trash.restore(cid, { signal })))
  }),
  clusterRoute({
    name: 'trashEmpty',
    method: 'DELETE',
    path: '/trash',
    access: ACTIONS['empty-trash'],
    isExtension: true,
    summary: 'Unpins all trash from the IPFS nodes. This cannot be undone',
    query: { all: flag('all', 'Must be `true`, so that a request with an empty CID deletes nothing') },
    responses: EMPTIED,
    errors: { 400: BAD_ARGUMENT, 500: FAILED },
    handle: async ({ trash }, { all }, { signal }) => {
      if (!all) throw new ClusterError('ERR_BAD_REQUEST', 'the path has no CID. To empty all trash, set all=true')
      return emptied(await trash.empty(undefined, { signal }))
    }
  }),
  clusterRoute({
    name: 'trashRemove',
    method: 'DELETE',
    path: '/trash/{cid}',
    access: ACTIONS['empty-trash'],
    isExtension: true,
    summary: 'Unpins one entry of the trash from the IPFS nodes. This cannot be undone',
    params: { cid: cidParameter },
    responses: EMPTIED,
    errors: { 400: BAD_ARGUMENT, 500: FAILED },
    handle: async ({ trash }, { cid }, { signal }) => emptied(await trash.empty(cid, { signal }))
  }),
  clusterRoute({
    name: 'untracked',
    method: 'GET',
    path: '/ipfs/untracked',
    access: 'cluster:read',
    isExtension: true,
    summary: 'Lists the pins of the IPFS nodes that are neither in the pinset nor in the trash',
    responses: [
      {
        status: 200,
        doc: 'A stream of pins. Omits Go peers and peers that are down',
        type: UntrackedPin,
        form: 'lines'
      },
      { status: 204, doc: 'There are no such pins' }
    ],
    errors: { 500: FAILED },
    handle: ({ trash }, _values, { signal }) => lines(mapStream(trash.untracked({ signal }), UntrackedPin.toLine))
  })
]

function emptied(results: readonly EmptiedTrash[]): Reply {
  return document(stringify(results.map(EmptiedTrash.toJSON)))
}
