import {
  chooseRedundancy,
  DEFAULT_SHARD_SIZE,
  defaultAddParams,
  escapeBytes,
  escapeControls,
  importOptionsToParams,
  parseByteSize,
  REDUNDANCIES,
  REDUNDANCY_CODES
} from '@ipfs-cluster/api'
import type { AddedOutput, AddParams, Alias, AliasTarget, PeerId } from '@ipfs-cluster/api'
import { arg, bool, ExitError, helpGroup, int, LiveLine, string, strings } from '@ipfs-cluster/cli-kit'
import type { FlagValues, GoFlag } from '@ipfs-cluster/cli-kit'
import type { ClusterClient } from '@ipfs-cluster/client'
import {
  cacheWarning,
  checkNotEmpty,
  followedPath,
  isDirectoryPath,
  isStream,
  LiveFiles,
  surveyOf
} from '@ipfs-cluster/snapshots/files'
import type { Source } from '@ipfs-cluster/snapshots/files'
import { NO_RECORD } from '@ipfs-cluster/snapshots/trust'
import { changedFiles, checkComplete, plainSource, upload } from '@ipfs-cluster/snapshots/writer'
import type { SourceInit, UploadSource } from '@ipfs-cluster/snapshots/writer'
import { ignoreRules } from '../add/ignore.ts'
import { importFlags, readImportFlags } from '../add/import-flags.ts'
import { AddReport, reportChanges } from '../add/report.ts'
import { sourceOf, STDIN } from '../add/sources.ts'
import { ifFlag, readAliasName, readIf, readRetention, retentionFlags } from '../alias/arguments.ts'
import { CopyUpload } from '../alias/copy-upload.ts'
import { encryptsByDefault } from '../alias/encryption-default.ts'
import { waitForAlias } from '../alias/wait.ts'
import {
  allocationsFlag,
  expireInFlag,
  metadataFlag,
  nameFlag,
  replicationFlags,
  waitFlags
} from '../arguments/flags.ts'
import { parseRedundancy, readExpiry, readMetadata } from '../arguments/parse.ts'
import { findPeers } from '../arguments/peer-argument.ts'
import { policyFlag, withPolicy } from '../arguments/policy.ts'
import { CtlCommand } from '../command.ts'
import { requireExtended } from '../connection/extended.ts'
import { findAlias } from '../find-alias.ts'
import { LocalAlias } from '../local-alias.ts'
import type { Output } from '../output/output.ts'
import { refusalOf } from '../snapshot-errors.ts'
import { TransferLine } from '../transfer-line.ts'
import { cacheDirectory } from '../user-defaults.ts'
import { replicasToAwait, waitFor } from '../wait.ts'

/** Removes the short form of a flag. The Go release gives -r and -w other meanings in this command. */
function withoutLetter<T>(flag: GoFlag<T>): GoFlag<T> {
  return { ...flag, char: undefined }
}

const waiting = waitFlags('the content has its minimum number of replicas')

