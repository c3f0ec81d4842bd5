import { LogLine, stringify } from '@ipfs-cluster/api'
import type { Cluster } from '@ipfs-cluster/core/peer'
import type { PeerLog } from '@ipfs-cluster/runtime'
import { readText } from '../../routing/body.ts'
import { document, lines } from '../../reply/reply.ts'
import { flag } from '../../routing/route.ts'
import type { Route } from '../../routing/route.ts'
import { readObject } from '../batch.ts'
import { BAD_ARGUMENT, clusterRoute } from '../route.ts'
import { mapStream } from '../streams.ts'
import * as schemas from '../openapi/schemas.ts'

const NO_LOG: PeerLog = { levels: () => ({}), setLevels: () => {}, async *lines() {} }

/** Routes for the log of the peer and its levels. */
export function logRoutes(log: PeerLog = NO_LOG): readonly Route<Cluster>[] {
  return [
    clusterRoute({
      name: 'logs',
      method: 'GET',
      path: '/logs',
      access: 'logs:read',
      isExtension: true,
      summary: 'Returns up to 1,000 recent log entries of this peer',
      query: { follow: flag('follow', 'Keep the response open and stream new entries') },
      responses: [
        { status: 200, doc: 'A stream of log entries, oldest first', type: LogLine, form: 'lines' },
        { status: 204, doc: 'The log is empty' }
      ],
      errors: {},
      handle: (_cluster, { follow }, request) => {
        const signal = AbortSignal.any([request.signal, request.closing])
        return {
          ...lines(mapStream(log.lines({ follow, signal }), LogLine.toLine)),
          eager: follow,
          headers: ['X-Accel-Buffering', 'no']
        }
      }
    }),
    clusterRoute({
      name: 'logLevels',
      method: 'GET',
      path: '/logs/levels',
      access: 'logs:read',
      isExtension: true,
      summary: 'Returns the log level of each component of this peer',
      responses: [{ status: 200, doc: 'The levels of all components', type: schemas.text, form: 'map' }],
      errors: {},
      handle: () => document(stringify(log.levels()))
    }),
    clusterRoute({
      name: 'logLevelsSet',
      method: 'PUT',
      path: '/logs/levels',
      access: 'cluster:write',
      isExtension: true,
      summary: 'Changes the log levels of this peer until it restarts',
      body: {
        contentType: 'application/json',
        doc:
          'A map from component names to log levels. Use the name `all` to set every component. Components that ' +
          'you omit keep their level',
        type: schemas.logLevels
      },
      responses: [{ status: 200, doc: 'The levels of all components', type: schemas.text, form: 'map' }],
      errors: { 400: BAD_ARGUMENT },
      handle: async (cluster, _values, { raw, signal }) => {
        await cluster.admit({ kind: 'set-log-levels' }, { signal })
        log.setLevels(readObject(await readText(raw)))
        return document(stringify(log.levels()))
      }
    })
  ]
}
