import { lutimesSync, realpathSync } from 'node:fs'
import { lstat, mkdir, readdir, rename, rm, stat, symlink } from 'node:fs/promises'
import { basename, dirname, join, resolve } from 'node:path'
import { ExitError } from '@ipfs-cluster/cli-kit'
import { temporaryPath } from '@ipfs-cluster/cli-kit/output-file'
import { explainSystemError } from '../system-error.ts'
import { writeAtomically, writeNew } from '../write-file.ts'
import type { WriteOptions } from '../write-file.ts'
import type { Archive, ArchiveEntry } from './archive.ts'
import { downloadTo } from './resume.ts'
import type { Download } from './resume.ts'

/** Permission bits to restore: all but setuid, setgid and the sticky bit. */
const PERMISSIONS = 0o777
/** Permissions that the owner needs to write into a directory. */
const OWNER_ALL = 0o700

/**
 * Determines the path of a file or directory, and creates its parent directory. Inside an existing directory a file keeps its
 * name. A file replaces a file, and a directory an empty directory.
 *
 * @param output - path that the user gave; empty: the name in the current directory
 * @throws ExitError if a directory exists and is not empty, or the parent directory cannot be created
 */
export async function prepareTarget(output: string, name: string, isDirectory: boolean): Promise<string> {
  const target = await findTarget(output, name, isDirectory)
  const parent = dirname(target)
  await mkdir(parent, { recursive: true }).catch((error: unknown) => {
    throw ExitError.during('creating directory', explainSystemError(error, 'mkdir', parent))
  })
  return target
}

async function findTarget(output: string, name: string, isDirectory: boolean): Promise<string> {
  const target = resolve(output === '' ? name : output)
  const existing = await (output === '' || isDirectory ? lstat : stat)(target).catch(() => undefined)
  if (existing === undefined) return target
  if (!isDirectory) return existing.isDirectory() ? join(target, name) : target
  if (existing.isDirectory() && (await readdir(target)).length === 0) return target
  throw new ExitError(`error : ${target} already exists. Remove it, or choose another path with --output.`)
}

/**
 * Writes a single file, with the same rules as a file in a directory. An earlier `get` may have left a symbolic link at its
 * path, which is followed only if `output` names it.
 *
 * @param output - path that the user gave; empty: the name in the current directory
 * @throws ExitError if writing fails
 */
export async function saveFile(
  output: string,
  name: string,
  content: AsyncIterable<Uint8Array>,
  { mode, mtime }: Pick<WriteOptions, 'mode' | 'mtime'> = {}
): Promise<void> {
  const target = await prepareTarget(output, name, false)
  const existing = await lstat(target).catch(() => undefined)
  await writeAtomically(target, content, {
    mode: mode === undefined ? undefined : mode & PERMISSIONS,
    mtime,
    replacesLink: !isNamedBy(output, target) && existing?.isSymbolicLink() === true
  })
}

/**
 * Like {@link saveFile}, and continues an earlier download of the same content.
 *
 * @returns false, without reading anything, if the target is a device or a link that the user has named
 */
export async function resumeFile(output: string, name: string, download: Download): Promise<boolean> {
  const target = await prepareTarget(output, name, false)
  const existing = await lstat(target).catch(() => undefined)
  if (existing?.isFile() === false) return false
  await downloadTo(target, { ...download, mode: download.mode & PERMISSIONS })
  return true
}

/** The stored modification time in Unix seconds. As text, it can be negative. Node.js would round finer fractions. */
export function mtimeOf({ pax }: ArchiveEntry['header']): string | undefined {
  return /^-?\d{1,12}(?!\d)(\.\d{1,6})?/.exec(pax?.mtime ?? '')?.[0]
}

/**
 * Writes a directory, and removes it if it is incomplete. Its names may come from anyone: none can leave the directory, and
 * symbolic links are not followed.
 *
 * @param archive - the descendants have the same first step as the root
 * @throws ExitError if writing fails, or a name is not valid for a file
 */
export async function unpackDirectory(target: string, { root: { header }, descendants }: Archive): Promise<void> {
  const temporary = temporaryPath(target)
  try {
    await mkdir(temporary, { mode: ((header.mode ?? PERMISSIONS) & PERMISSIONS) | OWNER_ALL })
    const root = realpathSync(temporary)
    // Each new entry changes the time of its directory.
    const directories = new Map<string, string | undefined>()
    for await (const entry of descendants) {
      const path = await unpackEntry(root, entry)
      if (entry.header.type === 'directory') directories.set(path, mtimeOf(entry.header))
      else setTime(path, mtimeOf(entry.header))
    }
    for (const [path, mtime] of directories.set(root, mtimeOf(header))) setTime(path, mtime)
    await rename(temporary, target)
  } catch (error) {
    await rm(temporary, { recursive: true, force: true })
    if ((error as NodeJS.ErrnoException).syscall === undefined) throw error
    throw ExitError.during('writing directory', explainSystemError(error, 'write', target))
  }
}

/**
 * Creates a single symbolic link, but not at the path `output`: the next `get` with that option would write through it.
 *
 * @throws ExitError if `output` is not a directory, or the link exists or cannot be created
 */
export async function saveLink(output: string, name: string, leadsTo: string): Promise<void> {
  const target = await prepareTarget(output, name, false)
  if (isNamedBy(output, target)) {
    throw new ExitError(`error : ${name} is a symbolic link. Omit --output, or set it to an existing directory.`)
  }
  await writeLink(target, leadsTo)
}

function isNamedBy(output: string, target: string): boolean {
  return output !== '' && target === resolve(output)
}

async function writeLink(path: string, leadsTo: string): Promise<void> {
  await symlink(leadsTo, path).catch((error: unknown) => {
    throw ExitError.during('creating link', explainSystemError(error, 'symlink', path))
  })
}

function setTime(path: string, mtime: string | undefined): void {
  if (mtime !== undefined) lutimesSync(path, new Date(), mtime)
}

/** @returns the path of the entry */
async function unpackEntry(root: string, { header, body }: ArchiveEntry): Promise<string> {
  const { name, type = 'file', mode = PERMISSIONS, linkname = '' } = header
  const path = join(root, ...safeSteps(name))
  const parent = dirname(path)
  if (realpathSync(parent) !== parent) throw new ExitError(`error : ${JSON.stringify(name)} leads through a link`)
  switch (type) {
    case 'directory':
      await mkdir(path, { mode: (mode & PERMISSIONS) | OWNER_ALL })
      break
    case 'symlink':
      await writeLink(path, linkname)
      break
    case 'file':
      await writeNew(path, body, mode & PERMISSIONS)
      break
    default:
      throw new ExitError(`error : ${JSON.stringify(name)} is not a file, directory or symbolic link`)
  }
  return path
}

/** Steps of a path below the directory. @throws ExitError if one is not a plain file name */
function safeSteps(name: string): string[] {
  const [, ...steps] = name.replace(/\/$/, '').split('/')
  const isName = (step: string): boolean => !['', '.', '..'].includes(step) && basename(step) === step
  if (steps.length > 0 && steps.every(isName) && !name.includes('\0')) return steps
  throw new ExitError(`error : the directory has an invalid file name: ${JSON.stringify(name)}`)
}
