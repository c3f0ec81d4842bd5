/**
 * Edits one path of an encrypted alias with a compare-and-swap: reads the newest version, uploads the changed pages on
 * the condition that this version is still the newest, and retries on a conflict.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { cidToText, escapeControls } from '@ipfs-cluster/api'
import type { AddedOutput, Alias } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { Io } from '@ipfs-cluster/cli-kit'
import { hasCode } from '@ipfs-cluster/client'
import type { ClusterClient } from '@ipfs-cluster/client'
import { backoff, messageOf } from '@ipfs-cluster/runtime'
import { EncryptedEdit, openBase, ownerOf, randomId } from '@ipfs-cluster/snapshots/encryption'
import type { EditBase, Recipient } from '@ipfs-cluster/snapshots/encryption'
import { acceptVersion, evidenceOf, withIndex } from '@ipfs-cluster/snapshots/trust'
import type { TrustRecord } from '@ipfs-cluster/snapshots/trust'
import type { Edit, UploadListeners } from '@ipfs-cluster/snapshots/writer'
import type { CID } from 'multiformats/cid'
import { EXIT } from '../exit-status.ts'
import { findAlias } from '../find-alias.ts'
import { optionalKeys, requireKeys } from '../get/keys.ts'
import type { LocalAlias } from '../local-alias.ts'
import { describeDoubt, refusedVersion } from '../get/doubts.ts'
import { replayError } from './encrypted-add.ts'
import type { EncryptedAddInit } from './encrypted-add.ts'
import { parseRecipientFlags, resolveRecipients } from './recipients.ts'
import type { ResolvedRecipients } from './recipients.ts'

/**
 * Maximum attempts of one edit, in total and on the same base version. Too many pending versions also cause a conflict,
 * which does not clear as quickly.
 */
const MAX_ATTEMPTS = { all: 100, perVersion: 4 }

/** Milliseconds between two attempts. */
const BACKOFF = { initial: 100, max: 1000, jitter: 1 }

export interface EditContext extends UploadListeners {
  readonly io: Io
  readonly local: LocalAlias
  /** The expected CID of the newest version. Undefined accepts any CID. */
  readonly ifCid: CID | undefined
}

export interface EncryptedEditInit extends EditContext, Pick<EncryptedAddInit, 'to' | 'keyFile' | 'caller'> {
  /** Accepts an alias that was rolled back or removed. */
  readonly force: boolean
  /** Accepts a base that no key of the user has written. The edit is then not authenticated either. */
  readonly allowsUnauthenticated: boolean
}

/** The newest version that has not failed. */
interface Newest {
  readonly described: Alias | undefined
  /** The trust record. It includes the base if a key of the user has written that base. */
  readonly record: TrustRecord
  /** Undefined if the alias has no content. */
  readonly base: EditBase | undefined
  /** True if a key of the user has authenticated the base for this alias, or there is none. */
  readonly isOwn: boolean
}

/**
 * @returns the alias, with the CID of the new version as `requested`
 * @throws ExitError for an invalid edit, a missing key, a rollback, and changed recipients; and the errors of the
 * client
 */
export async function editEncrypted(client: ClusterClient, edit: Edit, init: EncryptedEditInit): Promise<Alias> {
  const { to } = parseRecipientFlags(init)
  await using prepared = new EncryptedEdit(client, edit)
  await prepared.prepare()
  const { cid, warning } = await new EditAttempts(client, prepared, { ...init, to }).run()
  return { ...(await client.aliases.get(init.local.name)), requested: cid ?? undefined, warning }
}

class EditAttempts {
  readonly #client: ClusterClient
  readonly #edit: EncryptedEdit
  readonly #init: EncryptedEditInit
  #resolved: ResolvedRecipients | undefined
  #hasWarned = false

  constructor(client: ClusterClient, edit: EncryptedEdit, init: EncryptedEditInit) {
    this.#client = client
    this.#edit = edit
    this.#init = init
  }

