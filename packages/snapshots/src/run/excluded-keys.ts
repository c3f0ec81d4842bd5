/** Refuses to encrypt for a key that a former writer has. No option overrides that. */
import { existsSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import type { Alias } from '@ipfs-cluster/api'
import { refusal } from '../errors.ts'
import type { Remedy } from '../errors.ts'
import type { KeyFile } from '../format/key-file.ts'
import { reportedExclusions, withExclusions } from '../trust/exclusion.ts'
import type { ExclusionInputs } from '../trust/exclusion.ts'
import { isSameAlias, splitAliasName, writerKeys } from '../trust/record.ts'
import type { Exclusion, TrustRecord } from '../trust/record.ts'
import { aliasKey } from './continuity.ts'
import { recordedExclusions } from './records.ts'
import type { AliasRecord } from './records.ts'
import type { Session } from './session.ts'

export interface ExcludedKeysInit extends Pick<ExclusionInputs, 'authenticated'> {
  /** Undefined for an upload without an alias. */
  readonly local: AliasRecord | undefined
  readonly described: Alias | undefined
  readonly record: TrustRecord
}

/** An exclusion, with the alias from which it comes. */
type Found = Exclusion & { readonly alias: string }

/** What a writer can do about its key. */
export interface WriterSituation {
  readonly isOwner: boolean
  /** True if another key has written the newest version. */
  readonly isReplaced: boolean
  readonly isEdit: boolean
}

export class ExcludedKeys {
  readonly #init: ExcludedKeysInit
  readonly #keyFile: KeyFile | undefined
  readonly #found: readonly Found[]

  private constructor(init: ExcludedKeysInit, keyFile: KeyFile | undefined, found: readonly Found[]) {
    this.#init = init
    this.#keyFile = keyFile
    this.#found = found
  }

  /** Records the keys that the peer reports, so that it cannot take them back. */
  static async open(session: Session, init: ExcludedKeysInit): Promise<ExcludedKeys> {
    const { local, described, record } = init
    const alias = local?.name ?? ''
    const keyFile = await session.keys()
    const ownKeys = keyFile?.publicKeys ?? []
    const reported = reportedFor(init, [...ownKeys, ...writerKeys(record.recipients), ...record.retired])
    if (reported.length > 0) await local?.update(({ excluded }) => ({ excluded: withExclusions(excluded, reported) }))
    function applies({ user, key, isTyped, alias: origin }: Found): boolean {
      const isOfAlias = isSameAlias(origin, alias)
      // The peer alone cannot undo a cancellation that was typed on this machine.
      if (described?.writers.includes(user) === true) return isOfAlias && isTyped
      // A personal key is never shared, so one mistaken share must not stop the jobs of all other aliases.
      return isOfAlias || keyFile?.isPersonal !== true || !ownKeys.includes(key)
    }
    const recorded = (await recordedExclusions(session.store)).filter(applies)
    return new ExcludedKeys(init, keyFile, [...reported.map((each) => ({ ...each, alias })), ...recorded])
  }

  /** True if a former writer has the key of the last version that this machine has seen. */
  get hasRecordedKey(): boolean {
    return this.#among([...writerKeys(this.#init.record.recipients)]).length > 0
  }

  /** @throws SnapshotError `ERR_EXCLUDED_KEY` if a former writer has a key of the key file */
  checkKeyFile(situation: WriterSituation): void {
    const keyFile = this.#keyFile
    const found = this.#among(keyFile?.publicKeys ?? [])
    if (keyFile === undefined || found.length === 0) return
    throw refusal('ERR_EXCLUDED_KEY', problemOf(found, keyFile.path), ...this.#remedies(keyFile, situation))
  }

  /**
   * @param keys - the public keys of the recipients
   * @param typed - the recipients that this command names
   * @throws SnapshotError `ERR_EXCLUDED_KEY` if a former writer has one of the keys
   */
  checkRecipients(keys: readonly string[], typed: readonly string[]): void {
    const found = this.#among(keys)
    if (found.length === 0) return
    const excluded = [...new Set(found.map(({ key }) => key))]
    throw refusal('ERR_EXCLUDED_KEY', problemOf(found, excluded.join(', ')), {
      text: 'To go on without that key',
      omit: { recipients: excluded.filter((key) => typed.includes(key)) },
      ...(this.#init.local && { add: { droppedRecipients: excluded } })
    })
  }

  #among(keys: readonly string[]): Found[] {
    const alias = this.#init.local?.name ?? ''
    const reported = reportedFor(this.#init, keys).map((each) => ({ ...each, alias }))
    return [...this.#found, ...reported].filter(({ key }) => keys.includes(key))
  }

  #remedies(used: KeyFile, { isOwner, isReplaced, isEdit }: WriterSituation): Remedy[] {
    const { local, record } = this.#init
    const { keyFile: recorded } = record
    const isKnown = recorded !== undefined && recorded !== resolve(used.path) && !this.hasRecordedKey
    if (isKnown) return [aliasKey(record, used)]
    const select = (text: string): Remedy => ({ text: `${text}. To use it`, add: { keyFile: '' } })
    if (!isOwner) return [select('Get a new key file from the owner of the alias')]
    if (isReplaced) return [select('The alias has moved to another key file. Copy it from your other machine')]
    const keyFile = unusedKeyPath(dirname(used.path), splitAliasName(local?.name ?? 'new').name)
    const command = ['key', 'add', '--key-file', keyFile]
    const keep = 'Keep the old key file for the earlier versions, and give the new one to the remaining writers.'
    if (!isEdit) return [{ text: 'To move to a new key', command, add: { keyFile } }, { text: keep }]
    const steps =
      'Download the alias with the old key file, create a key with "ipfs-cluster-ctl key add --key-file FILE"'
    return [
      { text: `An edit cannot change the key. ${steps}, and add the whole directory with that file.` },
      { text: keep }
    ]
  }
}

function reportedFor({ local, described, authenticated }: ExcludedKeysInit, keys: readonly string[]): Exclusion[] {
  return reportedExclusions({ alias: local?.name ?? '', keys, authenticated, reported: described?.formerWriters ?? [] })
}

function problemOf(found: readonly Found[], key: string): string {
  const users = [...new Set(found.map(({ user }) => user))]
  const [verb, has] = users.length === 1 ? ['is no longer a writer', 'has'] : ['are no longer writers', 'have']
  return `${users.join(', ')} ${verb} of ${found[0]?.alias}, but ${has} the key ${key}, and could decrypt this content`
}

/** Returns the absolute path of a key file that does not exist yet. */
function unusedKeyPath(directory: string, name: string): string {
  for (let number = 2; ; number++) {
    const path = resolve(directory, `${name}-${number}.key`)
    if (!existsSync(path)) return path
  }
}
