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
      isExtension: true,
      summary: 'Shows the last lines of the log of this peer',
      query: { follow: flag('follow', 'Continue with new lines as they are written') },
      responses: [
        { status: 200, doc: 'The lines, the oldest first', type: LogLine, form: 'lines' },
        { status: 204, doc: 'There are no lines' }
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
      isExtension: true,
      summary: 'Shows the log level of each component of this peer',
      responses: [{ status: 200, doc: 'The levels', type: schemas.text, form: 'map' }],
      errors: {},
      handle: () => document(stringify(log.levels()))
    }),
    clusterRoute({
      name: 'logLevelsSet',
      method: 'PUT',
      path: '/logs/levels',
      isExtension: true,
      summary: 'Changes log levels of this peer until it stops',
      body: {
        contentType: 'application/json',
        doc: 'The new levels by component: `debug`, `info`, `warn` or `error`. `all` stands for all components; others keep their level',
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
