import {
  ACTIONS,
  ClusterError,
  DrainProgressInfo,
  KnownPeerInfo,
  LIMITS,
  RebalancePlanInfo,
  RebalanceProgressInfo,
  Released,
  RepairProgressInfo,
  RetainedPinInfo,
  SCHEDULING_ACTIONS,
  SchedulingStateInfo,
  stringify
} from '@ipfs-cluster/api'
import type { SchedulingAction } from '@ipfs-cluster/api'
import type { Cluster, SchedulingState } from '@ipfs-cluster/core'
import { document, empty } from '../../reply/reply.ts'
import type { Reply } from '../../reply/reply.ts'
import { readText } from '../../routing/body.ts'
import { durationParameter } from '../../routing/duration-parameter.ts'
import { flag, optional } from '../../routing/route.ts'
import type { QueryGroup, Route } from '../../routing/route.ts'
import { cidParameter, peerParameter } from '../parameters.ts'
import { aboutPeer, knownPeers, schedulingInfo, planInfo, readPlan } from '../repair.ts'
import { BAD_ARGUMENT, clusterRoute, FAILED, UNKNOWN_PEER } from '../route.ts'
import * as schemas from '../openapi/schemas.ts'

const IMPORTED_PINS = 'The pins of an imported pinset are moving from the peer to others'
const BUSY = 'Rebalancing is already in progress'

const maintenanceTime = durationParameter(
  'for',
  'Duration of the maintenance, such as `2h`. By default, maintenance lasts until you end it'
)

const toMinimumFlag = flag(
  'to-minimum',
  'Allow pins to drop to their minimum number of replicas if there are too few other peers'
)

const endedState: QueryGroup<SchedulingAction> = {
  parameters: [
    {
      name: 'kind',
      type: 'string',
      isRequired: true,
      choices: SCHEDULING_ACTIONS,
      doc: 'The state to end. `drain` includes `lost`'
    }
  ],
  read: (query) => {
    const kind = SCHEDULING_ACTIONS.find((each) => each === query.get('kind'))
    if (kind !== undefined) return kind
    throw new ClusterError('ERR_BAD_REQUEST', `parameter kind must be one of ${SCHEDULING_ACTIONS.join(', ')}`)
  }
}

const releasedCid = optional(
  'cid',
  cidParameter,
  'Release only this pin. By default, the peer releases all retained pins'
)

const retainingPeer = optional(
  'peer',
  peerParameter,
  'List only the pins that the specified peer retains. The request fails if the peer cannot be queried'
)

