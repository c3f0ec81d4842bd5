import {
  chooseRedundancy,
  DEFAULT_SHARD_SIZE,
  defaultAddParams,
  escapeControls,
  importOptionsToParams,
  REDUNDANCIES,
  REDUNDANCY_CODES
} from '@ipfs-cluster/api'
import type { AddedOutput, AddParams, PeerId } from '@ipfs-cluster/api'
import { arg, bool, ExitError, int, LiveLine, string, strings } from '@ipfs-cluster/cli-kit'
import type { FlagValues } from '@ipfs-cluster/cli-kit'
import type { AddEntry, ClusterClient } from '@ipfs-cluster/client'
import { collectEntries } from '../add/entries.ts'
import { importFlags, readImportFlags } from '../add/import-flags.ts'
import { AddReport } from '../add/report.ts'
import { sizeHintOf } from '../add/size-hint.ts'
import { keepFlag, readAliasName } from '../alias/arguments.ts'
import { waitForAlias } from '../alias/wait.ts'
import { CtlCommand } from '../command.ts'
import { requireExtended } from '../connection/extended.ts'
import {
  allocationsFlag,
  expireInFlag,
  keyFileFlag,
  metadataFlag,
  nameFlag,
  replicationMaxFlag,
  replicationMinFlag,
  waitTimeoutFlag
} from '../arguments/flags.ts'
import { parseRedundancy, readExpiry, readMetadata } from '../arguments/parse.ts'
import { findPeers } from '../arguments/peer-argument.ts'
import { policyFlag, withPolicy } from '../arguments/policy.ts'
import { totalSize, TransferLine } from '../transfer-line.ts'
import { waitFor } from '../wait.ts'

/** File name that the peer receives instead of the real one. */
const ENCRYPTED_NAME = 'encrypted.age'

const flags = {
  recursive: bool({ char: 'r', summary: 'add directories recursively' }),
  quiet: bool({ char: 'q', summary: 'print only CIDs, one per line' }),
  quieter: bool({ char: 'Q', summary: 'print only the root CID' }),
  'no-stream': bool({ summary: 'buffer the output until the end. With --enc=json, print a single array' }),
  local: bool({ summary: 'upload only to the contacted peer, and let the other peers fetch the content' }),
  name: nameFlag,
  alias: string({ summary: 'make the content a new version of this alias' }),
  keep: keepFlag,
  'replication-min': replicationMinFlag,
  'replication-max': replicationMaxFlag,
  policy: policyFlag,
  redundancy: string({
    default: 'none',
    summary: `use erasure coding instead of replication: ${REDUNDANCIES.join(', ')}`
  }),
  erasure: bool({ summary: 'use erasure coding with --data-shards and --parity-shards. Prefer --redundancy' }),
  'data-shards': int({
    default: REDUNDANCY_CODES.standard.data,
    summary: 'number of data shards per shard group. Requires --erasure'
  }),
  'parity-shards': int({
    default: REDUNDANCY_CODES.standard.parity,
    summary: 'number of parity shards per shard group. Requires --erasure'
  }),
  'shard-size': int({
    default: DEFAULT_SHARD_SIZE,
    summary: 'maximum shard size in bytes'
  }),
  'size-hint': string({
    summary: 'disk space to check for, such as 5GB, or 0 to skip. Defaults to the size of the files'
  }),
  encrypt: bool({ summary: 'encrypt the content before uploading it' }),
  to: strings({ summary: 'user or public key that can also decrypt the content (repeatable). Requires --encrypt' }),
  'key-file': keyFileFlag,
  'expire-in': expireInFlag,
  metadata: metadataFlag,
  allocations: allocationsFlag,
  'no-pin': bool({ summary: 'store the content without pinning it' }),
  wait: bool({ summary: 'wait until the content has its minimum number of replicas' }),
  'wait-timeout': waitTimeoutFlag,
  'wrap-with-directory': bool({ char: 'w', summary: 'wrap the content in a directory' }),
  format: string({
    default: 'unixfs',
    summary: 'input format: unixfs for files and directories, or car for a CAR file'
  }),
  layout: string({ summary: 'layout of the DAG: balanced (default) or trickle' }),
  hidden: bool({ char: 'H', summary: 'include files whose names begin with a dot. Requires --recursive' }),
  ...importFlags
}