const flags = {
  recursive: bool({ char: 'r', summary: 'add directories recursively' }),
  name: nameFlag,
  ...replicationFlags,
  replication: withoutLetter(replicationFlags.replication),
  policy: policyFlag,
  'expire-in': expireInFlag,
  metadata: metadataFlag,
  ...waiting,
  wait: withoutLetter(waiting.wait),
  quiet: bool({ char: 'q', summary: 'print only CIDs, one per line' }),
  quieter: bool({ char: 'Q', summary: 'print only the root CID' }),
  'no-stream': bool({ summary: 'buffer the output until the end. With --enc=json, print a single array' }),
  'dry-run': bool({ summary: 'list the files that would be uploaded, and change nothing' }),
  ...helpGroup('input', {
    archive: bool({
      summary: 'add a snapshot with dot files, modes and times, and skip special files. Implies --recursive'
    }),
    hidden: bool({ char: 'H', summary: 'include files whose names begin with a dot. Requires --recursive' }),
    ignore: strings({ summary: 'rule in the format of .gitignore, or absolute path, to leave out (repeatable)' }),
    'ignore-rules-path': string({ summary: 'file with further rules for --ignore' }),
    'no-cache': bool({ summary: 'read every file, even if its size, times and inode are those of the last version' }),
    'wrap-with-directory': bool({ char: 'w', summary: 'wrap the content in a directory' }),
    format: string({
      default: 'unixfs',
      summary: 'unixfs for files and directories, or car for a CAR file with one root, which ignores the DAG options'
    })
  }),
  ...helpGroup('alias and encryption', {
    alias: string({ summary: 'make the content a new version of this alias' }),
    ...retentionFlags,
    if: ifFlag,
    source: string({
      summary:
        'name of the origin of a snapshot, for a job in a container. Defaults to a hash of the host name and the path'
    }),
    'allow-shrink': bool({ summary: 'accept a snapshot or dump under a tenth of the size of the current version' }),
    force: bool({
      summary:
        'accept empty or shrunken input and a rollback, and replace changes that you have not downloaded. The versions of another source then age out'
    }),
    encrypt: bool({ summary: 'encrypt the content before uploading it. An administrator can require that' }),
    to: strings({ summary: 'user or public key that can also decrypt the content (repeatable). Requires --encrypt' }),
    drop: strings({ summary: 'user or public key that can no longer decrypt new versions of the alias (repeatable)' })
  }),
  ...helpGroup('storage', {
    local: bool({
      summary:
        'upload only to the contacted peer, and let the other peers fetch the content. This is faster, but takes ' +
        'disk space on that peer until the next garbage collection'
    }),
    allocations: allocationsFlag,
    'no-pin': bool({ summary: 'store the content without pinning it' }),
    'size-hint': string({
      summary: 'disk space to check for, such as 5GB, or 0 to skip. Defaults to the size of the files'
    }),
    redundancy: string({
      default: 'none',
      summary: `use erasure coding instead of replication: ${REDUNDANCIES.join(', ')}`
    }),
    'data-shards': int({
      default: REDUNDANCY_CODES.standard.data,
      summary: 'use erasure coding with this number of data shards per group. Prefer --redundancy'
    }),
    'parity-shards': int({
      default: REDUNDANCY_CODES.standard.parity,
      summary: 'use erasure coding with this number of parity shards per group'
    }),
    'shard-size': int({ default: DEFAULT_SHARD_SIZE, summary: 'maximum shard size in bytes' })
  }),
  ...helpGroup('DAG', {
    layout: string({ summary: 'layout of the DAG: balanced (default) or trickle' }),
    ...importFlags
  })
}

type Flags = FlagValues<typeof flags>
type Warn = (text: string) => void

export class AddCommand extends CtlCommand {
  static override summary = 'Add files or directories to IPFS and pin them in the cluster'
  static override description = `
Imports files, directories or HTTP(S) URLs into IPFS and pins the root CID.
If you pass several paths, they are wrapped in one directory. The path - reads
standard input.

The command skips the blocks that the cluster has already. To resume an
interrupted upload, run it again. Small and erasure-coded uploads send
everything, as do those to a Go peer. So do those from a URL or from standard
input, except to an encrypted alias.

With --archive or --encrypt, files that change or vanish cause a warning. If a
path is unreadable, the command names it, stores the rest and exits with status
5. The version is then marked as incomplete. If the source itself is
unreadable, the command pins nothing and exits with status 4.

To use erasure coding instead of replication, set --redundancy. The content
then survives the loss of any two peers (standard), three peers (strong) or
four peers (max). With enough peers, 1 GB of content uses about 1.5 GB of disk
space. Content that is too small for erasure coding is replicated instead,
with the same fault tolerance. With fewer peers than shards, the fault
tolerance is lower, and the command prints it.

With --alias, the content stays pinned only as long as the alias keeps that
version, and --wait waits until it has its replicas. Unchanged content adds no
version. Empty input is refused (status 4), and so is a snapshot or dump under
a tenth of the current version's size. A run reads only the files that have
changed since the last one. Of overlapping runs, the one that started later
becomes current. See "alias set". With --archive, a new alias that is not
encrypted uses the buzhash chunker, unless you set --chunker or --profile.

The snapshots of an alias come from one machine and one path. A run with
--archive from another source is refused, unless "get" has downloaded the
current version there.

With --encrypt, content is encrypted in the age format. A directory or a version
of an alias is stored in compressed pieces, and hides its file names. The
recipients are you (see "key add"), those in --to, the
USER in "--alias USER:NAME", and those that you have shared the alias with on
this machine. The machine keeps the keys of --to until you name other keys, and
likewise its users. If the last version has any further recipient, you must
name it with --to or --drop. The alias stays encrypted. The name and metadata
of the pin are not encrypted.
`
  static override usage = '<path>'
  static override strict = false
  static override takesNames = true
  static override flags = flags
  static override args = { path: arg({ required: true, description: 'file, directory, URL, or - for standard input' }) }

