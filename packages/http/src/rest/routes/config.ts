import { SettingInfo, stringify } from '@ipfs-cluster/api'
import type { Cluster } from '@ipfs-cluster/core/peer'
import { document } from '../../reply/reply.ts'
import type { Route } from '../../routing/route.ts'
import { clusterRoute } from '../route.ts'

/** Returns the settings of the peer, without the values of secrets. */
export type ReadSettings = () => Iterable<SettingInfo>

/** Settings of the peer, for people who wonder why it behaves as it does. */
export function configRoute(settings: ReadSettings = () => []): Route<Cluster> {
  return clusterRoute({
    name: 'config',
    method: 'GET',
    path: '/config',
    isExtension: true,
    summary: 'Lists the settings that this peer runs with, their origin and meaning; without secrets',
    responses: [{ status: 200, doc: 'The settings, in the order of the file', type: SettingInfo, form: 'list' }],
    errors: {},
    handle: () => document(stringify([...settings()].map(SettingInfo.toJSON)))
  })
}
