import { SettingInfo, stringify } from '@ipfs-cluster/api'
import type { Cluster } from '@ipfs-cluster/core'
import { document } from '../../reply/reply.ts'
import type { Route } from '../../routing/route.ts'
import { clusterRoute } from '../route.ts'

/** Returns the settings of the peer, without the values of secrets. */
export type ReadSettings = () => Iterable<SettingInfo>

/** Route that lists the effective settings of the peer. */
export function configRoute(settings: ReadSettings = () => []): Route<Cluster> {
  return clusterRoute({
    name: 'config',
    method: 'GET',
    path: '/config',
    access: 'admin:read',
    isExtension: true,
    summary:
      'Lists the effective settings of this peer, with the source and description of each setting. Secret values ' +
      'are omitted',
    responses: [
      { status: 200, doc: 'The settings, in the same order as in `service.json`', type: SettingInfo, form: 'list' }
    ],
    errors: {},
    handle: () => document(stringify([...settings()].map(SettingInfo.toJSON)))
  })
}