  async run(): Promise<number> {
    const { argv, flags: typed, given } = this.input(AddCommand)
    return this.ask(async (client, output, hosts) => {
      if (argv.length === 0) throw new ExitError('error : need at least one path')
      if (argv.length > 1 && argv.includes(STDIN))
        throw new ExitError('error : standard input cannot be combined with other paths')
      const caller = client.hasUserToken ? await client.access.whoami() : undefined
      const local = given.has('alias') ? new LocalAlias(this.context, hosts, readAliasName(typed.alias)) : undefined
      const isDefault = !given.has('encrypt') && (await encryptsByDefault(client, local, caller))
      const flags = withImplied(typed, given, isDefault)
      if (!flags.encrypt && this.context.given.has('key-file'))
        throw new ExitError('error : --key-file needs --encrypt')
      const line = new LiveLine(this.context.stderr)
      const warn = (text: string): void => {
        line.clear()
        this.context.stderr.write(`warning: ${escapeControls(escapeBytes(text))}\n`)
      }
      // The local record is read first, so that a record that cannot be updated fails the command before the upload.
      const record = (await local?.read()) ?? NO_RECORD
      const prepared = await this.#prepare(client, argv, { flags, given, local, warn })
      using copy = local && (await this.#openCopy(argv, prepared, { flags, local }))
      copy?.check()
      const init = withCopy(prepared, copy)
      const { to, drop, force } = flags
      const io = this.context
      const encryption = { io, local, record, to, drop, force, hosts, warn, caller, keyFile: io.globals['key-file'] }
      const explain = (error: unknown): never => {
        throw copy?.explain(error) ?? error
      }
      using source = flags.encrypt
        ? await (await import('../alias/encrypted-add.ts')).encryptedUpload(client, { ...encryption, ...init })
        : await plainSource(init)
      if (init.isDryRun) {
        await reportChanges(output, this.context.stderr, changedFiles(client, source, init.params)).catch(explain)
        return checkComplete(init.walk.live)
      }
      const { root, hasWarning } = await this.#upload(client, source, init, { flags, output, line, warn }).catch(
        explain
      )
      if (!flags.encrypt) await local?.update(() => ({ isEncrypted: false }))
      await copy?.commit(client, root?.cid)
      const wait = { timeout: flags['wait-timeout'], stderr: this.context.stderr, isLate: hasWarning }
      if (flags.wait && local === undefined) await waitUntilPinned(client, root, flags, line)
      if (flags.wait && local !== undefined) await waitForAlias(client, local.name, root?.cid, wait)
      checkComplete(init.walk.live)
    })
  }

