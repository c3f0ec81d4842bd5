/**
 * Edits one path of an encrypted alias with a compare-and-swap: reads the newest version, uploads the changed pages on
 * the condition that this version is still the newest, and retries on a conflict.
 */
import { resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { cidToText } from '@ipfs-cluster/api'
import type { AddedOutput, Alias, WhoAmI } from '@ipfs-cluster/api'
import { hasCode } from '@ipfs-cluster/client'
import type { ClusterClient } from '@ipfs-cluster/client'
import { backoff, messageOf } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { isSnapshotError, SnapshotError } from '../errors.ts'
import { ENCRYPTION_FORMAT } from '../format/pages.ts'
import type { Recipient } from '../format/pages.ts'
import { editBaseOf } from '../legacy/index.ts'
import { keyIdsOf } from '../trust/exclusion.ts'
import { withIndex } from '../trust/record.ts'
import type { TrustRecord } from '../trust/record.ts'
import { acceptVersion, evidenceOf } from '../trust/versions.ts'
import { EncryptedEdit } from '../writer/encrypted-edit.ts'
import type { EditBase } from '../writer/encrypted-edit.ts'
import type { Edit, TransferProgress } from '../writer/interface.ts'
import { randomId } from '../writer/objects.ts'
import { callerOf, findAlias, isOfOtherUser, liveVersions, ownerOf } from './alias.ts'
import { aliasKey, otherHistory, otherKey } from './continuity.ts'
import { ExcludedKeys } from './excluded-keys.ts'
import { inspect } from './previous.ts'
import { parseRecipients, resolveRecipients } from './recipients.ts'
import type { ResolvedRecipients } from './recipients.ts'
import type { AliasRecord } from './records.ts'
import { Session } from './session.ts'
import type { SessionInit } from './session.ts'

/**
 * Maximum attempts of one edit, in total and on the same base version. Too many pending versions also cause a conflict,
 * which does not clear as quickly.
 */
const MAX_ATTEMPTS = { all: 100, perVersion: 4 }

/** Milliseconds between two attempts. */
const BACKOFF = { initial: 100, max: 1000, jitter: 1 }

export interface EncryptedEditInit extends SessionInit {
  /** `NAME` or `OWNER:NAME`. */
  readonly alias: string
  /** The expected CID of the newest version. Undefined accepts any CID. */
  readonly ifCid: CID | undefined
  /** Users and public keys that can also decrypt the alias. */
  readonly recipients: readonly string[]
  /** Accepts an alias that was rolled back or removed. */
  readonly force: boolean
  readonly onProgress: (progress: TransferProgress) => void
}

/** The newest version that has not failed. */
interface Newest {
  readonly described: Alias | undefined
  /** The trust record, which includes the base. */
  readonly record: TrustRecord
  /** Undefined if the alias has no content. */
  readonly base: EditBase | undefined
}

/**
 * @returns the alias, with the CID of the new version as `requested`
 * @throws SnapshotError for an invalid edit, a missing key, a rollback, changed recipients, and a newest version that no
 *   key of the user has written; and the errors of the client
 */
export async function editEncrypted(client: ClusterClient, edit: Edit, init: EncryptedEditInit): Promise<Alias> {
  const recipients = parseRecipients(init.recipients)
  await using prepared = new EncryptedEdit(client, edit)
  await prepared.prepare()
  const attempts = new EditAttempts(new Session(client, init), prepared, { ...init, recipients })
  const { cid, warning } = await attempts.run(await callerOf(client, init.signal))
  return { ...(await client.aliases.get(init.alias)), requested: cid ?? undefined, warning }
}

class EditAttempts {
  readonly #session: Session
  readonly #local: AliasRecord
  readonly #edit: EncryptedEdit
  readonly #init: EncryptedEditInit
  #resolved: ResolvedRecipients | undefined

  constructor(session: Session, edit: EncryptedEdit, init: EncryptedEditInit) {
    this.#session = session
    this.#local = session.recordOf(init.alias)
    this.#edit = edit
    this.#init = init
  }

  async run(caller: WhoAmI | undefined): Promise<AddedOutput> {
    const tried: (string | undefined)[] = []
    for (;;) {
      const newest = await this.#read(caller)
      const root = newest.base && cidToText(newest.base.root)
      tried.push(root)
      try {
        return await this.#attempt(newest, caller)
      } catch (error) {
        const isConflict = hasCode(error, 'ERR_ALIAS_CONFLICT')
        const isStuck = tried.filter((each) => each === root).length === MAX_ATTEMPTS.perVersion
        if (!isConflict || this.#init.ifCid !== undefined || isStuck || tried.length === MAX_ATTEMPTS.all) throw error
      }
      await sleep(backoff(tried.length, BACKOFF, Math.random()), undefined, { signal: this.#session.signal })
    }
  }

  async #read(caller: WhoAmI | undefined): Promise<Newest> {
    const { alias, ifCid, force } = this.#init
    // The record is read before the alias. Afterwards, it could contain the counter of a later edit from this machine.
    const recorded = await this.#local.read()
    const described = await findAlias(this.#session.client, alias, this.#session.signal)
    const root = liveVersions(described)[0]?.cid
    if (ifCid !== undefined && !ifCid.equals(root)) {
      const state = root === undefined ? 'has no content' : `points to ${cidToText(root)}`
      const problem = `the alias ${state}, but the edit expects ${cidToText(ifCid)}`
      throw new SnapshotError(
        'ERR_BAD_EDIT',
        `${problem}. List its versions with "ipfs-cluster-ctl alias show ${alias}"`
      )
    }
    if (root === undefined && recorded.counter > 0 && !force) throw otherHistory(alias, 'older')
    if (root === undefined) return { described, record: recorded, base: undefined }

    const { tree, protection } = await this.#open(root, { described, record: recorded }, caller)
    const typed = {
      alias,
      isOfOtherUser: false,
      isCurrent: true,
      requiresEncryption: true,
      allowsUnauthenticated: false
    }
    const inputs = { typed, ...evidenceOf(protection) }
    const { doubt, record } = acceptVersion({ ...inputs, recorded })
    if (doubt === 'other-history' || (doubt === 'older' && !force)) throw otherHistory(alias, doubt, false, true)
    const index = tree?.directory.index
    if ((doubt !== undefined && doubt !== 'older') || tree === undefined || index === undefined)
      throw otherKey(
        alias,
        doubt ?? 'plaintext',
        doubt === 'other-key' && aliasKey(recorded, await this.#session.keys()),
        {
          text: 'An edit needs a version that your key has written. Add the whole directory first.'
        }
      )
    if (index.root.type === 'file')
      throw new SnapshotError('ERR_FAILED', `cannot edit the alias ${alias}: its newest version is a single file`)
    await this.#local.update((current) => acceptVersion({ ...inputs, recorded: current }).record)
    const { directory } = tree
    const older = directory.format === ENCRYPTION_FORMAT ? undefined : editBaseOf(tree, index)
    return { described, record, base: { root, directory, index, ...older } }
  }

  async #open(root: CID, newest: Omit<Newest, 'base'>, caller: WhoAmI | undefined): ReturnType<typeof inspect> {
    const session = this.#session
    try {
      return await inspect(session, root, () => session.requireKeys(cidToText(root)))
    } catch (error) {
      if (!isSnapshotError(error, 'ERR_WRONG_KEY')) throw error
      await this.#checkKeyFile({ ...newest, base: undefined }, caller, true)
      throw otherKey(this.#init.alias, 'wrong-key', aliasKey(newest.record, await session.keys()))
    }
  }

  /** @param isReplaced - true if another key has written the newest version */
  async #checkKeyFile(
    { base, record, described }: Newest,
    caller: WhoAmI | undefined,
    isReplaced = false
  ): Promise<ExcludedKeys> {
    const [newest] = liveVersions(described)
    const authenticated = base && newest && { version: newest.version, recipients: base.index.recipients }
    const excluded = await ExcludedKeys.open(this.#session, { local: this.#local, described, record, authenticated })
    excluded.checkKeyFile({ isOwner: !isOfOtherUser(this.#init.alias, caller), isReplaced, isEdit: base !== undefined })
    return excluded
  }

  async #attempt({ base, record, described }: Newest, caller: WhoAmI | undefined): Promise<AddedOutput> {
    const { alias, recipients: to, onProgress } = this.#init
    const session = this.#session
    const local = this.#local
    const excluded = await this.#checkKeyFile({ base, record, described }, caller)
    const upload = await this.#edit.applyTo(base)
    this.#resolved ??= await resolveRecipients(session, { to, drop: [], local, described, record, caller, excluded })
    const { recipients } = this.#resolved
    if (base !== undefined) checkRecipients(base.index.recipients, recipients)
    await this.#resolved.save()
    const history = base?.index.history ?? record.history ?? randomId()
    const header = { alias, owner: ownerOf(alias, caller), history, counter: record.counter, recipients }
    const keyFile = await session.keys()
    const identities = keyFile?.privateKeys ?? []
    const keyIds = keyIdsOf(alias, keyFile?.publicKeys)
    const attempt = { header, identities, keyIds, onProgress, warn: session.warn, signal: session.signal }
    const { output, index } = await upload(attempt).catch(explainMissingBlocks)
    await local.update((current) => ({
      ...withIndex(current, index, 'written'),
      keyFile: keyFile && resolve(keyFile.path)
    }))
    return output
  }
}

/**
 * Checks that an edit keeps the recipients, because unchanged age files are not encrypted again.
 *
 * @throws SnapshotError if the new files would be encrypted for other recipients
 */
function checkRecipients(stored: readonly Recipient[], wanted: readonly Recipient[]): void {
  const keysOnlyIn = (a: readonly Recipient[], b: readonly Recipient[]): string[] =>
    a.map(({ key }) => key).filter((key) => b.every((other) => other.key !== key))
  const added = keysOnlyIn(wanted, stored)
  const dropped = keysOnlyIn(stored, wanted)
  if (added.length + dropped.length === 0) return
  const change = added.length > 0 ? `add ${added.join(', ')}` : `remove ${dropped.join(', ')}`
  throw new SnapshotError(
    'ERR_RECIPIENTS',
    `an edit cannot change the recipients of the alias, but this one would ${change}`,
    {
      remedies: [
        ...(added.length > 0 ? [] : [{ text: 'If you still trust them', add: { recipients: dropped } }]),
        { text: 'To change them, download the alias, and add the whole directory.' }
      ]
    }
  )
}

function explainMissingBlocks(error: unknown): never {
  if (!hasCode(error, 'ERR_BLOCKS_MISSING')) throw error
  throw new SnapshotError('ERR_BAD_EDIT', `the alias is unchanged: ${messageOf(error)}`, {
    advice: 'An edit needs a peer with all blocks of the newest version. If that is damaged, add the whole directory.'
  })
}