type Flags = FlagValues<typeof flags>

export class AddCommand extends CtlCommand {
  static override summary = 'Add files or directories to IPFS and pin them in the cluster'
  static override description = `
Imports files, directories or HTTP(S) URLs into IPFS and pins the root CID.
If you pass several paths, they are wrapped in one directory.

To import a CAR file (an archive of IPFS blocks), use "--format car". The file
must have a single root CID. Options such as --chunker have no effect on a CAR
file.

By default, the command sends the content to every peer that will store the
pin. With --local, it sends the content only to the contacted peer, and the
other peers fetch it in the background. Using --local is faster, but takes
disk space on the contacted peer. If the pin is not allocated to that peer,
the next garbage collection frees the space.

Set the number of replicas with --replication-min and --replication-max. Use
-1 to store a replica on every peer, or 0 for the cluster default.

To use erasure coding instead of replication, set --redundancy. The content
then survives the loss of any two peers (standard), three peers (strong) or
four peers (max). With enough peers, 1 GB of content uses about 1.5 GB of disk
space. Content that is too small for erasure coding is replicated instead,
with the same fault tolerance.

Erasure coding splits content into data shards and parity shards. To set the
number of each, use --erasure with --data-shards and --parity-shards. If the
cluster has fewer peers than shards, some peers store several shards, which
lowers the fault tolerance. The command prints how many peer failures the
content can survive.

With --alias, the content stays pinned only as long as the alias keeps that
version, and --wait waits until the alias has switched. See "alias set".

With --encrypt, the command uploads a single file in the age format. A
directory is first packed into a TAR archive, which hides its file names. The
content is encrypted for your key (see "key new") and for each recipient in
--to. The name and metadata of the pin are not encrypted.
`
  static override usage = '<path>'
  static override strict = false
  static override flags = flags
  static override args = { path: arg({ required: true, description: 'file, directory or URL' }) }