  /**
   * Checks the arguments, and starts the run of an alias. In the result, `wrap` is the value that the user requested.
   */
  async #prepare(
    client: ClusterClient,
    argv: readonly string[],
    {
      flags,
      given,
      local,
      warn
    }: { flags: Flags; given: ReadonlySet<string>; local: LocalAlias | undefined; warn: Warn }
  ): Promise<SourceInit & { wrap: boolean }> {
    const io = this.context
    const isSnapshot = flags.archive || flags.encrypt
    const paths = isSnapshot ? await Promise.all(argv.map(followedPath)) : argv
    const sources = paths.map((path) => sourceOf(io, path))
    const params = await withPolicy(client, this.#params(flags, given, paths.length > 1), flags, given)
    if (params.redundancy !== 'none') await requireExtended(client, 'use erasure coding')
    const run = params.alias && (await startRun(client, params.alias, flags, given))
    if (run !== undefined) params.alias = { ...run.target, refusesShrink: await refusesShrink(flags, sources) }
    if (run !== undefined && usesBuzhash(flags, given, run.described)) params.chunker = 'buzhash'
    const walk = {
      ...params,
      // Skipping a path can take a second pass, which a stream does not allow.
      live: isSnapshot ? new LiveFiles(warn, { skipsUnreadable: !sources.some(isStream) }) : undefined,
      ignores: await ignoreRules(flags.ignore, flags['ignore-rules-path']),
      // The cache directory is omitted, because it changes during the scan.
      omitted: isSnapshot || local !== undefined ? cacheDirectory(io) : undefined,
      needsContent: local !== undefined && !flags.force
    }
    if (walk.needsContent) checkNotEmpty(sources, walk)
    // The encrypted pages store the wrapping directory, the modes and the times, so these import options are turned
    // off.
    if (flags.encrypt) Object.assign(params, { wrap: false, preserveMode: false, preserveMtime: false })
    const extensions = importOptionsToParams(params).map(([name]) => name)
    if (extensions.length > 0) await requireExtended(client, `import with ${extensions.join(', ')}`)
    params.userAllocations = await this.#allocations(client, flags.allocations)
    const survey = surveyOf(sources, walk, run?.described !== undefined)
    const defaultSizeHint = survey.isLarge ? survey.allocatedBytes : 0
    params.sizeHint = flags['size-hint'] === '' ? defaultSizeHint : readSizeHint(flags['size-hint'])
    const alias = local && { id: local.id, described: run?.described }
    return {
      sources,
      walk,
      params,
      survey,
      alias,
      wrap: walk.wrap,
      cacheDirectory: cacheDirectory(io),
      onCacheFailure: cacheWarning(warn),
      ignoresCache: flags['no-cache'],
      isDryRun: flags['dry-run'],
      needsOnlyRoot: flags.quieter
    }
  }

  #openCopy(
    paths: readonly string[],
    { sources, params, alias, wrap, onCacheFailure }: SourceInit & { wrap: boolean },
    { flags, local }: { flags: Flags; local: LocalAlias }
  ): Promise<CopyUpload> {
    return CopyUpload.open({
      io: this.context,
      local,
      described: alias?.described,
      paths,
      isLocal: params.format === 'unixfs' && !sources.some(isStream),
      isWrapped: wrap,
      flags,
      hasCondition: params.alias?.ifCid !== undefined,
      onCacheFailure
    })
  }

  /** Uploads the content, and prints its outputs. */
  async #upload(
    client: ClusterClient,
    source: UploadSource,
    init: SourceInit,
    { flags, output, line, warn }: { flags: Flags; output: Output; line: LiveLine; warn: Warn }
  ): Promise<{ root: AddedOutput | undefined; hasWarning: boolean }> {
    const { params, survey, walk } = init
    const report = new AddReport(output, { ...flags, noStream: flags['no-stream'] })
    const progress = new TransferLine(line, survey.isComplete ? survey.bytes : undefined)
    const outputs = upload(client, source, init, { onProgress: (each) => progress.show(each), warn })
    let redundancy: string | undefined
    let isComplete = false
    let hasWarning = false
    try {
      for await (const { warning, ...added } of outputs) {
        // The age files of a directory mean nothing to the user, so they are not printed.
        if (flags.encrypt && added.name.includes('/')) continue
        if (!flags.quieter) line.clear()
        if (warning !== undefined) warn(warning)
        hasWarning ||= warning !== undefined
        if (added.redundancy !== undefined && added.redundancy !== redundancy) {
          line.clear()
          redundancy = added.redundancy
          this.context.stderr.write(`${escapeControls(redundancy)}\n`)
        }
        if (added.cid !== null) report.add(added)
      }
      if (report.last?.cid) await source.onAdded?.(report.last.cid)
      isComplete = true
      return { root: report.last, hasWarning }
    } catch (error) {
      throw refusalOf(error) ?? error
    } finally {
      line.clear()
      // After a failure, --quieter prints no CID. Otherwise, a script would mistake the last file for the snapshot or
      // the version.
      if (isComplete || !flags.quieter || (walk.live === undefined && !params.alias)) report.finish()
      output.end()
    }
  }

  #params(values: Flags, given: ReadonlySet<string>, hasSeveralPaths: boolean): AddParams {
    const params: AddParams = {
      ...defaultAddParams(),
      replicationFactorMin: values.replication || values['replication-min'],
      replicationFactorMax: values.replication || values['replication-max'],
      expireAt: readExpiry(values['expire-in']),
      metadata: readMetadata(values.metadata),
      name: values.name,
      shardSize: values['shard-size'],
      redundancy: readRedundancy(values, given),
      noPin: values['no-pin'],
      recursive: values.recursive,
      local: values.local,
      // The peer refuses unknown values, so they are not validated here.
      format: values.format as AddParams['format'],
      layout: values.layout as AddParams['layout'],
      hidden: values.hidden,
      wrap: values['wrap-with-directory'] || hasSeveralPaths,
      ...readAlias(values, given),
      ...readImportFlags(values, given)
    }
    if (params.wrap && values.format === 'car') {
      throw new ExitError('error : only a single CAR file can be added and wrap-with-directory is not supported')
    }
    return params
  }

  /** As in the Go release, unknown peers are skipped. */
  async #allocations(client: ClusterClient, text: string): Promise<PeerId[] | null> {
    if (text === '') return null
    const { peers, problems } = await findPeers(client, text.split(','))
    for (const problem of problems) this.context.stderr.write(`warning: --allocations: ${problem}\n`)
    return [...peers]
  }
}

