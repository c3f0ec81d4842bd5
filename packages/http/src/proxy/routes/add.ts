import { addParamsFromQuery, cidToText, ClusterError, getStoredText, quote } from '@ipfs-cluster/api'
import type { AddedOutput, AddParams } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/utils'
import { parseArgument } from '../../common/parse-argument.ts'
import type { QueryGroup, Route } from '../../common/route.ts'
import { addReply } from '../../rest/add/add-reply.ts'
import { readBoundary } from '../../rest/add/entries.ts'
import { addParams } from '../../rest/parameters.ts'
import { FAILED, proxyRoute } from '../route.ts'
import type { ProxyContext } from '../route.ts'

/** Query parameters of Kubo; some have other names in a cluster. */
const kuboAddParams: QueryGroup<AddParams> = {
  parameters: [
    ...addParams.parameters,
    { name: 'trickle', type: 'boolean', default: false, doc: 'The same as `layout=trickle`' },
    { name: 'pin', type: 'boolean', default: true, doc: '`false` is the same as `no-pin=true`' },
    { name: 'pin-name', type: 'string', doc: 'The same as `name`' },
    { name: 'only-hash', type: 'boolean', default: false, doc: 'Refused: a cluster has to store the blocks' }
  ],
  read: (query) => {
    if (query.get('only-hash') === 'true') {
      throw new ClusterError('ERR_BAD_REQUEST', 'only-hash is not supported when adding to cluster')
    }
    const params = readParams(query)
    if (query.get('trickle') === 'true') params.layout = 'trickle'
    if (query.get('pin') === 'false') params.noPin = true
    params.name ||= getStoredText(query, 'pin-name')
    return params
  }
}

export const addRoutes: readonly Route<ProxyContext>[] = [
  proxyRoute({
    name: 'add',
    method: 'POST',
    path: '/api/v0/add',
    summary: 'Adds and pins files in the cluster',
    query: { params: kuboAddParams },
    body: { contentType: 'multipart/form-data', doc: 'Files, folders and symlinks, one part each' },
    responses: [{ status: 200, doc: 'An object on each line, the root last', type: 'KuboAdded', form: 'lines' }],
    errors: { 500: FAILED },
    handle: ({ cluster }, { params }, request) => {
      parseArgument('error reading request', () => readBoundary(request.raw.headers['content-type']))
      return addReply(cluster, params, request, encodeAdded)
    }
  })
]

/** The message of the Go release has no space after the colon. */
function readParams(query: Parameters<typeof addParamsFromQuery>[0]): AddParams {
  try {
    return addParamsFromQuery(query)
  } catch (cause) {
    throw new ClusterError('ERR_BAD_REQUEST', `error parsing options:${messageOf(cause)}`, { cause })
  }
}

/** Encodes an object of Kubo: the size is a string, and zero values are left out. */
function encodeAdded({ name, cid, bytes, size }: AddedOutput): string {
  let text = `{"Name":${quote(name)}`
  if (cid !== null) text += `,"Hash":"${cidToText(cid)}"`
  if (bytes !== 0) text += `,"Bytes":${bytes}`
  if (size !== 0) text += `,"Size":"${size}"`
  return `${text}}\n`
}
