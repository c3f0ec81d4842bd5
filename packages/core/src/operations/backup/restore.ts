/**
 * One restore of a backup into the running cluster. A restore only adds: everything in the cluster is newer than the
 * backup, so existing records, pins and requests keep their values, and an alias keeps its current version. A restore
 * can therefore be repeated.
 */
import {
  BACKUP_FORMAT,
  BackupEntry,
  BackupHeader,
  cidToText,
  ClusterError,
  creatorsOf,
  describeNewerFormat,
  isDefined,
  LIMITS,
  parseJSON,
  quote,
  Time,
  VERSION
} from '@ipfs-cluster/api'
import type {
  Creator,
  JsonObject,
  PinRequest,
  RequiredFeatures,
  RestoreOptions,
  RestoreResult
} from '@ipfs-cluster/api'
import { FingerprintSet } from '@ipfs-cluster/dag'
import type { Put } from '@ipfs-cluster/merkle-crdt'
import { messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import {
  ASSIGNED_ROLES,
  blockId,
  DENIALS,
  IDENTITIES,
  IPNS_KEYS,
  POLICIES,
  PUBLIC_KEYS,
  REMOVED_USERS,
  requestKey,
  REQUESTS,
  REVOKED_CREATORS,
  REVOKED_FAMILIES,
  REVOKED_TOKENS,
  SIGNED_NAMES,
  signedNameKey,
  TOKENS,
  USERS,
  WEBHOOKS
} from '../../consensus/records/index.ts'
import type { RecordKind } from '../../consensus/records/index.ts'
import { checkMaxAge, checkRetention } from '../aliases/deployment.ts'
import { fullName, parseAliasName } from '../aliases/index.ts'
import { BACKUP_KINDS, IPNS_KINDS } from './record-kinds.ts'
import type { AnyKind } from './record-kinds.ts'
import { ContentRestore } from './restore-content.ts'
import type { ContentRestoreComponents, Outcome } from './restore-content.ts'

/** Limits of the entries that are restored at once, and so share a commit. */
const BATCH = { entries: 1024, characters: 8 * 2 ** 20 }

/**
 * Kinds that a partial restore includes too: they are never removed on purpose, and the selection may depend on them.
 */
const ALWAYS: readonly AnyKind[] = [REMOVED_USERS, REVOKED_TOKENS, REVOKED_FAMILIES, REVOKED_CREATORS, POLICIES]

const UNKNOWN_CHANGES =
  'this cluster lacks the history of the backup, so later token revocations, role changes, user removals and denials ' +
  'are unknown. Repeat them'

const NOT_PUBLISHED =
  'the cluster already has an unpublished alias of that name. To publish it with this key, run "ipfs-cluster-ctl alias publish NAME"'

type CreatedKind = Pick<RecordKind<Creator>, 'prefix' | 'idOf' | 'decode' | 'put'>

/** Kinds that give access, and therefore record their creators. */
const CREATED: readonly CreatedKind[] = [USERS, ASSIGNED_ROLES, PUBLIC_KEYS, TOKENS, WEBHOOKS]

export interface RestoreInit extends RestoreOptions, AbortOptions {
  /** Expiry of the caller's credentials in Unix milliseconds, which no token may outlive. */
  readonly notAfter: number
  /** The caller could have edited the backup, and so becomes a creator of each restored object. */
  readonly restorer: Creator
}

export type RestoreComponents = ContentRestoreComponents

/** A line of a backup. `text` is undefined if the line is too long. */
export interface BackupLine {
  readonly number: number
  readonly text?: string | undefined
}

interface Job {
  /** Jobs of one phase do not depend on each other. */
  readonly phase: string
  readonly subject: string
  /** Resolves to undefined for an entry that is not selected. */
  readonly run: () => Promise<Outcome | undefined>
}

export class Restore {
  readonly #components: RestoreComponents
  readonly #options: RestoreInit & { requiredFeatures: RequiredFeatures }
  readonly #content: ContentRestore
  /** The selected CIDs and users, each mapped to true once it was found in the backup. */
  readonly #cids: Map<string, boolean>
  readonly #users: Map<string, boolean>
  /**
   * The keys of the denials, removed users and revoked creators in the backup. They apply even if this restore does not
   * write them.
   */
  readonly #withdrawn = new FingerprintSet()
  /** Names that belong to another account in the cluster than in the backup. */
  readonly #recreated = new Set<string>()

  constructor(components: RestoreComponents, options: RestoreInit & { requiredFeatures: RequiredFeatures }) {
    this.#components = components
    this.#options = options
    this.#cids = new Map(options.cids?.map((cid) => [cidToText(cid.toV1()), false]))
    this.#users = new Map(options.users?.map((name) => [name, false]))
    this.#content = new ContentRestore(components, {
      ...options,
      includesOperator: this.#users.size === 0,
      wasDenied: (cid) => this.#withdrawn.has(DENIALS.prefix + blockId(cid)),
      wasRemoved: (user) => this.#withdrawn.has(REMOVED_USERS.prefix + user)
    })
  }

  /** @throws ClusterError `ERR_BAD_BACKUP` without a header, and after the last entry without a footer */
  async *run(lines: AsyncIterable<BackupLine>): AsyncGenerator<RestoreResult> {
    let batch = [] as Job[]
    let size = 0
    let section = 'header' as 'header' | 'entries' | 'end'
    for await (const line of lines) {
      if (section === 'header') {
        const header = readHeader(line, this.#options.requiredFeatures)
        if (!(await this.#isKnown(header))) yield { subject: '', outcome: 'warning', reason: UNKNOWN_CHANGES }
        section = 'entries'
        continue
      }
      const job = this.#jobOf(line)
      section = job === undefined ? 'end' : 'entries'
      if (job?.phase !== batch[0]?.phase || batch.length === BATCH.entries || size > BATCH.characters) {
        yield* await this.#runAll(batch)
        batch = []
        size = 0
      }
      if (job !== undefined) batch.push(job)
      size += line.text?.length ?? 0
    }
    if (section !== 'end') throw badBackup(section === 'header' ? 'the input is empty' : 'the input is truncated')
    for (const [subject, isFound] of [...this.#cids, ...this.#users])
      if (!isFound) yield { subject, outcome: 'failed', reason: 'the backup has nothing for it that matches' }
  }

  /**
   * True if this cluster continues the history of the backup. False after a total loss of the records, or of the peers.
   */
  async #isKnown({ peer, heads }: BackupHeader): Promise<boolean> {
    const { records, isMember } = this.#components
    if (heads.length === 0) return isMember(peer)
    return (await records.includes(heads)) && !(await records.hasLoss())
  }

  async #runAll(batch: readonly Job[]): Promise<RestoreResult[]> {
    const results = await Promise.all(
      batch.map(async ({ subject, run }) => {
        const outcome = await run().catch((err: unknown): Outcome => ({ outcome: 'failed', reason: messageOf(err) }))
        return outcome === undefined ? [] : { subject, outcome: outcome.outcome, reason: outcome.reason ?? '' }
      })
    )
    this.#options.signal?.throwIfAborted()
    return results.flat()
  }

  /** @returns undefined for the footer */
  #jobOf({ number, text }: BackupLine): Job | undefined {
    try {
      if (text === undefined) throw new Error(`it is too long: the limit is ${LIMITS.backupLine} bytes`)
      const document = parseJSON(text) as JsonObject
      if ('sha256' in document) return undefined
      const entry = BackupEntry.fromJSON(document)
      return entry.key === '' ? this.#contentJob(entry) : this.#recordJob(entry)
    } catch (err) {
      const reason = `the entry is invalid: ${messageOf(err)}`
      return { phase: 'invalid', subject: `line ${number}`, run: async () => ({ outcome: 'failed', reason }) }
    }
  }

  #contentJob(entry: BackupEntry): Job {
    const contents = entry.versions.length > 0 ? entry.versions : [entry]
    const requests = contents.flatMap((content) => content.requests)
    const cids = contents.map((content) => validCidOf(content))
    const firstVersion = entry.versions.length > 0 ? requests[0] : undefined
    const owner = firstVersion?.owner ?? ''
    const alias = firstVersion?.alias
    const isAlias = (each: PinRequest): boolean => each.alias?.name === alias?.name && (!alias || each.owner === owner)
    if (!requests.every(isAlias) || entry.versions.some((version) => version.requests.length !== 1 || !alias))
      throw new Error('its requests do not belong together')
    checkRetention(entry.rules)
    checkMaxAge(entry.rules?.maxAge)
    const chosen = requests.filter((request) => selects(this.#users, request.owner))
    const isSelected =
      (this.#users.size === 0 || chosen.length > 0) &&
      cids.filter((cid) => this.#cids.size === 0 || selects(this.#cids, cidToText(cid.toV1()))).length > 0
    const cid = validCidOf(contents[0] ?? entry)
    const name = alias && { owner, name: alias.name }
    const run = async (): Promise<Outcome | undefined> => {
      if (!isSelected) return undefined
      return name === undefined
        ? this.#content.restorePin(cid, { ...entry, requests: chosen })
        : this.#content.restoreAlias(name, entry)
    }
    return name === undefined
      ? { phase: 'pins', subject: cidToText(cid), run }
      : { phase: 'aliases', subject: `alias:${fullName(name)}`, run }
  }

  #recordJob({ key, value: text }: BackupEntry): Job {
    const kind = BACKUP_KINDS.find((each) => each.idOf(key) !== undefined)
    const value = Buffer.from(text)
    if (kind?.decode(key, value) === undefined)
      throw new Error(`it is no record of a known kind, as of version ${VERSION}. A newer version may restore it`)
    if (kind === DENIALS || kind === REMOVED_USERS || kind === REVOKED_CREATORS) this.#withdrawn.add(key)
    return { phase: kind.prefix, subject: key, run: () => this.#restoreRecord(kind, key, value) }
  }

  async #restoreRecord(kind: AnyKind, key: string, value: Uint8Array): Promise<Outcome | undefined> {
    const { records } = this.#components
    const id = key.slice(kind.prefix.length)
    const user = userOf(kind, key, value)
    const isPartial = this.#cids.size + this.#users.size > 0
    const isChosen = user !== undefined && this.#users.size > 0 && selects(this.#users, user)
    if (isPartial && !isChosen && !ALWAYS.includes(kind)) return undefined
    await this.#compareAccount(key, value)
    // The record of a removed policy stays, so it does not count as present.
    const revives = (current: Uint8Array | undefined): boolean =>
      !isPartial && POLICIES.decode(key, current)?.removed === true && POLICIES.decode(key, value)?.removed === false
    const policy = kind === POLICIES ? await records.get(POLICIES, id) : undefined
    if ((await records.has(kind, id)) && !revives(policy && POLICIES.put(id, policy).value))
      return isPartial && !isChosen ? undefined : { outcome: 'present' }
    const refusal =
      this.#newerIpnsState(key, value) ?? (await this.#refusalOf(key, value, kind === USERS ? undefined : user))
    if (refusal !== undefined) return refusal
    const unused = this.#asUnused(key, value)
    const put = unused ?? asUnpublished(key, value) ?? this.#withRestorer(key, value)
    const resolve = (current: Uint8Array | undefined): Put | undefined =>
      current === undefined || revives(current) ? put : undefined
    if (this.#options.dryRun !== true)
      await records.change([{ type: 'conditional', key, size: put.value.length, resolve }])
    if (kind === REMOVED_USERS) return { outcome: 'restored', reason: 'the user stays removed' }
    if (unused !== undefined) return { outcome: 'restored', reason: NOT_PUBLISHED }
    const denied = DENIALS.decode(key, value)?.cid
    return { outcome: 'restored', reason: denied === undefined ? '' : `${cidToText(denied)} is denied` }
  }

  /**
   * Cancels a restored IPNS key if an alias of the same name exists. That alias can serve other content, which must
   * neither become public nor take over the IPNS name.
   */
  #asUnused(key: string, value: Uint8Array): Put | undefined {
    const stored = IPNS_KEYS.decode(key, value)
    if (stored === undefined || this.#components.table.history(stored.alias).newest === undefined) return undefined
    return IPNS_KEYS.put(stored.name, { ...stored, isCanceled: true })
  }

  #withRestorer(key: string, value: Uint8Array): Put {
    const created = createdObject(key, value)
    if (created === undefined) return { type: 'put', key, value }
    const { kind, object } = created
    const via = new Set([...(object.createdVia ?? []), ...creatorsOf(this.#options.restorer)])
    via.delete(object.createdBy ?? '')
    return kind.put(key.slice(kind.prefix.length), { ...object, createdVia: via.size > 0 ? [...via] : undefined })
  }

  /**
   * Records a user whom the cluster has created independently of the backup, or after the removal that the backup
   * contains.
   */
  async #compareAccount(key: string, value: Uint8Array): Promise<void> {
    const name = USERS.idOf(key) ?? REMOVED_USERS.idOf(key)
    const account = name === undefined ? undefined : await this.#components.records.get(USERS, name)
    if (account === undefined) return
    const { seconds } = account.created
    const saved = USERS.decode(key, value)
    const removal = REMOVED_USERS.decode(key, value)
    const isRecreated = saved ? saved.created.seconds !== seconds : seconds > (removal?.at.seconds ?? 0)
    if (isRecreated) this.#recreated.add(account.name)
  }

  /** The outcome for an IPNS record or key that the cluster has replaced. */
  #newerIpnsState(key: string, value: Uint8Array): Outcome | undefined {
    const { ipns } = this.#components.table
    const signed = SIGNED_NAMES.decode(key, value)
    const stored = IPNS_KEYS.decode(key, value)
    const { name, alias } = signed ?? stored ?? {}
    if (name === undefined || alias === undefined) return undefined
    if (signed !== undefined && signed.sequence < (ipns.signed(name)?.sequence ?? 0n)) return { outcome: 'present' }
    const isReplaced = ipns.key(name) === undefined && ipns.keysOf(alias).length > 0
    return isReplaced ? { outcome: 'skipped', reason: `the alias ${alias} has another key` } : undefined
  }

  /** @param user - the account to which the record gives access */
  async #refusalOf(key: string, value: Uint8Array, user: string | undefined): Promise<Outcome | undefined> {
    const { records, removalGate } = this.#components
    const skip = (reason: string): Outcome => ({ outcome: 'skipped', reason })
    if (WEBHOOKS.idOf(key) !== undefined && this.#options.webhooks !== true)
      return skip('webhooks are restored only with --webhooks')
    if (this.#recreated.has(user ?? REMOVED_USERS.idOf(key) ?? '')) return skip('a new user has this name')
    // The aliases of a removed user can stay, and so can their IPNS names.
    if (IPNS_KINDS.some((kind) => kind.idOf(key) !== undefined)) return undefined
    if (
      user !== undefined &&
      (this.#withdrawn.has(REMOVED_USERS.prefix + user) || (await records.has(REMOVED_USERS, user)))
    )
      return skip('its user was removed')
    // As in a revocation, users keep their accounts and roles.
    if ([PUBLIC_KEYS, TOKENS, WEBHOOKS].some((kind) => kind.idOf(key) !== undefined)) {
      for (const creator of creatorsOf(createdObject(key, value)?.object ?? {}))
        if (this.#withdrawn.has(REVOKED_CREATORS.prefix + creator) || (await records.has(REVOKED_CREATORS, creator)))
          return skip(`everything that ${creator} has created was revoked`)
    }
    const token = TOKENS.decode(key, value)
    if (token === undefined) return undefined
    const end = token.expires.isZero ? Infinity : token.expires.toMilliseconds()
    if (end <= removalGate.now() || (await records.has(REVOKED_TOKENS, token.id)))
      return skip('the token has expired or was revoked')
    if (end <= this.#options.notAfter) return undefined
    return { outcome: 'failed', reason: 'the token would outlive your credentials. Use credentials that do not expire' }
  }
}

/** The user to whom a record belongs. */
function userOf(kind: AnyKind, key: string, value: Uint8Array): string | undefined {
  if (([USERS, ASSIGNED_ROLES, PUBLIC_KEYS] as AnyKind[]).includes(kind)) return kind.idOf(key)
  const alias = (IPNS_KEYS.decode(key, value) ?? SIGNED_NAMES.decode(key, value))?.alias
  if (alias !== undefined) return parseAliasName(alias).owner
  return (TOKENS.decode(key, value) ?? IDENTITIES.decode(key, value))?.user
}

/**
 * Makes the peers compare a restored IPNS record with the record in the network at once. Returns undefined for other
 * records.
 */
function asUnpublished(key: string, value: Uint8Array): Put | undefined {
  const signed = SIGNED_NAMES.decode(key, value)
  return signed && SIGNED_NAMES.put(signedNameKey(signed), { ...signed, publishedUntil: Time.ZERO, error: '' })
}

function createdObject(key: string, value: Uint8Array): { kind: CreatedKind; object: Creator } | undefined {
  const kind = CREATED.find((each) => each.idOf(key) !== undefined)
  const object = kind?.decode(key, value)
  return kind && object && { kind, object }
}

/** True if a selection is empty or contains the key, which then counts as found. */
function selects(selection: Map<string, boolean>, key: string): boolean {
  if (selection.has(key)) selection.set(key, true)
  return selection.size === 0 || selection.has(key)
}

/** @throws Error unless the pin and the requests are valid, and for one CID */
function validCidOf({ pin, requests }: Pick<BackupEntry, 'pin' | 'requests'>): CID {
  const cid = pin?.cid ?? requests[0]?.cid
  if (cid === undefined || !isDefined(cid)) throw new Error('it has no CID')
  if (pin !== undefined && pin.type !== 'pin' && pin.type !== 'meta-pin') throw new Error(`it is a ${pin.type}`)
  if (!requests.every((request) => request.cid.equals(cid))) throw new Error('it has a request for another CID')
  for (const request of requests) REQUESTS.put(requestKey(request), request)
  return cid
}

/**
 * @param required - the features of this cluster. The records of a backup can depend on any feature of its own cluster
 */
function readHeader({ text = '' }: BackupLine, required: RequiredFeatures): BackupHeader {
  const header = parseHeader(text)
  const { backup, version, requiredFeatures } = header
  const subject = `the backup from version ${quote(version)}`
  if (backup > BACKUP_FORMAT)
    throw new ClusterError(
      'ERR_NEWER_FORMAT',
      `${describeNewerFormat(subject, backup, BACKUP_FORMAT)}. Upgrade the peers`
    )
  const lacking = Object.keys(requiredFeatures).find((name) => !Object.hasOwn(required, name))
  if (lacking === undefined) return header
  throw new ClusterError(
    'ERR_NEWER_FORMAT',
    `${subject} needs the feature ${quote(lacking)}, which this cluster does not use. ` +
      `This peer runs version ${VERSION}. Upgrade the peers if necessary, and run "ipfs-cluster-ctl peers upgrade"`
  )
}

/** Parses the header of a backup. If the format is newer, only the format number and the release version are read. */
function parseHeader(text: string): BackupHeader {
  try {
    const json = parseJSON(text) as JsonObject
    const start = BackupHeader.fromJSON({ backup: json['backup'], version: json['version'] })
    if (start.backup > 0) return start.backup > BACKUP_FORMAT ? start : BackupHeader.fromJSON(json)
  } catch {
    // Malformed input gets the same error as any other input that is not a backup.
  }
  throw badBackup('the input is not a backup')
}

function badBackup(problem: string): ClusterError {
  return new ClusterError('ERR_BAD_BACKUP', `${problem}. Use a file from "ipfs-cluster-ctl backup export FILE"`)
}
