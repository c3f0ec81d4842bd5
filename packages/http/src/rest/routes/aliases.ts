import {
  ACTIONS,
  Alias,
  AliasAccess,
  AliasEdit,
  AliasRollback,
  AliasRun,
  AliasSettings,
  ClusterError,
  getStoredText,
  ExportedIpnsKey,
  IpnsSettings,
  NewAliasVersion,
  quote,
  UnpublishedAlias
} from '@ipfs-cluster/api'
import type { Cluster } from '@ipfs-cluster/core'
import { document, empty } from '../../reply/reply.ts'
import { readStrict } from '../../routing/body.ts'
import { flag, optional } from '../../routing/route.ts'
import type { PathParameter, QueryGroup, Route } from '../../routing/route.ts'
import { entriesOf } from '../add/add-reply.ts'
import * as schemas from '../openapi/schemas.ts'
import { cidParameter } from '../parameters.ts'
import { BAD_ARGUMENT, clusterRoute, DENIED, FAILED } from '../route.ts'

const params: { name: PathParameter<string> } = {
  name: { type: 'string', doc: 'Name of the alias. Use `USER:NAME` for the alias of a user', read: (text) => text }
}

const shareParams = {
  ...params,
  user: { type: 'string', doc: 'Name of the other user', read: (text) => text } satisfies PathParameter<string>
}

const versionParams = {
  ...params,
  version: { type: 'string', doc: 'Number or ID of the version', read: (text) => text } satisfies PathParameter<string>
}

const query = { dryRun: flag('dry-run', 'Change nothing, and return the alias as it would be') }

/**
 * The path of an edit. It is a query parameter, because clients resolve `..` in the path of a URL, which would then
 * name the alias itself.
 */
const editPath: QueryGroup<string> = {
  parameters: [
    {
      name: 'path',
      type: 'string',
      isRequired: true,
      doc: 'Path in the alias. Missing parents are created',
      empty: 'The root with `merge=true`, and refused otherwise'
    }
  ],
  read: (given) => getStoredText(given, 'path')
}

const editQuery = {
  path: editPath,
  ifCid: optional('if-cid', cidParameter, 'Fail unless the newest version has this CID')
}

const responses = [{ status: 200, doc: 'The alias and its versions', type: Alias }]
const errors = { 400: BAD_ARGUMENT, 404: 'The alias does not exist', 500: FAILED }

const editErrors = {
  400: 'The path is invalid, leads through a file or link, or cannot be replaced',
  403: 'The alias is encrypted, its quota is full, or the caller lacks the permission',
  409: 'The alias does not match the condition, or has too many pending versions',
  410: DENIED,
  500: FAILED
}

