/**
 * Edits one path of an encrypted alias, as a compare-and-swap: it reads the newest version, uploads the changed pages on the
 * condition that this is still the newest, and starts again if it is not.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { cidToText, escapeControls } from '@ipfs-cluster/api'
import type { AddedOutput, Alias } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { Io } from '@ipfs-cluster/cli-kit'
import { hasCode } from '@ipfs-cluster/client'
import type { ClusterClient } from '@ipfs-cluster/client'
import { backoff, messageOf } from '@ipfs-cluster/runtime'
import { EncryptedEdit, findPrevious, openBase, ownerOf, randomId } from '@ipfs-cluster/snapshots/encryption'
import type { EditBase, Recipient } from '@ipfs-cluster/snapshots/encryption'
import type { Edit, UploadListeners } from '@ipfs-cluster/snapshots/writer'
import type { CID } from 'multiformats/cid'
import { EXIT } from '../exit-status.ts'
import { findAlias } from '../find-alias.ts'
import { optionalKeys, requireKeys } from '../get/keys.ts'
import { isOtherHistory, isRollback } from '../local-alias.ts'
import type { AliasRecord, LocalAlias } from '../local-alias.ts'
import { newestOf, rollbackError } from './encrypted-add.ts'
import type { EncryptedAddInit } from './encrypted-add.ts'
import { resolveRecipients } from './recipients.ts'

/** Attempts of one edit, and those on one version: too many pending versions are a conflict too, which does not pass as fast. */
const MAX_ATTEMPTS = { all: 100, perVersion: 4 }

/** Milliseconds between two attempts. */
const BACKOFF = { initial: 100, max: 1000, jitter: 1 }

export interface EditContext extends UploadListeners {
  readonly io: Io
  readonly local: LocalAlias
  /** The CID that the newest version must have. Undefined for any. */
  readonly ifCid: CID | undefined
}

export type EncryptedEditInit = EditContext & Pick<EncryptedAddInit, 'to' | 'keyFile' | 'caller' | 'force'>

/** The newest version that has not failed. */
interface Newest {
  readonly described: Alias | undefined
  readonly record: AliasRecord
  /** Undefined if the alias has no content. */
  readonly base: EditBase | undefined
  /** True if a key of the user has authenticated the base for this alias, or there is none. */
  readonly isOwn: boolean
}

/**
 * @returns the alias, with the CID of the new version as `requested`
 * @throws ExitError for an invalid edit, a missing key, a rollback, and changed recipients; and the errors of the client
 */
export async function editEncrypted(client: ClusterClient, edit: Edit, init: EncryptedEditInit): Promise<Alias> {
  await using prepared = new EncryptedEdit(client, edit)
  await prepared.prepare()
  const { cid, warning } = await new EditAttempts(client, prepared, init).run()
  return { ...(await client.aliases.get(init.local.name)), requested: cid ?? undefined, warning }
}

class EditAttempts {
  readonly #client: ClusterClient
  readonly #edit: EncryptedEdit
  readonly #init: EncryptedEditInit
  #recipients: readonly Recipient[] | undefined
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
    const { local, ifCid, force, warn } = this.#init
    // Afterwards, it could have the counter of a later edit from this machine.
    const record = await local.read()
    const described = await findAlias(this.#client, local.name)
    const root = described?.versions.find(({ state }) => state !== 'failed')?.cid
    if (ifCid !== undefined && !ifCid.equals(root)) {
      const state = root === undefined ? 'has no content' : `points to ${cidToText(root)}`
      throw new ExitError(
        `error : the alias ${state}, but --if expects ${cidToText(ifCid)}. List its versions with "alias show ${local.name}"`,
        EXIT.refused
      )
    }
    const base = root && (await this.#open(root))
    const isOwn = base === undefined || (base.directory.isAuthentic && base.index.alias === local.name)
    if (!isOwn && !force && base?.directory.isAuthentic === true) checkSpelling(local.name, base.index.alias)
    const isBehind = base === undefined ? record.counter > 0 : isRollback(record, base.index)
    if (isOwn && isBehind && !force) throw rollbackError(local.name)
    if (!isOwn && !this.#hasWarned)
      warn('your key has not authenticated the newest version of this alias, so it does not authenticate this edit')
    this.#hasWarned ||= !isOwn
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
    const { io, keyFile, local, onProgress, warn } = this.#init
    const { base, record, isOwn } = newest
    const upload = await this.#edit.applyTo(base)
    const recipients = (this.#recipients ??= await this.#resolveRecipients(newest))
    if (base !== undefined) checkRecipients(base.index.recipients, recipients)
    await local.update(() => ({ isEncrypted: true }))
    const counter = Math.max(record.counter, isOwn ? (base?.index.counter ?? 0) : 0)
    const history = base?.index.history ?? record.history ?? randomId()
    const header = { alias: local.name, owner: ownerOf(local.name, this.#init.caller), history, counter, recipients }
    const identities = isOwn ? ((await optionalKeys(io, keyFile))?.privateKeys ?? []) : []
    const { output, index } = await upload({ header, identities, isOwn, onProgress, warn }).catch(explainMissingBlocks)
    // With `force`, this machine continues the history of the base.
    if (isOwn && isOtherHistory(record, index)) await local.update(() => ({ history }))
    await (isOwn ? local.onIndex(index) : local.update(() => ({ recipients })))
    return output
  }

  /** As for a whole upload. The list in a version of another writer never adds a recipient. */
  async #resolveRecipients({ described, record, base, isOwn }: Newest): Promise<Recipient[]> {
    const init = { ...this.#init, alias: { local: this.#init.local, described }, isDryRun: false }
    let own = isOwn ? base?.index : undefined
    if (!isOwn && record.recipients.length === 0) {
      const keyFile = await optionalKeys(init.io, init.keyFile)
      own = (await findPrevious(this.#client, { name: init.local.name, described, keyFile })).index
    }
    return resolveRecipients(this.#client, init.io, { ...init, known: newestOf(record, own)?.recipients ?? [] })
  }
}

/** The unchanged age files keep their recipients. @throws ExitError if the new ones would have others */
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

/** The index authenticates the name as it was typed. @throws ExitError if the names differ only in `OWNER:` */
function checkSpelling(typed: string, authenticated: string): void {
  if (!typed.endsWith(`:${authenticated}`) && !authenticated.endsWith(`:${typed}`)) return
  throw new ExitError(`error : your key has authenticated this alias as ${authenticated}, but not as ${typed}`, 1, {
    hints: [`Write ${authenticated} if that is the same alias. Otherwise, add --force for an unauthenticated edit.`]
  })
}

function explainMissingBlocks(error: unknown): never {
  if (!hasCode(error, 'ERR_BLOCKS_MISSING')) throw error
  throw new ExitError(`error : the alias is unchanged: ${escapeControls(messageOf(error))}`, EXIT.refused, {
    hints: ['An edit needs a peer with all blocks of the newest version. If that is damaged, add the whole directory.']
  })
}
