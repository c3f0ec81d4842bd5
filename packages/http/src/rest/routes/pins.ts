import {
  ACTIONS,
  BatchResult,
  ClusterError,
  CountedPinInfo,
  ExplainedPinInfo,
  getBoolean,
  GlobalPinInfo,
  parseIpfsPath,
  PinResult,
  PinCountsInfo,
  PinTypeBits,
  RemovedPin,
  ReplacementInfo,
  stringify
} from '@ipfs-cluster/api'
import { globalPinInfoOf } from '@ipfs-cluster/core/internal-do-not-import/peer'
import type { ChangeOptions, Cluster, StatusEntry } from '@ipfs-cluster/core'
import type { CID } from 'multiformats/cid'
import { document, line, lines } from '../../reply/reply.ts'
import type { Reply, LinesReply } from '../../reply/reply.ts'
import type { QueryGroup, Route } from '../../routing/route.ts'
import { bodyOf, readText } from '../../routing/body.ts'
import { parseArgument } from '../../routing/parse-argument.ts'
import { changeBatch, readChanges, readObject } from '../batch.ts'
import { explainedInfo } from '../explanation.ts'
import { PAGE_HEADERS } from '../listing/page-lines.ts'
import { selectedStatuses } from '../listing/selected-statuses.ts'
import { selection, viewFor } from '../listing/selection.ts'
import { statusLines } from '../listing/status-lines.ts'
import {
  checkedPinOptions,
  checkRootFlag,
  cidParameter,
  countedFlag,
  explainFlag,
  fsyncFlag,
  localFlag,
  namespaceParameter,
  pathParameter,
  pinRequest,
  statusSelection
} from '../parameters.ts'
import type { PinRequest } from '../parameters.ts'
import { BAD_ARGUMENT, clusterRoute, DENIED, FAILED, NOT_PINNED, OWNED } from '../route.ts'
import { mapUnordered, mapStream } from '../streams.ts'
import * as schemas from '../openapi/schemas.ts'
import type { Selection } from '../listing/selection.ts'
import { flag } from '../../routing/route.ts'

const STATUS_LINES = [
  { status: 200, doc: 'A stream of pin statuses', type: GlobalPinInfo, form: 'lines' },
  { status: 204, doc: 'No pins match' }
] as const

const forceFlag: QueryGroup<boolean> = {
  ...flag('force', 'Also remove the pin for all users and aliases. Requires the role `operator`'),
  read(query) {
    // Other routes accept `dry-run`. This route refuses it, because a client that relied on it would lose a pin on a Go
    // peer.
    if (getBoolean(query, 'dry-run', false))
      throw new ClusterError('ERR_BAD_REQUEST', 'dry-run is not a parameter. Use DELETE /dry-run/pins/ipfs/{cid}')
    return getBoolean(query, 'force', false)
  }
}

const UNPIN = {
  method: 'DELETE',
  access: ACTIONS.unpin,
  query: { checked: checkedPinOptions, fsync: fsyncFlag, force: forceFlag },
  responses: [{ status: 200, doc: 'The pin, and its other owners', type: RemovedPin }],
  errors: { 400: BAD_ARGUMENT, 404: NOT_PINNED, 409: 'Only users or aliases own the pin', 500: FAILED }
} as const

const PIN_ERRORS = {
  400: BAD_ARGUMENT,
  404: 'The CID in `pin-update` is not in the pinset',
  409: OWNED,
  410: DENIED,
  500: FAILED
}

