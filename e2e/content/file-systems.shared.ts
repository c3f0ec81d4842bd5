/** Real file systems for the tests of snapshots. All of them need root. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { pathOf } from '../../scripts/jest/needs.ts'
import { Program } from '../harness/process.ts'
import { SmallDisk } from '../harness/small-disk.ts'
import { until } from '../harness/until.ts'
import { VirtualDisk } from '../harness/virtual-disk.ts'

const ODD_FILE_SYSTEM = join(import.meta.dirname, '../harness/programs/odd-file-system.py')
const SMB_SHARE = join(import.meta.dirname, '../harness/programs/smb-share.sh')

/** A file system in use. */
export interface Mounted {
  /** An empty directory. */
  readonly path: string
  /** The command prefix of the programs that use the directory. */
  readonly prefix?: readonly string[]
  /** Makes a disk full or read-only. @param left - bytes that stay free, by default too few for a cache */
  readonly restrict?: (left?: number) => void
  /** Undoes `restrict`. */
  readonly release?: () => void
}

/** Mounts a file system at a new path, until the stack is disposed. */
export type Mount = (path: string, stack: AsyncDisposableStack) => Mounted | Promise<Mounted>

export const ext4: Mount = (path, stack) => stack.use(new VirtualDisk(path, 64))

export const smallTmpfs: Mount = (path, stack) => {
  const disk = stack.use(new SmallDisk(path, 16))
  return { path, restrict: (left = 100_000) => disk.fill(left), release: () => disk.free() }
}

export const readOnlyTmpfs: Mount = (path, stack) => {
  stack.use(new SmallDisk(path, 16))
  const remount = (mode: string): void => void execFileSync('mount', ['-o', `remount,${mode}`, path])
  return { path, restrict: () => remount('ro'), release: () => remount('rw') }
}

/** Uses the FUSE driver, because not every kernel has its own. */
export const exfat: Mount = (path, stack) => {
  const image = `${path}.exfat`
  mkdirSync(path)
  execFileSync('truncate', ['--size', '64M', image])
  execFileSync('mkfs.exfat', [image])
  execFileSync('mount', ['-t', 'exfat-fuse', '-o', 'loop', image, path], { stdio: 'pipe' })
  stack.defer(() => unmount(path))
  return { path }
}

/** Only root has an ID in it, as in a rootless container. */
export const userNamespace: Mount = (path) => {
  mkdirSync(path)
  return { path, prefix: ['unshare', '--user', '--map-root-user'] }
}

/** It repeats names, refuses `chmod` and changes inodes. */
export const oddFuse: Mount = async (path, stack) => {
  const backing = `${path}.backing`
  for (const each of [path, backing]) mkdirSync(each)
  await serve(new Program(pathOf('fusepy'), [ODD_FILE_SYSTEM, backing, path]), path, stack)
  const probe = join(path, 'probe')
  mkdirSync(probe)
  const { ino } = statSync(probe)
  await until(async () => statSync(probe).ino !== ino)
  return { path: probe }
}

/** A share of Samba, with a client that ignores modes and owners. */
export const smb: Mount = async (path, stack) => {
  const server = `${path}.server`
  const network = `${path}.network`
  for (const each of [path, server, network]) mkdirSync(each)
  const prefix = ['unshare', '--net', '--pid', '--fork', '--kill-child']
  await serve(new Program('sh', [SMB_SHARE, server, network], { prefix }), network, stack)
  // The client of the kernel also mounts only the share, without the directories above it.
  execFileSync('mount', ['--bind', join(network, '127.0.0.1/share'), path])
  stack.defer(() => unmount(path))
  return { path }
}

/** Waits until a FUSE program has mounted a path. */
async function serve(program: Program, path: string, stack: AsyncDisposableStack): Promise<void> {
  stack.defer(async () => void (await program.stop('SIGKILL')))
  await until(async () => !program.running || statSync(path).dev !== statSync(dirname(path)).dev)
  if (!program.running) throw new Error(`cannot mount ${path}: ${program.stderr}`)
  stack.defer(() => unmount(path))
}

function unmount(path: string): void {
  execFileSync('umount', ['--lazy', path])
}