  async run(): Promise<number> {
    const { argv: paths, flags, given } = this.input(AddCommand)
    return this.ask(async (client, output) => {
      if (paths.length === 0) throw new ExitError('error : need at least one path')
      checkEncryptionFlags(flags, given)
      const params = await withPolicy(client, this.#params(flags, given, paths.length > 1), flags, given)
      if (params.redundancy !== 'none') await requireExtended(client, 'use erasure coding')
      if (params.alias !== undefined) await requireExtended(client, 'deploy to an alias')
      const extensions = importOptionsToParams(params).map(([name]) => name)
      if (extensions.length > 0) await requireExtended(client, `import with ${extensions.join(', ')}`)
      params.userAllocations = await this.#allocations(client, flags.allocations)
      const entries = flags.encrypt
        ? [await this.#encrypt(client, paths, params, flags)]
        : await collectEntries(paths, params)
      // The wrapping directory is inside the encrypted file.
      if (flags.encrypt) params.wrap = false
      params.sizeHint = sizeHintOf(paths, flags)
      const report = new AddReport(output, { ...flags, noStream: flags['no-stream'] })
      const line = new LiveLine(this.context.stderr)
      const upload = new TransferLine(line, await totalSize(paths))
      let redundancy: string | undefined
      try {
        for await (const { warning, ...added } of client.add(entries, params, {
          onProgress: (progress) => upload.show(progress)
        })) {
          line.clear()
          if (warning !== undefined) this.context.stderr.write(`warning: ${escapeControls(warning)}\n`)
          if (added.redundancy !== undefined && added.redundancy !== redundancy) {
            redundancy = added.redundancy
            this.context.stderr.write(`${escapeControls(redundancy)}\n`)
          }
          if (added.cid !== null) report.add(added)
        }
      } finally {
        line.clear()
        report.finish()
        output.end()
      }
      if (!flags.wait) return
      if (params.alias)
        await waitForAlias(client, params.alias.name, report.last?.cid, { timeout: flags['wait-timeout'], line })
      else await waitUntilPinned(client, report.last, flags, line)
    })
  }

  #params(values: Flags, given: ReadonlySet<string>, hasSeveralPaths: boolean): AddParams {
    const params: AddParams = {
      ...defaultAddParams(),
      replicationFactorMin: values['replication-min'],
      replicationFactorMax: values['replication-max'],
      expireAt: readExpiry(values['expire-in']),
      metadata: readMetadata(values.metadata),
      name: values.name,
      shardSize: values['shard-size'],
      redundancy: readRedundancy(values),
      noPin: values['no-pin'],
      recursive: values.recursive,
      local: values.local,
      // The peer refuses unknown values.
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

  async #encrypt(client: ClusterClient, paths: readonly string[], params: AddParams, flags: Flags): Promise<AddEntry> {
    const { encrypt, openPlaintext, resolveRecipients } = await import('../encryption/index.ts')
    const plaintext = await openPlaintext(paths, params)
    const publicKeys = await resolveRecipients(client, this.context, flags.to, flags['key-file'])
    return { type: 'file', name: ENCRYPTED_NAME, content: await encrypt(plaintext, publicKeys) }
  }

  /** As in the Go release, unknown peers are skipped. */
  async #allocations(client: ClusterClient, text: string): Promise<PeerId[] | null> {
    if (text === '') return null
    const { peers, problems } = await findPeers(client, text.split(','))
    for (const problem of problems) this.context.stderr.write(`warning: --allocations: ${problem}\n`)
    return [...peers]
  }
}

function checkEncryptionFlags({ encrypt, nocopy, format }: Flags, given: ReadonlySet<string>): void {
  // Ignoring these flags would publish content that the user meant to encrypt.
  if (!encrypt && (given.has('to') || given.has('key-file'))) {
    throw new ExitError('error : --to and --key-file need --encrypt')
  }
  if (encrypt && (nocopy || format === 'car')) {
    throw new ExitError('error : --encrypt cannot be combined with --nocopy or "--format car"')
  }
}

function readAlias({ alias, keep }: Flags, given: ReadonlySet<string>): Pick<AddParams, 'alias'> {
  if (given.has('alias')) return { alias: { name: readAliasName(alias), keep: given.has('keep') ? keep : undefined } }
  if (given.has('keep')) throw new ExitError('error : --keep needs --alias')
  return {}
}

function readRedundancy({
  redundancy: text,
  erasure,
  'data-shards': data,
  'parity-shards': parity
}: Flags): AddParams['redundancy'] {
  const level = parseRedundancy(text)
  if (erasure) return chooseRedundancy(level, { data, parity })
  const { standard } = REDUNDANCY_CODES
  if (data === standard.data && parity === standard.parity) return level
  throw new ExitError('error : --data-shards and --parity-shards need --erasure')
}

/** Waits for the number of replicas in the pin, which has the defaults of the cluster. */
async function waitUntilPinned(
  client: ClusterClient,
  root: AddedOutput | undefined,
  flags: Flags,
  line: LiveLine
): Promise<void> {
  if (root === undefined || root.cid === null) return
  const { cid } = root
  const pin = await client.allocation(cid).catch(() => undefined)
  // The shards of a sharded item are pinned already.
  if (pin?.type === 'meta-pin') return
  const limit = pin?.replicationFactorMin ?? flags['replication-min']
  await waitFor(client, cid, { target: 'pinned', pin, limit, timeout: flags['wait-timeout'], line })
}
