/**
 * Edits one path of an encrypted alias, as a compare-and-swap: it reads the newest version, uploads the changed pages on the
 * condition that this is still the newest, and starts again if it is not.
 */
import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { addParamsFromQuery, cidToText, escapeControls, INDEX_NAME, parseQuery } from '@ipfs-cluster/api'
import type { AddedOutput, AddParams, Alias } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import { hasCode, readContent } from '@ipfs-cluster/client'
import type { ClusterClient } from '@ipfs-cluster/client'
import { DAG_PB } from '@ipfs-cluster/dag'
import { backoff, messageOf } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { collectEntries, isStream } from '../add/entries.ts'
import { IncrementalUpload } from '../add/incremental.ts'
import type { IncrementalSource } from '../add/interface.ts'
import { importQuery } from '../add/source.ts'
import { findAlias } from '../find-alias.ts'
import type { Edit, EditContext, LocalSource } from '../add/alias-edit.ts'
import type { AliasRecord, Recipient } from '../local-alias.ts'
import { UploadCache } from '../cache/upload-cache.ts'
import { EXIT } from '../exit-status.ts'
import { Download, invalid } from '../download/download.ts'
import { DagBuilder } from './dag-builder.ts'
import { DirectoryEditor, newMetadata } from './edit-directory.ts'
import type { Base, DirectoryEdit, LocalTree } from './edit-directory.ts'
import { hasKeyFile, readKeyFile } from './key-file.ts'
import { EncryptedDirectory } from './read-directory.ts'
import { resolveRecipients } from './recipients.ts'
import { DIRECTORY_NAME, findPrevious, rollbackError } from './source.ts'
import type { EncryptionInit } from './source.ts'
import { StreamSpool } from './spool.ts'
import { DirectoryWriter } from './write-directory.ts'
import type { WriterInit, WrittenDirectory } from './write-directory.ts'

/** Attempts of one edit, and those on one version: too many pending versions are a conflict too, which does not pass as fast. */
const MAX_ATTEMPTS = { all: 100, perVersion: 4 }

/** Milliseconds between two attempts. */
const BACKOFF = { initial: 100, max: 1000, jitter: 1 }

/** The mode of a file from a stream. */
const PRIVATE_FILE = 0o600

export type EncryptedEditInit = EditContext & Pick<EncryptionInit, 'to' | 'keyFile' | 'self' | 'force'>

/** The newest version that has not failed. */
interface Newest {
  readonly described: Alias | undefined
  readonly record: AliasRecord
  /** Undefined if the alias has no content. */
  readonly base: (Base & { readonly root: CID }) | undefined
  /** True if a key of the user has authenticated the base for this alias, or there is none. */
  readonly isOwn: boolean
}

/**
 * @returns the alias, with the CID of the new version as `requested`
 * @throws ExitError for an invalid edit, a missing key, a rollback, and changed recipients; and the errors of the client
 */
export async function editEncrypted(
  client: ClusterClient,
  edit: Exclude<Edit, { action: 'link' }>,
  init: EncryptedEditInit
): Promise<Alias> {
  // Without a home, it is temporary. An acknowledged edit would empty the cache of the alias, which is that of whole uploads.
  using cache = new UploadCache({ env: {} }, { name: 'edit', scope: '' })
  await using spool = new StreamSpool()
  const prepared = edit.action === 'put' ? { ...edit, source: await treeOf(edit.source, cache, spool) } : edit
  const { cid, warning } = await new EncryptedEdit(client, prepared, { ...init, cache }).run()
  return { ...(await client.aliases.get(init.local.name)), requested: cid ?? undefined, warning }
}

class EncryptedEdit {
  readonly #client: ClusterClient
  readonly #edit: DirectoryEdit
  /** The cache has the age files of earlier attempts. Each attempt confirms that the holders have them. */
  readonly #init: EncryptedEditInit & { cache: UploadCache }
  #recipients: readonly Recipient[] | undefined
  /** The import options of the cached age files. */
  #options: string | undefined
  #hasWarned = false

