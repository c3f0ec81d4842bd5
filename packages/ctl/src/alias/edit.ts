/** Edits one path of an alias. The peer applies the edit to a plain alias, and this machine to an encrypted one. */
import { resolve } from 'node:path'
import { escapeBytes, escapeControls } from '@ipfs-cluster/api'
import type { Alias } from '@ipfs-cluster/api'
import { bool, ExitError, LiveLine, strings } from '@ipfs-cluster/cli-kit'
import type { CommandContext, FlagValues } from '@ipfs-cluster/cli-kit'
import type { ClusterClient } from '@ipfs-cluster/client'
import { collectEntries, isStream } from '../add/entries.ts'
import type { EntryOptions } from '../add/entries.ts'
import { followedPath, isDirectoryPath } from '../add/local.ts'
import { Snapshot } from '../add/snapshot.ts'
import { refusalOf } from '../add/upload.ts'
import { cacheDirectory } from '../cache/location.ts'
import { requireExtended } from '../connection/extended.ts'
import type { Globals } from '../globals.ts'
import type { Output } from '../output/output.ts'
import { TransferLine } from '../transfer-line.ts'
import { ifFlag, readIf, switchFlags } from './arguments.ts'
import { checkNotEmpty } from '../add/empty-version.ts'
import { encryptsByDefault } from './encryption-default.ts'
import { findAlias } from '../find-alias.ts'
import type { Edit, EditContext, LocalSource } from '../add/alias-edit.ts'
import { LocalAlias } from '../local-alias.ts'
import { aliasPrinter } from '../output/alias.ts'
import { waitForAlias } from './wait.ts'

export const editFlags = {
  if: ifFlag,
  encrypt: bool({ summary: 'require an encrypted alias, or create one, whatever the peer reports' }),
  to: strings({ summary: 'user or public key that can also decrypt the alias (repeatable)' }),
  force: bool({ summary: 'accept an empty source, and an encrypted alias that was rolled back or removed' }),
  ...switchFlags
}

export interface EditRequest {
  readonly name: string
  /** The source of `put` is an argument, as for `add`. */
  readonly edit: Edit<string>
  readonly flags: FlagValues<typeof editFlags>
  readonly given: ReadonlySet<string>
  readonly output: Output
  /** The addresses of the peers. */
  readonly hosts: readonly string[]
}

type Context = CommandContext<Globals>

/** Adds the version, and prints the alias. @throws ExitError, and the errors of the client */
export async function editAlias(client: ClusterClient, io: Context, request: EditRequest): Promise<void> {
  const { name, flags, given, output, hosts } = request
  const line = new LiveLine(io.stderr)
  const progress = new TransferLine(line, undefined)
  const warn = (text: string): void => {
    line.clear()
    io.stderr.write(`warning: ${escapeControls(escapeBytes(text))}\n`)
  }
  const snapshot = new Snapshot(warn)
  const context: EditContext = {
    io,
    local: new LocalAlias(io, hosts, name),
    ifCid: readIf(flags, given),
    onProgress: (each) => progress.show(each),
    warn
  }
  const { edit } = request
  const checked =
    edit.action === 'put'
      ? { ...edit, source: await openSource(io, edit.source, { snapshot, needsContent: !flags.force }) }
      : edit
  const alias = await apply(client, checked, context, { ...request, io })
    .catch((error: unknown) => {
      snapshot.check()
      throw refusalOf(error) ?? error
    })
    .finally(() => line.clear())
  if (alias.warning !== undefined) warn(alias.warning)
  const wait = { timeout: flags['wait-timeout'], stderr: io.stderr, isEdit: true }
  output.print(aliasPrinter, flags.wait ? await waitForAlias(client, name, alias.requested, wait) : alias)
}

async function apply(
  client: ClusterClient,
  edit: Edit,
  context: EditContext,
  { io, name, flags, given }: EditRequest & { io: Context }
): Promise<Alias> {
  await requireExtended(client, 'edit an alias')
  // Only `put` creates an alias.
  if (edit.action === 'move' || edit.action === 'remove') await client.aliases.get(name)
  const caller = client.hasUserToken ? await client.access.whoami() : undefined
  const isEncrypted = given.has('encrypt')
    ? flags.encrypt
    : (await encryptsByDefault(client, context.local, caller)) || (await findAlias(client, name))?.encrypt === true
  if (!isEncrypted) {
    // Ignoring these flags would publish content that the user meant to encrypt.
    if (given.has('to') || io.given.has('key-file'))
      throw new ExitError(`error : --${given.has('to') ? 'to' : 'key-file'} needs --encrypt`)
    return editPlain(client, edit, context)
  }
  if (edit.action === 'link')
    throw new ExitError(`error : cannot link a CID into the alias ${name}, because its content must be encrypted`, 1, {
      hints: ['Download the content with "ipfs-cluster-ctl get CID", and put the local copy.']
    })
  const { editEncrypted } = await import('../encryption/index.ts')
  const { to, force } = flags
  return editEncrypted(client, edit, { ...context, to, force, self: caller?.name, keyFile: io.globals['key-file'] })
}

async function editPlain(client: ClusterClient, edit: Edit, { local, ifCid, onProgress }: EditContext): Promise<Alias> {
  const path = edit.path.join('/')
  if (edit.action === 'put') {
    const entries = await collectEntries([edit.source.path], edit.source.walk)
    return client.aliases.put(local.name, path, entries, { ifCid, onProgress })
  }
  const source = edit.action === 'remove' ? undefined : [edit.source].flat().join('/')
  return client.aliases.edit(local.name, { action: edit.action, path, source, ifCid })
}

/** Reads an argument like `add --archive`. The options of a plain alias decide whether it stores the modes and times. */
async function openSource(
  io: Context,
  argument: string,
  checks: Pick<EntryOptions, 'snapshot' | 'needsContent'>
): Promise<LocalSource> {
  const walk: EntryOptions = {
    ...checks,
    io,
    recursive: true,
    hidden: true,
    preserveMode: true,
    preserveMtime: true,
    noCopy: false,
    omitted: cacheDirectory(io)
  }
  if (isStream(argument)) return { path: argument, walk, isDirectory: false }
  const path = resolve(await followedPath(argument))
  await collectEntries([path], walk)
  if (walk.needsContent === true) checkNotEmpty([path], walk)
  return { path, walk, isDirectory: await isDirectoryPath(path) }
}
