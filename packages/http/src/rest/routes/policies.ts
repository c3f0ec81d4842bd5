import {
  ACTIONS,
  badPolicy,
  ClusterError,
  DefaultPolicy,
  parseJSON,
  parsePolicy,
  Policy,
  PolicyInfo,
  quote,
  VersionedPolicy
} from '@ipfs-cluster/api'
import type { ChangePolicyOptions, Cluster } from '@ipfs-cluster/core'
import { failure, restErrorBody } from '../../reply/failure.ts'
import { document, empty } from '../../reply/reply.ts'
import type { Reply } from '../../reply/reply.ts'
import { readStrict, readText } from '../../routing/body.ts'
import { refuseEmptyMembers } from '../../routing/empty-members.ts'
import { parseArgument } from '../../routing/parse-argument.ts'
import type { HttpRequest } from '../../routing/request.ts'
import { flag } from '../../routing/route.ts'
import type { PathParameter, Route } from '../../routing/route.ts'
import { planInfo } from '../repair.ts'
import { BAD_ARGUMENT, clusterRoute, FAILED } from '../route.ts'

const params: { name: PathParameter<string> } = {
  name: { type: 'string', doc: 'Name of the policy', read: (text) => text }
}

const IF_MATCH = { 'If-Match': 'Fail unless the policy has this ETag' }
const ETAG = { ETag: 'Version of the stored policy, for use in `If-Match`' }
const NOT_FOUND = 'The policy does not exist'
const CHANGED = 'The version differs from `If-Match`, or the policy exists despite `If-None-Match: *`'

/** Routes for placement policies. */
export const policyRoutes: readonly Route<Cluster>[] = [
  clusterRoute({
    name: 'policies',
    method: 'GET',
    path: '/policies',
    access: 'cluster:read',
    isExtension: true,
    summary: 'Lists the placement policies with their pins, violations and problems',
    responses: [{ status: 200, doc: 'The policies, sorted by name', type: PolicyInfo, form: 'list' }],
    errors: { 500: FAILED },
    handle: async ({ policies }, _values, { signal }) =>
      document(`[${(await policies.list({ signal })).map((each) => PolicyInfo.toText(each)).join()}]`)
  }),
  clusterRoute({
    name: 'policy',
    method: 'GET',
    path: '/policies/{name}',
    access: 'identity',
    isExtension: true,
    summary: 'Returns a placement policy. The role `user` can read only the policies that it can select',
    params,
    responses: [{ status: 200, doc: 'The policy and its version', type: VersionedPolicy, headers: ETAG }],
    errors: { 404: NOT_FOUND, 500: FAILED },
    handle: ({ policies }, { name }) =>
      policies.get(name).then((found) => tagged(VersionedPolicy.toText(found), found.version), notFound)
  }),
  clusterRoute({
    name: 'policySet',
    method: 'PUT',
    path: '/policies/{name}',
    access: ACTIONS['set-policy'],
    isExtension: true,
    summary: 'Creates or replaces a placement policy. Existing pins move only when you rebalance',
    params,
    query: { dryRun: flag('dry-run', 'Change nothing, and return the moves that the policy would require') },
    requestHeaders: { ...IF_MATCH, 'If-None-Match': 'With `*`, fail if the policy exists' },
    body: { contentType: 'application/json', doc: 'The entire policy. Its name must match the path', type: Policy },
    responses: [{ status: 200, doc: 'The policy and its state', type: PolicyInfo, headers: ETAG }],
    errors: { 400: 'The policy is invalid, or the request has an unknown parameter', 412: CHANGED, 500: FAILED },
    handle: async ({ policies }, { name, dryRun }, request) => {
      const text = await readText(request)
      const json = parseArgument('error decoding the request body', () => parseJSON(text))
      refuseEmptyMembers(json, Policy)
      const policy = parseArgument('error decoding the request body', () => parsePolicy(json))
      if (policy.name !== name) throw badPolicy(`name: use ${quote(name)}, as in the path`)
      if (dryRun) {
        const { plan, ...info } = await policies.dryRun(policy, conditionOf(request))
        return document(PolicyInfo.toText({ ...info, plan: planInfo(plan) }))
      }
      const info = await policies.set(policy, conditionOf(request))
      return tagged(PolicyInfo.toText(info), info.version)
    }
  }),
  clusterRoute({
    name: 'policyRemove',
    method: 'DELETE',
    path: '/policies/{name}',
    access: ACTIONS['remove-policy'],
    isExtension: true,
    summary: 'Removes a placement policy that is not in use',
    params,
    requestHeaders: IF_MATCH,
    responses: [{ status: 204, doc: 'The policy was removed' }],
    errors: { 404: NOT_FOUND, 409: 'The policy is in use', 412: CHANGED, 500: FAILED },
    handle: ({ policies }, { name }, request) => {
      return policies.remove(name, conditionOf(request)).then(() => empty(), notFound)
    }
  }),
  clusterRoute({
    name: 'defaultPolicySet',
    method: 'PUT',
    path: '/default-policy',
    access: ACTIONS['set-default-policy'],
    isExtension: true,
    summary: 'Sets or clears the default policy for new pins. `GET /policies` shows the current default',
    body: { contentType: 'application/json', doc: 'The name of the policy', type: DefaultPolicy },
    responses: [{ status: 204, doc: 'The default was changed' }],
    errors: { 400: `${BAD_ARGUMENT}, or the policy does not exist`, 500: FAILED },
    handle: async ({ policies }, _values, request) => {
      await policies.setDefault((await readStrict(request, DefaultPolicy)).name, { signal: request.signal })
      return empty()
    }
  })
]

function tagged(text: string, version: string): Reply {
  return { ...document(text), headers: ['ETag', `"${version}"`] }
}

/** Responds with 404 for an unknown policy in a path. In the options of a pin, the same error gets the status 400. */
function notFound(error: unknown): Reply {
  if (error instanceof ClusterError && error.code === 'ERR_UNKNOWN_POLICY')
    return failure(restErrorBody, { status: 404, code: error.code, message: error.message })
  throw error
}

function conditionOf({ raw, signal }: HttpRequest): ChangePolicyOptions {
  const { 'if-match': match, 'if-none-match': noneMatch } = raw.headers
  if (match === undefined && noneMatch === undefined) return { signal }
  if (match === undefined && noneMatch === '*') return { signal, ifVersion: null }
  // A reverse proxy that compresses responses weakens their entity tags.
  const ifVersion = /^(?:W\/)?"([^"]*)"$/.exec(match ?? '')?.[1]
  if (ifVersion !== undefined && noneMatch === undefined) return { signal, ifVersion }
  throw new ClusterError(
    'ERR_BAD_REQUEST',
    'unsupported precondition. Send either If-Match with one version in double quotes, or If-None-Match: *'
  )
}