/** Routes for aliases. */
export const aliasRoutes: readonly Route<Cluster>[] = [
  clusterRoute({
    name: 'aliases',
    method: 'GET',
    path: '/aliases',
    access: 'aliases:read',
    isExtension: true,
    summary:
      'Lists the aliases with their versions. The role `user` sees only its own, and those that are shared with it',
    query: { cid: optional('cid', cidParameter, 'List only the aliases that have a version with this CID') },
    responses: [{ status: 200, doc: 'The aliases, sorted by name', type: Alias, form: 'list' }],
    errors: { 400: BAD_ARGUMENT, 500: FAILED },
    handle: async ({ aliases }, { cid }) =>
      document(`[${(await aliases.list(cid)).map((each) => Alias.toText(each)).join()}]`)
  }),
  clusterRoute({
    name: 'alias',
    method: 'GET',
    path: '/aliases/{name}',
    access: 'aliases:read',
    isExtension: true,
    summary: 'Returns an alias with its versions, their sizes, and why they are kept or pending',
    params,
    responses,
    errors,
    handle: async ({ aliases }, { name }, { signal }) => document(Alias.toText(await aliases.get(name, { signal })))
  }),
  clusterRoute({
    name: 'aliasSet',
    method: 'PUT',
    path: '/aliases/{name}',
    access: ACTIONS['set-alias'],
    isExtension: true,
    summary:
      'Pins content as a new version of an alias. The alias switches when the content has its minimum number of replicas',
    params,
    query,
    body: {
      contentType: 'application/json',
      doc: 'The content and the settings of the version',
      type: NewAliasVersion
    },
    responses,
    errors: {
      ...errors,
      404: 'The user does not exist',
      409: 'The alias does not match `if_cid`, has too many pending versions, or the CID cannot get the replicas',
      410: DENIED
    },
    async handle({ aliases }, { name, dryRun }, request) {
      const version = await readStrict(request, NewAliasVersion)
      return document(Alias.toText(await aliases.set(name, version, { dryRun, signal: request.signal })))
    }
  }),
  clusterRoute({
    name: 'aliasChange',
    method: 'PATCH',
    path: '/aliases/{name}',
    access: ACTIONS['change-alias'],
    isExtension: true,
    summary: 'Changes the rules of an alias at once. They remove the versions whose `kept_by` is empty in the response',
    params,
    query,
    body: { contentType: 'application/json', doc: 'The rules to change', type: AliasSettings },
    responses,
    errors,
    async handle({ aliases }, { name, dryRun }, request) {
      const settings = await readStrict(request, AliasSettings)
      return document(Alias.toText(await aliases.change(name, settings, { dryRun, signal: request.signal })))
    }
  }),
  clusterRoute({
    name: 'aliasPut',
    method: 'PUT',
    path: '/aliases/{name}/files',
    access: ACTIONS['edit-alias'],
    isExtension: true,
    isBulk: true,
    summary: 'Uploads a file or directory to a path of a plain alias, as a new version. Creates the alias if necessary',
    params,
    query: {
      ...editQuery,
      merge: flag(
        'merge',
        'Add the entries of the uploaded directory to the directory at `path`, and keep its other entries. An empty `path` is then the root'
      )
    },
    body: {
      contentType: 'multipart/form-data',
      doc: 'One file or directory, as for `POST /add`. With any other content type, the body is the content of a file',
      type: schemas.upload
    },
    responses,
    errors: editErrors,
    async handle({ aliases }, { name, path, ifCid, merge }, request) {
      const unknown = new URLSearchParams(request.url.replace(/^[^?]*/, ''))
        .keys()
        .find((key) => !['path', 'if-cid', 'merge'].includes(key))
      if (unknown !== undefined)
        throw new ClusterError(
          'ERR_BAD_REQUEST',
          `unknown parameter ${quote(unknown)}. An edit has the options of its alias`
        )
      const { signal, memory } = request
      return document(
        Alias.toText(await aliases.put(name, path, await entriesOf(request), { ifCid, merge, signal, memory }))
      )
    }
  }),
  clusterRoute({
    name: 'aliasEdit',
    method: 'POST',
    path: '/aliases/{name}/edits',
    access: ACTIONS['edit-alias'],
    isExtension: true,
    isBulk: true,
    summary: 'Links stored content to a path of a plain alias, or moves or removes a path, as a new version',
    params,
    body: { contentType: 'application/json', doc: 'The edit', type: AliasEdit },
    responses,
    errors: {
      ...editErrors,
      404: 'The path to move or remove does not exist',
      504: 'The content to link is not available'
    },
    async handle({ aliases }, { name }, request) {
      const { signal, memory } = request
      return document(Alias.toText(await aliases.edit(name, await readStrict(request, AliasEdit), { signal, memory })))
    }
  }),
  clusterRoute({
    name: 'aliasRun',
    method: 'POST',
    path: '/aliases/{name}/runs',
    access: ACTIONS['set-alias'],
    isExtension: true,
    summary: 'Starts a run, before the client reads the content for an upload. The peer stores nothing',
    params,
    responses: [{ status: 200, doc: 'The start of the run', type: AliasRun }],
    errors: { 400: BAD_ARGUMENT, 500: FAILED },
    handle: async ({ aliases }, { name }, { signal }) =>
      document(AliasRun.toText(await aliases.startRun(name, { signal })))
  }),
  clusterRoute({
    name: 'aliasRollback',
    method: 'POST',
    path: '/aliases/{name}/rollback',
    access: ACTIONS['roll-back-alias'],
    isExtension: true,
    summary: 'Adds a version with the content of an earlier one',
    params,
    body: { contentType: 'application/json', doc: 'The version to return to', type: AliasRollback },
    responses,
    errors: { ...errors, 409: 'The alias has no such version, or has changed during the request', 410: DENIED },
    handle: async ({ aliases }, { name }, { raw, signal }) =>
      document(
        Alias.toText(await aliases.rollback(name, { ...(await readStrict({ raw, signal }, AliasRollback)), signal }))
      )
  }),
  clusterRoute({
    name: 'aliasShare',
    method: 'PUT',
    path: '/aliases/{name}/shares/{user}',
    access: ACTIONS['share-alias'],
    isExtension: true,
    summary: 'Lets another user read the alias of a user, or also add versions',
    params: shareParams,
    body: { contentType: 'application/json', doc: 'The access of the user', type: AliasAccess },
    responses,
    errors: { ...errors, 404: 'The alias or the user does not exist' },
    handle: async ({ aliases }, { name, user }, { raw, signal }) =>
      document(
        Alias.toText(await aliases.share(name, user, { ...(await readStrict({ raw, signal }, AliasAccess)), signal }))
      )
  }),
  clusterRoute({
    name: 'aliasUnshare',
    method: 'DELETE',
    path: '/aliases/{name}/shares/{user}',
    access: ACTIONS['unshare-alias'],
    isExtension: true,
    summary: 'Withdraws the access of another user to an alias',
    params: shareParams,
    responses,
    errors: { ...errors, 404: 'The alias or the user does not exist' },
    handle: async ({ aliases }, { name, user }, { signal }) =>
      document(Alias.toText(await aliases.unshare(name, user, { signal })))
  }),
  clusterRoute({
    name: 'aliasPublish',
    method: 'PUT',
    path: '/aliases/{name}/ipns',
    access: ACTIONS['publish-alias'],
    isExtension: true,
    summary: 'Publishes an alias under an IPNS name, which then follows its current version (experimental)',
    params,
    body: { contentType: 'application/json', doc: 'The key to import, if any', type: IpnsSettings },
    responses,
    errors: {
      ...errors,
      400: 'The name is invalid, or the key is malformed or not an Ed25519 key',
      409: 'Another alias is published with the key, or this one with another key'
    },
    async handle({ aliases }, { name }, request) {
      const { key } = await readStrict(request, IpnsSettings)
      return document(Alias.toText(await aliases.publish(name, { key, signal: request.signal })))
    }
  }),
  clusterRoute({
    name: 'aliasUnpublish',
    method: 'DELETE',
    path: '/aliases/{name}/ipns',
    access: ACTIONS['unpublish-alias'],
    isExtension: true,
    summary:
      'Stops publishing an alias, and keeps its key (experimental). The last record stays valid until it expires',
    params,
    responses: [{ status: 200, doc: 'The alias, and the state of its name', type: UnpublishedAlias }],
    errors,
    async handle({ aliases }, { name }, request) {
      return document(UnpublishedAlias.toText(await aliases.unpublish(name, { signal: request.signal })))
    }
  }),
  clusterRoute({
    name: 'aliasExportKey',
    method: 'POST',
    path: '/aliases/{name}/ipns/export',
    access: ACTIONS['export-ipns-key'],
    isExtension: true,
    headers: ['Cache-Control', 'no-store'],
    summary: 'Returns the private IPNS key of an alias (experimental)',
    params,
    responses: [{ status: 200, doc: 'The name and its key', type: ExportedIpnsKey }],
    errors: { ...errors, 404: 'The alias does not exist, or has no key' },
    handle: async ({ aliases }, { name }, { signal }) =>
      document(ExportedIpnsKey.toText(await aliases.exportKey(name, { signal })))
  }),
  clusterRoute({
    name: 'aliasRemove',
    method: 'DELETE',
    path: '/aliases/{name}',
    access: ACTIONS['remove-alias'],
    isExtension: true,
    summary:
      'Moves an alias with all versions to the trash. Content that is not used elsewhere is unpinned after the grace period',
    params,
    responses: [{ status: 204, doc: 'The alias was removed' }],
    errors,
    async handle({ aliases }, { name }, request) {
      await aliases.remove(name, { signal: request.signal })
      return empty()
    }
  }),
  clusterRoute({
    name: 'aliasRemoveVersion',
    method: 'DELETE',
    path: '/aliases/{name}/versions/{version}',
    access: ACTIONS['remove-version'],
    isExtension: true,
    summary: 'Moves one version of an alias to the trash',
    params: versionParams,
    responses: [{ status: 204, doc: 'The version was removed' }],
    errors: {
      ...errors,
      404: 'The alias or the version does not exist',
      409: 'The version is current, or its number is ambiguous'
    },
    async handle({ aliases }, { name, version }, request) {
      await aliases.removeVersion(name, version, { signal: request.signal })
      return empty()
    }
  })
]
