/**
 * Keeps root from following a path that another account can change.
 *
 * Such an account could replace a directory with a symbolic link between a check and a write. As root, each directory
 * is therefore opened through the descriptor of its parent, and its entries are addressed through its own descriptor.
 * Node.js has no `openat`, but `/proc/self/fd/N/NAME` has the same effect. Without `/proc`, root refuses directories
 * that others can write.
 */
import { closeSync, constants, existsSync, lstatSync, mkdirSync, openSync } from 'node:fs'
import { LRUCache } from 'lru-cache'
import { SnapshotError } from '../errors.ts'
import { parentOf, readTarget, systemPath } from '../system-path.ts'
import process from 'node:process'

export const DESCRIPTORS = '/proc/self/fd'

/** The maximum number of directories that stay open. */
export const MAX_OPEN = 64

/** The maximum number of symbolic links in one path, as in Linux. */
const MAX_LINKS = 40

const STICKY = 0o1000
const WRITABLE_BY_OTHERS = 0o022

/** Opens a directory, but not a symbolic link to one. */
export const DIRECTORY_ONLY: number = constants.O_RDONLY | constants.O_DIRECTORY | constants.O_NOFOLLOW

/** `O_PATH` of Linux, which can open a symbolic link. */
const PATH_ONLY = 0o10000000

/** Opens a directory only to address its entries, which needs no permission to list it. Requires Linux. */
export const DIRECTORY_HANDLE: number = PATH_ONLY | constants.O_DIRECTORY | constants.O_NOFOLLOW

/** Opens an entry of any type, only to address it. Requires Linux. */
export const ENTRY_HANDLE: number = PATH_ONLY | constants.O_NOFOLLOW

/** True if a path can lead through a descriptor. */
export function hasDescriptors(): boolean {
  return process.platform === 'linux' && existsSync(DESCRIPTORS)
}

export function isSuperuser(): boolean {
  return process.geteuid?.() === 0
}

/** Closes a descriptor whose data does not matter. The system frees it even if the call fails. */
export function release(descriptor: number): void {
  try {
    closeSync(descriptor)
  } catch {
    // This error would only hide the result of the work.
  }
}

/** Converts absolute paths to paths for `node:fs`. When running as root, no parent may be a symbolic link. */
export class Directories implements Disposable {
  /** True if paths lead through descriptors. */
  readonly isAnchored: boolean
  readonly #open = new LRUCache<string, { descriptor: number }>({
    max: MAX_OPEN,
    dispose: ({ descriptor }) => release(descriptor)
  })

  constructor(canAnchor: boolean = hasDescriptors()) {
    this.isAnchored = canAnchor && isSuperuser()
  }

  /**
   * Returns the path to pass to `node:fs`. Use it at once, because later calls close descriptors.
   *
   * @throws if a parent is not a directory, or is not safe
   */
  addressOf(path: string): string {
    if (!isSuperuser() || path === '/') return path
    const end = path.lastIndexOf('/')
    return `${this.#prefixOf(path.slice(0, end))}${path.slice(end)}`
  }

  /** Like `mkdir -p` for the parent of a path. */
  createParents(path: string): void {
    const parent = parentOf(path)
    if (parent === '' || existsSync(systemPath(parent))) return
    this.createParents(parent)
    try {
      mkdirSync(systemPath(this.addressOf(parent)))
    } catch (error) {
      // A concurrent download may have created the directory, so `EEXIST` is ignored.
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error
    }
  }

  /**
   * Opens a symbolic link itself. Requires {@link isAnchored}.
   *
   * @returns an address that refers to the same link even after a rename
   */
  holdLink(path: string): { readonly address: string; readonly descriptor: number } & Disposable {
    const descriptor = openSync(systemPath(this.addressOf(path)), ENTRY_HANDLE)
    return { address: `${DESCRIPTORS}/${descriptor}`, descriptor, [Symbol.dispose]: () => release(descriptor) }
  }

  [Symbol.dispose](): void {
    this.#open.clear()
  }

  #prefixOf(directory: string): string {
    if (directory === '') return ''
    let open = this.#open.get(directory)
    if (open === undefined) {
      if (!this.isAnchored) assertExclusive(directory)
      const flags = this.isAnchored ? DIRECTORY_HANDLE : DIRECTORY_ONLY
      open = { descriptor: openSync(systemPath(this.addressOf(directory)), flags) }
      this.#open.set(directory, open)
    }
    return this.isAnchored ? `${DESCRIPTORS}/${open.descriptor}` : directory
  }
}

/**
 * Like `realpath`, for an absolute path whose end need not exist.
 *
 * @param refusal - creates the error for an unsafe link
 * @throws SnapshotError as root, for a symbolic link that another account may have created
 */
export function resolveLinks(path: string, refusal: (reason: string) => SnapshotError = unsafe): string {
  const steps = path.split('/')
  let resolved = ''
  let links = 0
  for (let step = steps.shift(); step !== undefined; step = steps.shift()) {
    if (step === '' || step === '.') continue
    const next = step === '..' ? parentOf(resolved) : `${resolved}/${step}`
    const stats = lstatSync(systemPath(next || '/'), { throwIfNoEntry: false })
    if (stats?.isSymbolicLink() !== true) {
      resolved = next
      continue
    }
    if (isSuperuser() && (stats.uid !== 0 || findShared(resolved) !== undefined))
      throw refusal(`${next} is a symbolic link that another account can change`)
    links++
    if (links > MAX_LINKS) throw new SnapshotError('ERR_FAILED', `${path} has too many symbolic links`)
    const target = readTarget(next)
    if (target.startsWith('/')) resolved = ''
    steps.unshift(...target.split('/'))
  }
  return resolved || '/'
}

/** @throws SnapshotError as root, if another account can write a directory or one of its parents */
export function assertExclusive(directory: string): void {
  const shared = isSuperuser() ? findShared(directory) : undefined
  if (shared !== undefined) throw unsafe(`another account can write the directory ${shared}`)
}

/**
 * Returns the topmost directory of a path that another account can write. A sticky directory such as `/tmp` is safe,
 * because others cannot replace root's entries there.
 */
function findShared(directory: string): string | undefined {
  if (directory === '' || directory === '/') return undefined
  const { uid, mode } = lstatSync(systemPath(directory))
  const isShared = uid !== 0 || ((mode & WRITABLE_BY_OTHERS) !== 0 && (mode & STICKY) === 0)
  return findShared(parentOf(directory)) ?? (isShared ? directory : undefined)
}

function unsafe(reason: string): SnapshotError {
  const advice = 'Restore into a new directory whose parents only root can write, and then move it'
  return new SnapshotError('ERR_UNSAFE_PATH', `refusing to write as root: ${reason}. ${advice}`)
}