/** Routes for operators: repair, cordon, drain, maintenance and rebalance. */
export const repairRoutes: readonly Route<Cluster>[] = [
  clusterRoute({
    name: 'repair',
    method: 'GET',
    path: '/repair',
    access: 'cluster:read',
    isExtension: true,
    summary: 'Returns the progress of automatic repair, which replaces the replicas on peers that are down',
    responses: [{ status: 200, doc: 'The repair progress', type: RepairProgressInfo }],
    errors: {},
    handle: ({ repair }) => document(RepairProgressInfo.toText(repair.progress()))
  }),
  clusterRoute({
    name: 'knownPeers',
    method: 'GET',
    path: '/peers/known',
    access: 'cluster:read',
    isExtension: true,
    summary:
      'Lists all known peers, including peers that went down in the last 30 days. This endpoint does not query ' +
      'other peers',
    responses: [{ status: 200, doc: 'The peers', type: KnownPeerInfo, form: 'list' }],
    errors: { 500: FAILED },
    handle: async (cluster, _values, { signal }) =>
      document(stringify((await knownPeers(cluster, { signal })).map(KnownPeerInfo.toJSON)))
  }),
  clusterRoute({
    name: 'schedulingStates',
    method: 'GET',
    path: '/peers/scheduling',
    access: 'cluster:read',
    isExtension: true,
    summary: 'Lists the peers that are under maintenance, cordoned, drained or lost',
    responses: [{ status: 200, doc: 'The scheduling states', type: SchedulingStateInfo, form: 'list' }],
    errors: {},
    handle: ({ repair }) =>
      document(
        stringify(
          repair
            .schedulingStates()
            .map((schedulingState) => SchedulingStateInfo.toJSON(schedulingInfo(schedulingState)))
        )
      )
  }),
  clusterRoute({
    name: 'peerMaintenance',
    method: 'POST',
    path: '/peers/{peer}/maintenance',
    access: ACTIONS.maintenance,
    isExtension: true,
    summary:
      'Puts a peer under maintenance, so that its pins are not reallocated while it is down. The peer can already ' +
      'be down',
    params: { peer: peerParameter },
    query: { time: maintenanceTime },
    responses: [{ status: 200, doc: 'The new scheduling state', type: SchedulingStateInfo }],
    errors: { 400: BAD_ARGUMENT, 409: IMPORTED_PINS, 500: FAILED },
    handle: async ({ repair }, { peer, time }, { signal }) => {
      const until = time === undefined ? {} : { until: Date.now() + Math.round(time) }
      return schedulingReply(await repair.setMaintenance(peer, { signal, ...until }))
    }
  }),
  clusterRoute({
    name: 'peerCordon',
    method: 'POST',
    path: '/peers/{peer}/cordon',
    access: ACTIONS.cordon,
    isExtension: true,
    summary: 'Cordons a peer, so that it keeps its pins but receives no new pins. The peer does not have to be up',
    params: { peer: peerParameter },
    responses: [{ status: 200, doc: 'The new scheduling state', type: SchedulingStateInfo }],
    errors: { 400: BAD_ARGUMENT, 409: IMPORTED_PINS, 500: FAILED },
    handle: async ({ repair }, { peer }, { signal }) => schedulingReply(await repair.cordon(peer, { signal }))
  }),
  clusterRoute({
    name: 'peerDrain',
    method: 'POST',
    path: '/peers/{peer}/drain',
    access: ACTIONS.drain,
    isExtension: true,
    summary: 'Drains a peer by moving its pins to other peers. The peer does not have to be up',
    params: { peer: peerParameter },
    query: { toMinimum: toMinimumFlag },
    responses: [{ status: 200, doc: 'The new scheduling state', type: SchedulingStateInfo }],
    errors: { 400: BAD_ARGUMENT, 500: FAILED },
    handle: async ({ repair }, { peer, toMinimum }, { signal }) =>
      schedulingReply(await repair.drain(peer, { signal, toMinimum }))
  }),
  clusterRoute({
    name: 'peerDrainProgress',
    method: 'GET',
    path: '/peers/{peer}/drain',
    access: 'cluster:read',
    isExtension: true,
    summary: 'Returns the progress of a drain. This endpoint scans the pinset',
    params: { peer: peerParameter },
    responses: [{ status: 200, doc: 'The drain progress', type: DrainProgressInfo }],
    errors: { 400: BAD_ARGUMENT, 500: FAILED },
    handle: async ({ repair }, { peer }, { signal }) =>
      document(DrainProgressInfo.toText(await repair.drainProgress(peer, { signal })))
  }),
  clusterRoute({
    name: 'peerUncordon',
    method: 'DELETE',
    path: '/peers/{peer}/scheduling',
    access: ACTIONS.uncordon,
    isExtension: true,
    summary: 'Ends the maintenance, cordon or drain of a peer. Pins that have already moved do not move back',
    params: { peer: peerParameter },
    query: { kind: endedState },
    responses: [{ status: 204, doc: 'The peer is back in service' }],
    errors: { 400: BAD_ARGUMENT, 409: 'The peer is in another scheduling state', 500: FAILED },
    handle: async ({ repair }, { peer, kind }, { signal }) => {
      await repair.uncordon(peer, { kind, signal })
      return empty()
    }
  }),
  clusterRoute({
    name: 'retained',
    method: 'GET',
    path: '/retained',
    access: 'cluster:read',
    isExtension: true,
    summary:
      'Lists retained pins, up to 10,000 per peer. When a pin moves, its previous peer retains the content until ' +
      'the new replicas are confirmed',
    query: { peer: retainingPeer },
    responses: [{ status: 200, doc: 'The retained pins', type: RetainedPinInfo, form: 'list' }],
    errors: { 400: BAD_ARGUMENT, 404: UNKNOWN_PEER, 500: FAILED },
    handle: async (cluster, { peer }, { signal }) => {
      const retained = await aboutPeer(cluster, peer, cluster.members.retained({ peer, signal }))
      return document(stringify(retained.map(RetainedPinInfo.toJSON)))
    }
  }),
  clusterRoute({
    name: 'peerRelease',
    method: 'DELETE',
    path: '/peers/{peer}/retained',
    access: ACTIONS.release,
    isExtension: true,
    summary:
      'Makes a peer unpin content that has moved to other peers, even if they have not confirmed their replicas. ' +
      'This can delete the last replica',
    params: { peer: peerParameter },
    query: { cid: releasedCid },
    responses: [{ status: 200, doc: 'The number of released pins', type: Released }],
    errors: { 400: BAD_ARGUMENT, 404: UNKNOWN_PEER, 500: FAILED },
    handle: async (cluster, { peer, cid }, { signal }) => {
      const released = await aboutPeer(cluster, peer, cluster.members.release(peer, cid, { signal }))
      return document(Released.toText({ released }))
    }
  }),
  clusterRoute({
    name: 'rebalancePlan',
    method: 'GET',
    path: '/rebalance/plan',
    access: 'cluster:read',
    isExtension: true,
    summary: 'Returns a plan that spreads replicas over groups and balances storage usage, without moving any pins',
    responses: [{ status: 200, doc: 'The plan', type: RebalancePlanInfo }],
    errors: { 500: FAILED },
    handle: async ({ repair }, _values, { signal }) =>
      document(RebalancePlanInfo.toText(planInfo(await repair.planRebalance({ signal }))))
  }),
  clusterRoute({
    name: 'rebalance',
    method: 'POST',
    path: '/rebalance',
    access: ACTIONS['start-rebalance'],
    isExtension: true,
    summary: 'Starts rebalancing in the background',
    body: {
      contentType: 'application/json',
      doc: 'A plan from `GET /rebalance/plan`. If you omit the body, the peer computes a new plan',
      type: schemas.rebalanceRequest,
      optional: true
    },
    responses: [{ status: 200, doc: 'The rebalancing progress', type: RebalanceProgressInfo }],
    errors: { 400: BAD_ARGUMENT, 409: BUSY, 500: FAILED },
    handle: async ({ repair }, _values, { raw, signal }) => {
      const text = await readText({ raw, signal }, LIMITS.plan)
      const plan = text.trim() === '' ? await repair.planRebalance({ signal }) : readPlan(text)
      await repair.startRebalance(plan, { signal })
      return document(RebalanceProgressInfo.toText(repair.rebalanceProgress()))
    }
  }),
  clusterRoute({
    name: 'rebalanceProgress',
    method: 'GET',
    path: '/rebalance',
    access: 'cluster:read',
    isExtension: true,
    summary: 'Returns the progress of the rebalancing run that was started on this peer',
    responses: [{ status: 200, doc: 'The rebalancing progress', type: RebalanceProgressInfo }],
    errors: {},
    handle: ({ repair }) => document(RebalanceProgressInfo.toText(repair.rebalanceProgress()))
  }),
  clusterRoute({
    name: 'rebalanceStop',
    method: 'DELETE',
    path: '/rebalance',
    access: ACTIONS['stop-rebalance'],
    isExtension: true,
    summary: 'Stops rebalancing. The peer responds when the active moves have finished or been reverted',
    responses: [{ status: 200, doc: 'The rebalancing progress', type: RebalanceProgressInfo }],
    errors: { 500: FAILED },
    handle: async ({ repair }, _values, { signal }) => {
      await repair.stopRebalance({ signal })
      return document(RebalanceProgressInfo.toText(repair.rebalanceProgress()))
    }
  })
]

function schedulingReply(schedulingState: SchedulingState): Reply {
  return document(SchedulingStateInfo.toText(schedulingInfo(schedulingState)))
}