/** Routes that change and list pins, and their status on the peers. */
export const pinRoutes: readonly Route<Cluster>[] = [
  clusterRoute({
    name: 'statusAll',
    method: 'GET',
    path: '/pins',
    access: 'status:read',
    summary: 'Lists the status of each pin on each peer',
    query: {
      wanted: statusSelection,
      local: localFlag,
      selected: selection,
      hidesShards: flag('hide-shards', 'Omit shards and cluster DAGs, so that sharded content has only one entry')
    },
    responses: [
      {
        status: 200,
        type: GlobalPinInfo,
        form: 'lines',
        headers: PAGE_HEADERS,
        doc:
          'A stream of pin statuses. `filter` is applied after pagination, so a page can have fewer than `limit` ' +
          'entries'
      },
      { status: 204, doc: 'No pins match' }
    ],
    errors: { 400: BAD_ARGUMENT, 500: FAILED },
    handle: async (shared, { wanted, local, hidesShards, selected: given }, { signal }) => {
      const types = PinTypeBits.pin | PinTypeBits['meta-pin']
      const selected: Selection | undefined = hidesShards ? { order: 'key', ...given, types } : given
      const cluster = viewFor(shared, selected)
      const fetch = (cid: CID): Promise<GlobalPinInfo> => statusOf(cluster, cid, local, signal)
      if ('cids' in wanted) return infoLines(mapUnordered(wanted.cids, fetch))
      const { filter } = wanted
      const list = (keys?: readonly string[]): AsyncIterable<readonly StatusEntry[]> =>
        local ? cluster.local.list(filter, { signal, keys }) : cluster.listStatuses(filter, { signal, keys })
      return selected === undefined
        ? lines(statusLines(list()))
        : selectedStatuses(cluster, selected, { list, fetch }, signal)
    }
  }),
  clusterRoute({
    name: 'recover',
    method: 'POST',
    path: '/pins/{cid}/recover',
    access: ACTIONS.recover,
    summary: 'Retries a pin or unpin operation on the peers where it failed',
    params: { cid: cidParameter },
    query: { checked: checkedPinOptions, local: localFlag },
    responses: [{ status: 200, doc: 'The new status', type: GlobalPinInfo }],
    errors: { 400: BAD_ARGUMENT, 404: `${NOT_PINNED}. Returned only with \`local=true\``, 500: FAILED },
    handle: async (cluster, { cid, local }, { signal }) =>
      infoLine(
        local ? globalPinInfoOf(await cluster.recoverLocal(cid, { signal })) : await cluster.recover(cid, { signal })
      )
  }),
  clusterRoute({
    name: 'recoverAll',
    method: 'POST',
    path: '/pins/recover',
    access: ACTIONS.recover,
    summary: 'Retries all failed pin and unpin operations, and lists the pins that were queued',
    query: { local: localFlag },
    responses: STATUS_LINES,
    errors: { 500: FAILED },
    handle: (cluster, { local }, { signal }) =>
      infoLines(
        local ? mapStream(cluster.local.recoverAll({ signal }), globalPinInfoOf) : cluster.recoverAll({ signal })
      )
  }),
  clusterRoute({
    name: 'pinCounts',
    method: 'GET',
    path: '/pins/counts',
    access: 'pins:read',
    isExtension: true,
    summary: 'Counts the pins of this peer by status',
    responses: [
      {
        status: 200,
        type: PinCountsInfo,
        doc: 'The pin counts'
      }
    ],
    errors: { 500: FAILED },
    handle: async (cluster, _values, { signal }) => {
      const { statuses, comparedAt } = await cluster.local.pinCounts({ signal })
      return document(PinCountsInfo.toText({ peer: cluster.peerId, statuses, comparedAt }))
    }
  }),
  clusterRoute({
    name: 'replacements',
    method: 'GET',
    path: '/replacements',
    access: 'cluster:read',
    isExtension: true,
    summary:
      'Lists the old pins awaiting removal after `pin update --unpin`. This peer removes each old pin when the new ' +
      'pin has enough replicas',
    responses: [{ status: 200, doc: 'The pending replacements', type: ReplacementInfo, form: 'list' }],
    errors: {},
    handle: (cluster) => document(stringify(cluster.replacements().map(ReplacementInfo.toJSON)))
  }),
  clusterRoute({
    name: 'status',
    method: 'GET',
    path: '/pins/{cid}',
    access: 'status:read',
    summary: 'Returns the status of a CID on each peer. A CID that is not in the pinset has the status `unpinned`',
    params: { cid: cidParameter },
    query: {
      checked: checkedPinOptions,
      local: localFlag,
      explain: explainFlag,
      counted: countedFlag,
      checkRoot: checkRootFlag,
      details: flag('details', 'Include the progress of each queued or running operation')
    },
    responses: [
      {
        status: 200,
        doc: 'The status of the pin. Explanations are included only with `explain=true`',
        type: ExplainedPinInfo
      }
    ],
    errors: { 400: BAD_ARGUMENT, 500: FAILED },
    async handle(cluster, { cid, local, explain, counted, checkRoot, details }, { signal }) {
      const count = (info: GlobalPinInfo): Promise<CountedPinInfo> | GlobalPinInfo =>
        counted ? cluster.countedStatus(info, { signal }) : info
      if (explain) {
        const explanation = await cluster.explain(cid, { signal })
        return document(ExplainedPinInfo.toText(explainedInfo({ ...explanation, info: await count(explanation.info) })))
      }
      const [info, missingRoot] = await Promise.all([
        statusOf(cluster, cid, local, signal),
        checkRoot ? cluster.missingRoot(cid, { signal }) : undefined
      ])
      if (!counted && !details && missingRoot === undefined) return infoLine(info)
      return line((details ? ExplainedPinInfo : CountedPinInfo).toLine({ ...(await count(info)), missingRoot }))
    }
  }),
  clusterRoute({
    name: 'pin',
    method: 'POST',
    path: '/pins/{cid}',
    access: ACTIONS.pin,
    summary: 'Pins a CID',
    params: { cid: cidParameter },
    query: { request: pinRequest, fsync: fsyncFlag },
    responses: [{ status: 200, doc: 'The pin', type: PinResult }],
    errors: PIN_ERRORS,
    handle: async (cluster, { cid, request, fsync }, { signal }) =>
      pinLine(await addPin(cluster, cid, request, { signal, sync: fsync }))
  }),
  clusterRoute({
    name: 'pinSet',
    method: 'PATCH',
    path: '/pins/{cid}',
    access: ACTIONS['change-pin'],
    isExtension: true,
    summary: 'Changes the specified options of a pin and keeps its other options',
    params: { cid: cidParameter },
    body: {
      contentType: 'application/json',
      doc:
        'The options to change, as a JSON merge patch (RFC 7396). A `null` value resets an option or removes a ' +
        'metadata entry',
      type: schemas.pinChanges
    },
    responses: [{ status: 200, doc: 'The changed pin', type: PinResult }],
    errors: { 400: BAD_ARGUMENT, 404: NOT_PINNED, 500: FAILED },
    handle: async (cluster, { cid }, { raw, signal }) => {
      const changes = readChanges(readObject(await readText({ raw, signal })))
      return pinLine(await cluster.changePin(cid, changes, { signal }))
    }
  }),
  clusterRoute({
    name: 'pinPath',
    method: 'POST',
    path: '/pins/{namespace}/{path...}',
    access: ACTIONS.pin,
    summary: 'Resolves an IPFS path and pins the CID',
    params: { namespace: namespaceParameter, path: pathParameter },
    query: { request: pinRequest, fsync: fsyncFlag },
    responses: [{ status: 200, doc: 'The pin', type: PinResult }],
    errors: PIN_ERRORS,
    handle: async (cluster, { namespace, path, request, fsync }, { signal }) => {
      const text = readPath(namespace, path)
      const options = { signal, sync: fsync }
      if (!request.keep)
        return pinLine(await cluster.pinPath(text, request.options, { ...options, supersedes: request.supersedes }))
      return pinLine(await addPin(cluster, await cluster.resolve(text, { signal }), request, options))
    }
  }),
  clusterRoute({
    name: 'pinBatch',
    method: 'POST',
    path: '/pins/batch',
    access: ACTIONS['change-pin'],
    isExtension: true,
    summary: 'Adds, changes or removes many pins. The client must read the response while it sends the request',
    body: {
      contentType: 'application/x-ndjson',
      doc: 'One JSON object per line, with the operation (`op`), the `cid` and any pin options',
      type: schemas.batchChange
    },
    responses: [
      {
        status: 200,
        doc: 'A stream with one result for each request line, in the same order',
        type: BatchResult,
        form: 'lines'
      },
      { status: 204, doc: 'The request body was empty' }
    ],
    errors: {},
    handle: (cluster, _values, request) => lines(changeBatch(cluster, bodyOf(request), request))
  }),
  clusterRoute({
    ...UNPIN,
    name: 'unpin',
    path: '/pins/{cid}',
    summary: 'Removes a pin. The CID stays pinned if it has other owners',
    params: { cid: cidParameter },
    handle: async (cluster, { cid, fsync, force }, { signal }) =>
      line(RemovedPin.toLine(await cluster.unpin(cid, { signal, sync: fsync, force })))
  }),
  clusterRoute({
    ...UNPIN,
    name: 'unpinPath',
    path: '/pins/{namespace}/{path...}',
    summary: 'Resolves an IPFS path and removes the pin of the CID',
    params: { namespace: namespaceParameter, path: pathParameter },
    handle: async (cluster, { namespace, path, fsync, force }, { signal }) =>
      line(RemovedPin.toLine(await cluster.unpinPath(readPath(namespace, path), { signal, sync: fsync, force })))
  }),
  clusterRoute({
    ...UNPIN,
    name: 'unpinDryRun',
    path: '/dry-run/pins/{namespace}/{path...}',
    isExtension: true,
    summary:
      'Responds like an unpin, but changes nothing. It has its own path because Go peers ignore unknown parameters',
    params: { namespace: namespaceParameter, path: pathParameter },
    query: { force: forceFlag },
    handle: async (cluster, { namespace, path, force }, { signal }) =>
      line(RemovedPin.toLine(await cluster.unpinPath(readPath(namespace, path), { signal, force, dryRun: true })))
  })
]

async function addPin(cluster: Cluster, cid: CID, request: PinRequest, options: ChangeOptions): Promise<PinResult> {
  if (!request.keep) return cluster.pin(cid, request.options, { ...options, supersedes: request.supersedes })
  return cluster.changePin(cid, request.changes, { ...options, create: true })
}

function pinLine(pin: PinResult): Reply {
  return line(PinResult.toLine(pin))
}

async function statusOf(cluster: Cluster, cid: CID, local: boolean, signal: AbortSignal): Promise<GlobalPinInfo> {
  return local ? globalPinInfoOf(await cluster.local.status(cid, { signal })) : cluster.status(cid, { signal })
}

function infoLine(info: GlobalPinInfo): Reply {
  return line(GlobalPinInfo.toLine(info))
}

function infoLines(infos: AsyncIterable<GlobalPinInfo>): LinesReply {
  return lines(mapStream(infos, GlobalPinInfo.toLine))
}

/** Normalizes an IPFS path. */
function readPath(namespace: string, path: string): string {
  return parseArgument('error parsing path', () => parseIpfsPath(`/${namespace}/${path}`)).text
}
