import { addParamsFromQuery, IMPORT_PARAMETERS } from '@ipfs-cluster/api'
import type { AddedOutput } from '@ipfs-cluster/api'
import { importProfile, ROOT_BYTES, SHA2_256, UnixfsSession } from '@ipfs-cluster/dag'
import type { AddEntry, ImportProfile } from '@ipfs-cluster/dag'
import { KuboError } from '../../errors.ts'
import type { Lease } from '../../pins/leases.ts'
import type { Command, RpcContext } from '../context.ts'
import { describePart } from '../multipart.ts'
import type { Options } from '../options.ts'
import { assertDigestSize, digest, hashCode } from '../../store/hashes.ts'
import { FAST_PROVIDE } from '../unsupported.ts'
import { WriteWindow } from '../write-window.ts'
import { checkPinName } from './pin-name.ts'

const NO_FILESTORE = { refused: 'it copies all content into its repository. Omit the option' }

/** `add`: adds files and directories. Each top-level entry is a separate DAG with its own pin. */
export const add: Command = {
  file: 'path',
  options: {
    ...FAST_PROVIDE,
    quiet: 'bool',
    quieter: 'bool',
    silent: 'bool',
    progress: 'bool',
    p: '=progress',
    trickle: 'bool',
    t: '=trickle',
    'only-hash': 'bool',
    n: '=only-hash',
    'wrap-with-directory': 'bool',
    w: '=wrap-with-directory',
    chunker: 'string',
    s: '=chunker',
    'raw-leaves': 'bool',
    'max-file-links': 'int',
    'max-directory-links': 'int',
    'max-hamt-fanout': 'int',
    'empty-dirs': 'bool',
    E: '=empty-dirs',
    // Kubo accepts these three options only in its configuration.
    profile: 'string',
    'hamt-threshold': 'int',
    'hamt-size-estimation': 'string',
    nocopy: NO_FILESTORE,
    fscache: NO_FILESTORE,
    'cid-version': 'int',
    hash: 'string',
    inline: 'bool',
    'inline-limit': 'int',
    pin: 'bool',
    'pin-name': 'string',
    'to-files': { refused: 'it has no mutable file system (MFS). To name the content, use --pin-name' },
    'preserve-mode': 'bool',
    'preserve-mtime': 'bool',
    mode: 'int',
    mtime: 'int',
    'mtime-nsecs': 'int'
  },
  async run(context) {
    const settings = addSettings(context.options)
    let added = 0
    for await (const entries of topLevelEntries(context)) {
      await addOne(context, entries, settings)
      added++
    }
    if (added === 0) throw new KuboError('expected a file argument')
  }
}

interface Request {
  profile: ImportProfile
  wrap: boolean
  onlyHash: boolean
  pin: boolean
  pinName: string
  progress: boolean
  silent: boolean
}

async function addOne(context: RpcContext, entries: AsyncIterable<AddEntry>, request: Request): Promise<void> {
  const { blocks, pins, leases } = context.node
  using lease: Lease = leases.acquire()
  const { profile, wrap, progress, onlyHash } = request
  const writes = new WriteWindow()
  const session = new UnixfsSession({
    profile,
    wrap,
    progress,
    signal: context.signal,
    memory: context.read.memory,
    target: {
      allocations: [],
      put: (block) => (onlyHash ? undefined : writes.add(blocks.put(block.cid, block.data, lease), block.data.length)),
      markRoot: () => {}
    }
  })
  let last: AddedOutput | undefined
  for await (const output of outputsOf(session, entries)) {
    context.signal.throwIfAborted()
    if (last !== undefined) await report(context, request, last)
    last = output
  }
  const [root] = session.roots
  if (last === undefined || root === undefined) return
  context.read.memory?.charge(-ROOT_BYTES)
  await writes.end()
  // Clients may rely on the root as soon as they receive it, so it is reported once it is durable.
  if (!onlyHash) await blocks.store.flush(lease.since)
  if (request.pin) {
    await pins.record(root, 'recursive', { name: request.pinName, lease })
    blocks.store.recent.onPinned(lease.blocks)
  }
  await report(context, request, last)
}