/** Starts the run before any file is read, so that older content cannot replace the content of a later run. */
async function startRun(
  client: ClusterClient,
  target: AliasTarget,
  flags: Flags,
  given: ReadonlySet<string>
): Promise<{ target: AliasTarget; described: Alias | undefined }> {
  await requireExtended(client, 'deploy to an alias')
  const [run, described] = await Promise.all([client.aliases.startRun(target.name), findAlias(client, target.name)])
  // The peer would refuse the plaintext, but only after it has received some, so the command fails first.
  if (described?.encrypt === true && !flags.encrypt && !given.has('encrypt'))
    throw new ExitError(`error : the alias ${target.name} is encrypted. Add --encrypt.`)
  return { target: { ...target, run }, described }
}

/**
 * True for a snapshot or a dump, unless the user has confirmed its size. A deployment of a directory can have any size.
 */
async function refusesShrink(flags: Flags, [first = '', ...others]: readonly Source[]): Promise<boolean> {
  if (flags.force || flags['allow-shrink']) return false
  if (flags.archive || flags.encrypt) return true
  if (others.length > 0 || flags.format !== 'unixfs') return false
  return isStream(first) || !(await isDirectoryPath(first).catch(() => false))
}

/**
 * Adds the conditions of a working copy to an upload, and lets the upload record its entries in the manifest of that
 * copy.
 */
function withCopy<T extends SourceInit>(init: T, copy: CopyUpload | undefined): T {
  const { params, isDryRun } = init
  if (copy === undefined || params.alias === undefined) return init
  const alias = { ...params.alias, ...copy.conditions }
  return { ...init, params: { ...params, alias }, manifest: isDryRun === true ? undefined : copy.draft }
}