  constructor(client: ClusterClient, edit: DirectoryEdit, init: EncryptedEditInit & { cache: UploadCache }) {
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
      throw invalid(
        `the alias ${state}, but --if expects ${cidToText(ifCid)}. List its versions with "alias show ${local.name}"`
      )
    }
    const base = root && (await this.#open(root))
    const isOwn = base === undefined || (base.directory.isAuthentic && base.index.alias === local.name)
    if (!isOwn && !force && base?.directory.isAuthentic === true) checkSpelling(local.name, base.index.alias)
    if (isOwn && !force && (base?.index.counter ?? 0) < record.counter) throw rollbackError(local.name)
    if (!isOwn && !this.#hasWarned)
      warn('your key has not authenticated the newest version of this alias, so it does not authenticate this edit')
    this.#hasWarned ||= !isOwn
    return { described, record, base, isOwn }
  }

  async #open(root: CID): Promise<Base & { directory: EncryptedDirectory; root: CID }> {
    const download = new Download(this.#client, root)
    const place = root.code === DAG_PB ? await download.find([INDEX_NAME]) : undefined
    const directory = place && (await EncryptedDirectory.open(download, place, this.#init))
    if (directory?.index !== undefined) return { directory, index: directory.index, root }
    const problem = directory === undefined ? 'is not an encrypted directory' : 'has lost its index'
    throw new ExitError(`error : cannot edit the alias ${this.#init.local.name}: its newest version ${problem}`, 1, {
      hints: [
        `Return to another version with "ipfs-cluster-ctl alias rollback ${this.#init.local.name}", or add a whole directory with --encrypt.`
      ]
    })
  }

  async #attempt(newest: Newest): Promise<AddedOutput> {
    const { io, keyFile, local, cache } = this.#init
    const { base, record, isOwn } = newest
    const editor = await DirectoryEditor.open(base, this.#edit)
    const recipients = (this.#recipients ??= await this.#resolveRecipients(newest))
    if (base !== undefined) checkRecipients(base.index.recipients, recipients)
    await local.update(() => ({ isEncrypted: true }))
    // Another writer can have put any parameter there.
    const options = importQuery(paramsOf(base?.index.options ?? ''))
    if (options !== this.#options) cache.commit(undefined)
    this.#options = options
    const header = {
      alias: local.name,
      counter: Math.max(record.counter, isOwn ? (base?.index.counter ?? 0) : 0),
      key: base?.index.key ?? randomBytes(32).toString('hex'),
      // Keeps the parameters of later versions.
      options: base?.index.options ?? options,
      recipients
    }
    const identities = isOwn && hasKeyFile(io, keyFile) ? (await readKeyFile(io, keyFile)).privateKeys : []
    const params = { ...paramsOf(options), alias: { name: local.name, isEdit: true, ifCid: base?.root } }
    const { output, index } = await this.#upload(editor, { header, identities, hasForeignKey: !isOwn }, params)
    await (isOwn ? local.onIndex(index) : local.update(() => ({ recipients })))
    return output
  }

  /** As for a whole upload. The list in a version of another writer never adds a recipient. */
  async #resolveRecipients({ described, record, base, isOwn }: Newest): Promise<Recipient[]> {
    const init = { ...this.#init, alias: { local: this.#init.local, described }, isDryRun: false }
    let own = isOwn ? base?.index : undefined
    if (!isOwn && record.recipients.length === 0) own = (await findPrevious(this.#client, init)).index
    const known = own !== undefined && own.counter > record.counter ? own : record
    return resolveRecipients(this.#client, init.io, { ...init, known: known.recipients })
  }

  async #upload(
    editor: DirectoryEditor,
    writer: Pick<WriterInit, 'header' | 'identities' | 'hasForeignKey'>,
    params: AddParams
  ): Promise<Pick<WrittenDirectory, 'index'> & { output: AddedOutput }> {
    const { cache } = this.#init
    let written: WrittenDirectory | undefined
    const source: IncrementalSource = {
      cache,
      isUnique: true,
      sample: async () => (params.alias?.ifCid === undefined ? [] : [params.alias.ifCid]),
      async *build({ target, profile, signal, onEntry }) {
        const builder = new DagBuilder(profile, target)
        async function* files(): ReturnType<DirectoryWriter['addRow']> {
          written = yield* editor.write(new DirectoryWriter({ ...writer, builder, cache, onEntry }))
        }
        for await (const { content } of files()) for await (const _ of content) signal.throwIfAborted()
        const root = written?.root
        if (root !== undefined)
          yield { name: DIRECTORY_NAME, cid: root.cid, size: root.size, bytes: 0, allocations: [] }
      }
    }
    const planned = await IncrementalUpload.plan(this.#client, source, params)
    if (!('run' in planned))
      throw planned.error ?? invalid(`cannot upload the edit: ${planned.reason}. Use another peer`)
    const output = (await Array.fromAsync(planned.run(this.#init)).catch(explainMissingBlocks)).at(-1)
    if (output === undefined || written === undefined) throw invalid('the peer has not confirmed the edit')
    return { output, index: written.index }
  }
}

/** A stream is saved first, because a conflict can end an upload at any point. */
async function treeOf(
  { path, walk, isDirectory }: LocalSource,
  cache: UploadCache,
  spool: StreamSpool
): Promise<LocalTree> {
  const entries = (): ReturnType<typeof collectEntries> => collectEntries([path], { ...walk, cache, isByParent: true })
  if (!isStream(path)) return { isDirectory, entries }
  for await (const { content = '' } of await entries())
    for await (const bytes of readContent(content)) await spool.append(bytes)
  const file = { type: 'file', name: 'stream', ...newMetadata(PRIVATE_FILE), size: spool.size, content: spool } as const
  return { isDirectory, entries: async () => [file] }
}

/** The unchanged age files keep their recipients. @throws ExitError if the new ones would have others */
function checkRecipients(stored: readonly Recipient[], wanted: readonly Recipient[]): void {
  const keysOnlyIn = (a: readonly Recipient[], b: readonly Recipient[]): string[] =>
    a.map(({ key }) => key).filter((key) => b.every((other) => other.key !== key))
  const [added, dropped] = [keysOnlyIn(wanted, stored), keysOnlyIn(stored, wanted)]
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

function paramsOf(query: string): AddParams {
  return addParamsFromQuery(parseQuery(query))
}

function explainMissingBlocks(error: unknown): never {
  if (!hasCode(error, 'ERR_BLOCKS_MISSING')) throw error
  throw new ExitError(`error : the alias is unchanged: ${escapeControls(messageOf(error))}`, EXIT.refused, {
    hints: ['An edit needs a peer with all blocks of the newest version. If that is damaged, add the whole directory.']
  })
}
