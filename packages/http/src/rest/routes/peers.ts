import {
  ACTIONS,
  ClusterError,
  ClusterUpgrade,
  Id,
  Invitation,
  InvitationSettings,
  parsePeerId,
  PeerApi,
  PeerChanges,
  stringify,
  Version
} from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import type { Cluster } from '@ipfs-cluster/core'
import { document, empty, lines } from '../../reply/reply.ts'
import { flag } from '../../routing/route.ts'
import type { Route } from '../../routing/route.ts'
import { readStrict, readText } from '../../routing/body.ts'
import { mapStream } from '../streams.ts'
import * as schemas from '../openapi/schemas.ts'
import { peerParameter } from '../parameters.ts'
import { BAD_ARGUMENT, clusterRoute, FAILED } from '../route.ts'
import type { BodySource } from '../../routing/body.ts'

/** Routes about this peer and the members of the cluster. */
export const peerRoutes: readonly Route<Cluster>[] = [
  clusterRoute({
    name: 'id',
    method: 'GET',
    path: '/id',
    access: 'cluster:read',
    summary: 'Returns the identity and addresses of this peer and its IPFS node',
    responses: [{ status: 200, doc: 'The peer', type: Id }],
    errors: { 500: FAILED },
    handle: async (cluster, _values, { signal }) => document(Id.toText(await cluster.local.id({ signal })))
  }),
  clusterRoute({
    name: 'version',
    method: 'GET',
    path: '/version',
    access: 'identity',
    summary: 'Returns the version of this peer',
    responses: [{ status: 200, doc: 'The version', type: Version }],
    errors: {},
    handle: (cluster) => document(Version.toText({ version: cluster.local.version() }))
  }),
  clusterRoute({
    name: 'peers',
    method: 'GET',
    path: '/peers',
    access: 'cluster:read',
    summary: 'Lists the peers of the cluster',
    responses: [
      {
        status: 200,
        doc: 'A stream of peers. If a peer does not respond, its `error` field is set',
        type: Id,
        form: 'lines'
      },
      { status: 204, doc: 'The cluster has no peers' }
    ],
    errors: { 500: FAILED },
    handle: (cluster, _values, { signal }) => lines(mapStream(cluster.local.peers({ signal }), Id.toLine))
  }),
  clusterRoute({
    name: 'peerApis',
    method: 'GET',
    path: '/peers/apis',
    // Clients with an add-only token discover peers too.
    access: 'identity',
    isExtension: true,
    summary: 'Lists the REST APIs that trusted peers advertise',
    responses: [
      {
        status: 200,
        doc: 'The APIs of the peers that are up, ready, and neither under maintenance nor draining',
        type: PeerApi,
        form: 'list'
      }
    ],
    errors: { 500: FAILED },
    handle: async (cluster, _values, { signal }) =>
      document(stringify((await cluster.members.apis({ signal })).map(PeerApi.toJSON)))
  }),
  clusterRoute({
    name: 'peerAdd',
    method: 'POST',
    path: '/peers',
    access: ACTIONS['add-peer'],
    summary: 'Adds a peer to the cluster',
    body: { contentType: 'application/json', doc: 'The peer', type: schemas.newPeer },
    responses: [{ status: 200, doc: 'The new peer', type: Id }],
    errors: { 400: BAD_ARGUMENT, 500: FAILED },
    handle: async (cluster, _values, { raw, signal }) => {
      const peer = await readPeer({ raw, signal })
      return document(Id.toText(await cluster.members.add(peer, { signal })))
    }
  }),
  clusterRoute({
    name: 'peerInvite',
    method: 'POST',
    path: '/peers/invitations',
    access: ACTIONS['invite-peer'],
    isExtension: true,
    summary: 'Creates an invitation with which one new peer can join the cluster',
    body: { contentType: 'application/json', doc: 'The kind of peer, and its tags', type: InvitationSettings },
    responses: [{ status: 200, doc: 'The invitation. The peer does not store its token', type: Invitation }],
    headers: ['Cache-Control', 'no-store'],
    errors: { 400: `${BAD_ARGUMENT}, or the cluster cannot have such a peer`, 500: FAILED },
    handle: async (cluster, _values, request) => {
      const settings = await readStrict(request, InvitationSettings)
      return document(Invitation.toText(await cluster.invite(settings, { signal: request.signal })))
    }
  }),
  clusterRoute({
    name: 'peersUpgrade',
    method: 'POST',
    path: '/peers/upgrade',
    access: ACTIONS['upgrade-cluster'],
    isExtension: true,
    summary: 'Requires the features and the format of this version of all peers. Older versions then refuse changes',
    query: { dryRun: flag('dry-run', 'Only check the peers') },
    responses: [{ status: 200, doc: 'The features that were added', type: ClusterUpgrade }],
    errors: { 409: 'A peer lacks one of the features', 500: FAILED },
    handle: async (cluster, { dryRun }, { signal }) =>
      document(ClusterUpgrade.toText(await cluster.upgrade({ dryRun, signal })))
  }),
  clusterRoute({
    name: 'peerChange',
    method: 'PATCH',
    path: '/peers/{peer}/membership',
    access: ACTIONS['tag-peer'],
    isExtension: true,
    summary: 'Sets tags of a peer, or trusts it. The change reaches all peers without a restart',
    params: { peer: peerParameter },
    body: { contentType: 'application/json', doc: 'The changes', type: PeerChanges },
    responses: [{ status: 204, doc: 'The peer was changed' }],
    errors: { 400: `${BAD_ARGUMENT}, or the peer is revoked`, 500: FAILED },
    handle: async (cluster, { peer }, request) => {
      await cluster.members.change(peer, await readStrict(request, PeerChanges), { signal: request.signal })
      return empty()
    }
  }),
  clusterRoute({
    name: 'peerRemove',
    method: 'DELETE',
    path: '/peers/{peer}',
    access: ACTIONS['remove-peer'],
    summary: 'Removes a peer from the cluster. With CRDT consensus, the peer must be down, unless it is revoked',
    params: { peer: peerParameter },
    query: { revoke: flag('revoke', 'Never trust the peer again. A production cluster always does that') },
    responses: [{ status: 204, doc: 'The peer was removed' }],
    errors: { 400: BAD_ARGUMENT, 500: FAILED },
    handle: async (cluster, { peer, revoke }, { signal }) => {
      await cluster.members.remove(peer, { revoke, signal })
      return empty()
    }
  })
]

async function readPeer(request: BodySource): Promise<PeerId> {
  const { peer_id: peer } = parseObject(await readText(request))
  try {
    return parsePeerId(typeof peer === 'string' ? peer : '')
  } catch (cause) {
    throw new ClusterError('ERR_BAD_REQUEST', 'error decoding peer_id', { cause })
  }
}

function parseObject(text: string): Record<string, unknown> {
  let value: unknown
  try {
    value = JSON.parse(text)
  } catch {
    // The check below rejects invalid JSON with the same message as JSON that is not an object.
  }
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    throw new ClusterError('ERR_BAD_REQUEST', 'error decoding request body')
  }
  return value as Record<string, unknown>
}