  async run(): Promise<AddedOutput> {
    const tried: (string | undefined)[] = []
    for (;;) {
      const newest = await this.#read()
      const root = newest.base && cidToText(newest.base.root)
      tried.push(root)
      try {
        return await this.#attempt(newest)
      } catch (error) {
        const isConflict = hasCode(error, 'ERR_ALIAS_CONFLICT')
        const isStuck = tried.filter((each) => each === root).length === MAX_ATTEMPTS.perVersion
        if (!isConflict || this.#init.ifCid !== undefined || isStuck || tried.length === MAX_ATTEMPTS.all) throw error
      }
      await sleep(backoff(tried.length, BACKOFF, Math.random()))
    }
  }

  async #read(): Promise<Newest> {
    const { local, ifCid, force, allowsUnauthenticated, warn } = this.#init
    // The record is read before the alias. Afterwards, it could contain the counter of a later edit from this machine.
    const recorded = await local.read()
    const described = await findAlias(this.#client, local.name)
    const root = described?.versions.find(({ state }) => state !== 'failed')?.cid
    if (ifCid !== undefined && !ifCid.equals(root)) {
      const state = root === undefined ? 'has no content' : `points to ${cidToText(root)}`
      throw new ExitError(
        `error : the alias ${state}, but --if expects ${cidToText(ifCid)}. List its versions with "alias show ${local.name}"`,
        EXIT.refused
      )
    }
    if (root === undefined && recorded.counter > 0 && !force) throw replayError(local.name, 'older')
    if (root === undefined) return { described, record: recorded, base: undefined, isOwn: true }

    const base = await this.#open(root)
    const typed = { alias: local.name, isCurrent: true, requiresEncryption: true, allowsUnauthenticated }
    const inputs = { typed, ...evidenceOf(base.directory.protection) }
    const { isAccepted, isOwn, doubt, record } = acceptVersion({ ...inputs, recorded })
    // A version of another history is never a base.
    if (doubt === 'other-history' || (doubt === 'older' && !force)) throw replayError(local.name, doubt)
    if (doubt !== undefined && !isAccepted) throw refusedVersion('the newest version', local.name, doubt)
    if (doubt !== undefined && !isOwn && !this.#hasWarned)
      warn(`the newest version ${describeDoubt(doubt)}, so your key does not authenticate this edit`)
    this.#hasWarned ||= !isOwn
    await local.update((current) => acceptVersion({ ...inputs, recorded: current }).record)
    return { described, record, base, isOwn }
  }

  async #open(root: CID): Promise<EditBase> {
    const { io, keyFile } = this.#init
    const opened = await openBase(this.#client, root, () => requireKeys(io, keyFile, cidToText(root)))
    if ('root' in opened) return opened
    const { problem } = opened
    throw new ExitError(`error : cannot edit the alias ${this.#init.local.name}: its newest version ${problem}`, 1, {
      hints: [
        `Return to another version with "ipfs-cluster-ctl alias rollback ${this.#init.local.name}", or add a whole directory with --encrypt.`
      ]
    })
  }

  async #attempt(newest: Newest): Promise<AddedOutput> {
    const { io, local, onProgress, warn } = this.#init
    const { base, record, isOwn } = newest
    const upload = await this.#edit.applyTo(base)
    const keyFile = await optionalKeys(io, this.#init.keyFile)
    this.#resolved ??= await resolveRecipients(this.#client, { ...this.#init, ...newest, keyFile })
    const { recipients } = this.#resolved
    if (base !== undefined) checkRecipients(base.index.recipients, recipients)
    await this.#resolved.save()
    const history = base?.index.history ?? record.history ?? randomId()
    const owner = ownerOf(local.name, this.#init.caller)
    const header = { alias: local.name, owner, history, counter: record.counter, recipients }
    const identities = isOwn ? (keyFile?.privateKeys ?? []) : []
    const { output, index } = await upload({ header, identities, isOwn, onProgress, warn }).catch(explainMissingBlocks)
    if (isOwn) await local.update((current) => withIndex(current, index))
    return output
  }
}

/**
 * Checks that an edit keeps the recipients, because unchanged age files are not encrypted again.
 *
 * @throws ExitError if the new files would be encrypted for other recipients
 */
function checkRecipients(stored: readonly Recipient[], wanted: readonly Recipient[]): void {
  const keysOnlyIn = (a: readonly Recipient[], b: readonly Recipient[]): string[] =>
    a.map(({ key }) => key).filter((key) => b.every((other) => other.key !== key))
  const added = keysOnlyIn(wanted, stored)
  const dropped = keysOnlyIn(stored, wanted)
  if (added.length + dropped.length === 0) return
  const change = added.length > 0 ? `add ${added.join(', ')}` : `remove ${dropped.join(', ')}`
  const confirm = 'To keep such a key, verify it with its owner, and pass it or its user to --to.'
  throw new ExitError(`error : an edit cannot change the recipients of the alias, but this one would ${change}`, 1, {
    hints: [
      ...(added.length > 0 ? [] : [confirm]),
      'To change them, download the alias with "ipfs-cluster-ctl get @NAME", and add the whole directory.'
    ]
  })
}

function explainMissingBlocks(error: unknown): never {
  if (!hasCode(error, 'ERR_BLOCKS_MISSING')) throw error
  throw new ExitError(`error : the alias is unchanged: ${escapeControls(messageOf(error))}`, EXIT.refused, {
    hints: ['An edit needs a peer with all blocks of the newest version. If that is damaged, add the whole directory.']
  })
}
