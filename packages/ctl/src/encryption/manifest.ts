/**
 * The manifest of an encrypted directory (docs/dev/decisions/0056-client-side-encryption.md).
 *
 * Such a directory is a flat UnixFS directory. It has an age file with a random name for each distinct file, and one for
 * the manifest. The manifest is text that a shell can read. Its first line has a digest of the recipients. Each further line
 * has the fields of one entry, separated by tabs, with `-` for an empty one. A directory precedes its entries.
 *
 *     ipfs-cluster-manifest 1 DIGEST
 *     TYPE MODE UID GID MTIME SIZE SHA256 OBJECT PATH [TARGET]
 */
import { hash } from 'node:crypto'
import { MANIFEST_NAME } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { ClusterClient } from '@ipfs-cluster/client'
import { decrypt } from './cipher.ts'
import type { KeyFile } from './key-file.ts'

/** Bytes of text, which is kept in memory: about a million entries. */
export const MAX_MANIFEST_SIZE = 256 << 20

const HEADER = /^ipfs-cluster-manifest 1 ([0-9a-f]{64})$/
const LINE =
  /^(file|directory|symlink)\t([0-7]{1,4})\t(\d+)\t(\d+)\t(-|-?\d{1,19}\.\d{9})\t(\d{1,15})\t(?:-\t-|([0-9a-f]{64})\t([0-9a-f]{32}))\t(\.[^\t]*)(?:\t([^\t]+))?$/

const ESCAPES: Readonly<Record<string, string>> = { '\\': '\\\\', '\t': '\\t', '\n': '\\n' }
const UNESCAPES = Object.fromEntries(Object.entries(ESCAPES).map(([character, text]) => [text, character]))

export interface ManifestEntry {
  readonly type: 'file' | 'directory' | 'symlink'
  /** `.` for the root, and `./a/b` for an entry below it. Anyone can write a manifest, so it can also be any other path. */
  readonly path: string
  readonly mode: number
  readonly uid: number
  readonly gid: number
  /** Unix seconds with nine decimals; undefined if there is none. */
  readonly mtime: string | undefined
  /** Bytes of plaintext. */
  readonly size: number
  /** Of a file that is not empty: the SHA-256 of its plaintext, and the name of its age file. */
  readonly content?: { readonly sha256: string; readonly object: string } | undefined
  /** Of a symbolic link. */
  readonly target?: string | undefined
}

export interface Manifest {
  /** See {@link recipientsDigest}. */
  readonly recipients: string
  /** SHA-256 of the text. */
  readonly sha256: string
  readonly entries: readonly ManifestEntry[]
}

/** Shows whether the recipients have changed. A manifest has no keys, so none can be taken from it. */
export function recipientsDigest(publicKeys: ReadonlySet<string>): string {
  return hash('sha256', [...publicKeys].sort().join(' '))
}

export function formatHeader(publicKeys: ReadonlySet<string>): string {
  return `ipfs-cluster-manifest 1 ${recipientsDigest(publicKeys)}\n`
}

export function formatEntry({ type, mode, uid, gid, mtime = '-', size, content, path, target }: ManifestEntry): string {
  const names = (target === undefined ? [path] : [path, target]).map((name) =>
    name.replace(/[\\\t\n]/g, (each) => ESCAPES[each] ?? each)
  )
  return `${[type, mode.toString(8), uid, gid, mtime, size, content?.sha256 ?? '-', content?.object ?? '-', ...names].join('\t')}\n`
}

/**
 * Downloads and decrypts the manifest of a directory.
 *
 * @throws ExitError if no key matches, or it is malformed
 */
export async function readManifest(
  client: ClusterClient,
  root: string,
  keyFile: KeyFile,
  signal?: AbortSignal
): Promise<Manifest> {
  const chunks: Uint8Array[] = []
  let size = 0
  for await (const chunk of decrypt(client.content(`${root}/${MANIFEST_NAME}`, { signal }), keyFile)) {
    if ((size += chunk.length) > MAX_MANIFEST_SIZE) throw malformed('it is too large')
    chunks.push(chunk)
  }
  return parseManifest(Buffer.concat(chunks).toString())
}

/** @throws ExitError if the text is malformed */
export function parseManifest(text: string): Manifest {
  const [header = '', ...lines] = text.split('\n')
  const recipients = HEADER.exec(header)?.[1]
  if (recipients === undefined || lines.pop() !== '') throw malformed('it has an unknown format')
  const entries = lines.map(parseEntry)
  if (entries[0]?.path !== '.' || entries[0].type !== 'directory') throw malformed('it has no root directory')
  return { recipients, sha256: hash('sha256', text), entries }
}

function parseEntry(line: string, index: number): ManifestEntry {
  const [, type, mode = '', uid, gid, mtime, size, sha256, object, path, target] = LINE.exec(line) ?? []
  const content = sha256 === undefined || object === undefined ? undefined : { sha256, object }
  const hasContent = type === 'file' && Number(size) > 0
  if (path === undefined || hasContent !== (content !== undefined) || (type === 'symlink') !== (target !== undefined))
    throw malformed(`line ${index + 2} is invalid`)
  return {
    type: type as ManifestEntry['type'],
    path: unescapeName(path),
    mode: Number.parseInt(mode, 8),
    uid: Number(uid),
    gid: Number(gid),
    mtime: mtime === '-' ? undefined : mtime,
    size: Number(size),
    content,
    target: target && unescapeName(target)
  }
}

function unescapeName(text: string): string {
  return text.replace(/\\[\\tn]/g, (each) => UNESCAPES[each] ?? each)
}

function malformed(reason: string): ExitError {
  return new ExitError(`error : cannot read the manifest of the encrypted directory: ${reason}`, 1, {
    hints: ['Save the encrypted files with "get --no-decrypt".']
  })
}