/** Yields outputs with Kubo's names: progress carries the full path, and an unnamed file is named by its CID. */
async function* outputsOf(session: UnixfsSession, entries: AsyncIterable<AddEntry>): AsyncGenerator<AddedOutput> {
  for await (const entry of entries) {
    for await (const output of session.add(entry))
      yield { ...output, name: entry.path || (output.cid?.toString() ?? '') }
  }
  yield* session.finish()
}

async function report(
  context: RpcContext,
  { silent }: Request,
  { name, cid, bytes, size }: AddedOutput
): Promise<void> {
  if (cid === null) await context.reply.emit({ Name: name, Bytes: bytes })
  else if (!silent) await context.reply.emit({ Name: name, Hash: context.encode(cid), Size: String(size) })
}

/**
 * Groups entries by DAG: a top-level directory with its contents, or a single file. With `wrap`, there is one group.
 */
async function* topLevelEntries(context: RpcContext): AsyncGenerator<AsyncIterable<AddEntry>> {
  const wrap = context.options.bool('wrap-with-directory') === true
  const parts = readEntries(context)
  let next = await parts.next()
  while (next.done !== true) {
    const first = next.value
    const [top] = first.path.split('/', 1)
    const isInGroup = (entry: AddEntry): boolean =>
      wrap || (isWithin(first, top) && isWithin(entry, top) && entry.path.split('/', 1)[0] === top)
    yield (async function* () {
      yield first
      for (next = await parts.next(); next.done !== true && isInGroup(next.value); next = await parts.next())
        yield next.value
    })()
  }
}

function isWithin(entry: AddEntry, top: string | undefined): boolean {
  return entry.kind === 'directory' || entry.path !== top
}

async function* readEntries(context: RpcContext): AsyncGenerator<AddEntry> {
  for await (const { headers, body } of context.files()) {
    const { type, ...info } = describePart(headers)
    yield { ...info, kind: type, content: body }
  }
}

function addSettings(options: Options): Request {
  const onlyHash = options.bool('only-hash') === true
  const pin = !onlyHash && options.bool('pin') !== false
  const pinName = options.string('pin-name') ?? ''
  if (!pin && options.has('pin-name')) throw new KuboError('pin-name option requires pin to be set')
  checkPinName(pinName)
  return {
    profile: readProfile(options),
    wrap: options.bool('wrap-with-directory') === true,
    onlyHash,
    pin,
    pinName,
    progress: options.bool('progress') === true,
    silent: options.bool('silent') === true
  }
}

/** Options with the same name and meaning in the cluster's REST API. */
const SHARED_OPTIONS = [
  'profile',
  'chunker',
  'raw-leaves',
  'cid-version',
  'hash',
  ...IMPORT_PARAMETERS.map(([, name]) => name)
]

function readProfile(options: Options): ImportProfile {
  const text = (name: string): string => options.text(name)
  const query = new Map(SHARED_OPTIONS.map((name) => [name, text(name)]))
  query.set('file-mode', text('mode'))
  if (options.bool('trickle') === true) query.set('layout', 'trickle')
  const hash = text('hash').toLowerCase() || 'sha2-256'
  const code = hashCode(hash)
  if (code === undefined) throw new KuboError(`unrecognized hash function: ${JSON.stringify(hash)}`)
  assertDigestSize(code, digest(new Uint8Array(), code).size)
  const version = options.int('cid-version') ?? 1
  if (version !== 0 && version !== 1) throw new KuboError(`unknown CID version: ${version}`)
  if (code !== SHA2_256) {
    if (version === 0) throw new KuboError('CIDv0 only supports sha2-256')
    query.set('cid-version', '1')
  }
  return importProfile(addParamsFromQuery(query))
}
