import { Readable } from 'node:stream'
import { ACTIONS, ClusterError, LogLine, stringify } from '@ipfs-cluster/api'
import type { Cluster } from '@ipfs-cluster/core'
import type { PeerLog } from '@ipfs-cluster/runtime'
import { readText } from '../../routing/body.ts'
import { refuseEmptyMembers } from '../../routing/empty-members.ts'
import { document, lines } from '../../reply/reply.ts'
import { flag } from '../../routing/route.ts'
import type { Route } from '../../routing/route.ts'
import { readObject } from '../batch.ts'
import { BAD_ARGUMENT, clusterRoute, FAILED, UNKNOWN_PEER } from '../route.ts'
import { mapStream } from '../streams.ts'
import * as schemas from '../openapi/schemas.ts'
import { peerQuery } from '../parameters.ts'
import { aboutPeer } from '../repair.ts'

const NO_LOG: PeerLog = { levels: () => ({}), setLevels: () => {}, async *lines() {} }

/** Routes for the log of the peer and its levels. */
export function logRoutes(log: PeerLog = NO_LOG): readonly Route<Cluster>[] {
  return [
    clusterRoute({
      name: 'logs',
      isBulk: false,
      method: 'GET',
      path: '/logs',
      access: 'logs:read',
      isExtension: true,
      summary: 'Returns up to 1,000 recent log entries of a peer',
      query: {
        follow: flag('follow', 'Keep the response open and stream new entries'),
        peer: peerQuery(
          'Return the log of this trusted peer instead of the contacted one. Cannot be combined with `follow`'
        )
      },
      responses: [
        { status: 200, doc: 'A stream of log entries, oldest first', type: LogLine, form: 'lines' },
        { status: 204, doc: 'The log is empty' }
      ],
      errors: { 400: BAD_ARGUMENT, 404: UNKNOWN_PEER, 500: FAILED },
      handle: async (cluster, { follow, peer = cluster.peerId }, request) => {
        const signal = AbortSignal.any([request.signal, request.closing])
        if (peer !== cluster.peerId) {
          if (follow)
            throw new ClusterError(
              'ERR_BAD_REQUEST',
              'cannot follow the log of another peer. Send the request to that peer'
            )
          const entries = await aboutPeer(cluster, peer, cluster.members.logs(peer, { signal }))
          return lines(mapStream(Readable.from(entries), LogLine.toLine))
        }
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
      access: ACTIONS['set-log-levels'],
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
        const levels = readObject(await readText({ raw, signal }))
        refuseEmptyMembers(levels, schemas.logLevels)
        log.setLevels(levels)
        return document(stringify(log.levels()))
      }
    })
  ]
}
