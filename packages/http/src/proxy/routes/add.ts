import { ACTIONS, addParamsFromQuery, ClusterError, getStoredText, quote } from '@ipfs-cluster/api'
import type { AddedOutput, AddParams } from '@ipfs-cluster/api'
import type { Cluster } from '@ipfs-cluster/core'
import { messageOf } from '@ipfs-cluster/runtime'
import { parseArgument } from '../../routing/parse-argument.ts'
import type { Route } from '../../routing/route.ts'
import { addReply } from '../../rest/add/add-reply.ts'
import { readBoundary } from '../../rest/add/entries.ts'
import { mapStream } from '../../rest/streams.ts'
import { commandRoutes } from '../route.ts'
import type { CommandRequest, ProxyContext } from '../route.ts'

export const addRoutes: readonly Route<ProxyContext>[] = commandRoutes({
  name: 'add',
  command: 'add',
  isBulk: true,
  access: ACTIONS.add,
  summary: 'Adds and pins files in the cluster',
  handle: ({ cluster }, request) => {
    const params = readKuboParams(request)
    parseArgument('error reading request', () => readBoundary(request.raw.headers['content-type']))
    const adder = request.query.bool('silent') === true ? silent(cluster) : cluster
    return addReply(adder, params, request, (output) => encodeAdded(output, request))
  }
})

/** With `silent`, Kubo reports directories and progress, but not files. */
function silent(cluster: Pick<Cluster, 'add'>): Pick<Cluster, 'add'> {
  return {
    async *add(entries, params, options) {
      const files = new Set<string>()
      const recorded = mapStream(entries, (entry) => {
        if (entry.kind !== 'directory') files.add(entry.path)
        return entry
      })
      for await (const output of cluster.add(recorded, params, options)) {
        // A file without a name is reported under its CID.
        if (output.cid === null || !(files.delete(output.name) || files.delete(''))) yield output
      }
    }
  }
}

/**
 * Reads the parameters of an add. Some of Kubo's options are named differently in a cluster, or imply other options.
 */
function readKuboParams({ query }: CommandRequest): AddParams {
  // `mode` is the file mode in Kubo, but clients of the REST API send the pin mode in it, so the value decides.
  const mode = query.get('mode') ?? 'recursive'
  if (mode !== 'recursive' && mode !== 'direct') query.set('file-mode', mode)
  const hash = query.get('hash')?.toLowerCase() || 'sha2-256'
  if (hash !== 'sha2-256' && !query.has('cid-version')) query.set('cid-version', '1')
  if (query.bool('nocopy') === true && !query.has('raw-leaves')) query.set('raw-leaves', 'true')
  const params = readParams(query)
  if (query.bool('trickle') === true) params.layout = 'trickle'
  if (query.bool('pin') === false) params.noPin = true
  params.name ||= getStoredText(query, 'pin-name')
  return params
}

/** Parses the parameters. The error message omits the space after the colon, as in the Go release. */
function readParams(query: Parameters<typeof addParamsFromQuery>[0]): AddParams {
  try {
    return addParamsFromQuery(query)
  } catch (cause) {
    throw new ClusterError('ERR_BAD_REQUEST', `error parsing options:${messageOf(cause)}`, { cause })
  }
}

/** Encodes an object of Kubo: the size is a string, and zero values are left out. */
function encodeAdded({ name, cid, bytes, size }: AddedOutput, { encodeCid }: CommandRequest): string {
  let text = `{"Name":${quote(name)}`
  if (cid !== null) text += `,"Hash":"${encodeCid(cid)}"`
  if (bytes !== 0) text += `,"Bytes":${bytes}`
  if (size !== 0) text += `,"Size":"${size}"`
  return `${text}}\n`
}