/** Applies `--archive`, and the default of the user for `--encrypt`. @throws ExitError for flags that conflict */
function withImplied(typed: Flags, given: ReadonlySet<string>, isDefault: boolean): Flags {
  const { archive, nocopy, format } = typed
  const encrypt = typed.encrypt || isDefault
  // Ignoring these flags would publish content that the user meant to encrypt.
  const recipientFlag = ['to', 'drop'].find((name) => given.has(name))
  if (!encrypt && recipientFlag !== undefined) throw new ExitError(`error : --${recipientFlag} needs --encrypt`)
  if (given.has('source') && !archive) throw new ExitError('error : --source needs --archive')
  if (given.has('source') && typed.source === '')
    throw new ExitError('error : --source is empty. Specify a name, or omit it.')
  if ((encrypt || archive) && (nocopy || format === 'car')) {
    const hints = isDefault ? ['You must encrypt. If the content is encrypted already, add --encrypt=false.'] : []
    throw new ExitError(
      `error : ${archive ? '--archive' : '--encrypt'} cannot be combined with --nocopy or "--format car"`,
      1,
      { hints }
    )
  }
  const fixed = ['file-mode', 'mtime'].find((name) => given.has(name))
  if (encrypt && fixed !== undefined) throw new ExitError(`error : --encrypt cannot be combined with --${fixed}`)
  return {
    ...typed,
    encrypt,
    ...(archive && { recursive: true, hidden: true, 'preserve-mode': true, 'preserve-mtime': true })
  }
}

/**
 * True if the upload should use buzhash, whose chunks survive an insertion into a file, unlike fixed-size chunks. An
 * alias that uses another chunker keeps it, so that existing blocks are still reused.
 */
function usesBuzhash({ archive, encrypt }: Flags, given: ReadonlySet<string>, alias: Alias | undefined): boolean {
  if (!archive || encrypt || given.has('chunker') || given.has('profile')) return false
  const newest = alias?.versions.find(({ state }) => state !== 'failed')
  return newest === undefined || newest.chunker === 'buzhash'
}

function readSizeHint(text: string): number {
  try {
    return parseByteSize(text)
  } catch (error) {
    throw ExitError.during('parsing --size-hint', error)
  }
}

function readAlias(flags: Flags, given: ReadonlySet<string>): Pick<AddParams, 'alias'> {
  if (given.has('alias'))
    return { alias: { name: readAliasName(flags.alias), ...readRetention(flags, given), ifCid: readIf(flags, given) } }
  const needless = [...Object.keys(retentionFlags), 'if', 'allow-shrink', 'force', 'source', 'drop'].find((name) =>
    given.has(name)
  )
  if (needless !== undefined) throw new ExitError(`error : --${needless} needs --alias`)
  return {}
}

function readRedundancy(values: Flags, given: ReadonlySet<string>): AddParams['redundancy'] {
  const level = parseRedundancy(values.redundancy)
  if (!given.has('data-shards') && !given.has('parity-shards')) return level
  return chooseRedundancy(level, { data: values['data-shards'], parity: values['parity-shards'] })
}

/** Waits for the number of replicas that the stored pin specifies, which includes the defaults of the cluster. */
async function waitUntilPinned(
  client: ClusterClient,
  root: AddedOutput | undefined,
  flags: Flags,
  line: LiveLine
): Promise<void> {
  if (root === undefined || root.cid === null) return
  const { cid } = root
  const pin = await client.allocation(cid).catch(() => undefined)
  // The shards of a sharded pin are pinned already, so the command does not wait for them.
  if (pin?.type === 'meta-pin') return
  const limit = replicasToAwait(pin, flags.replication || flags['replication-min'])
  await waitFor(client, cid, { target: 'pinned', pin, limit, timeout: flags['wait-timeout'], line })
}
