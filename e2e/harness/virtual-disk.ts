import { execFileSync } from 'node:child_process'
import { closeSync, ftruncateSync, mkdirSync, openSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { diskSpace } from '@ipfs-cluster/runtime'
import { Program, runProgram } from './process.ts'
import { until } from './until.ts'

/** Calls `EXT4_IOC_SHUTDOWN` with `EXT4_GOING_FLAGS_NOLOGFLUSH` (linux/ext4.h). Node has no `ioctl`. */
const SHUT_DOWN = 'import fcntl, os, struct, sys; fcntl.ioctl(os.open(sys.argv[1], 0), 0x8004587D, struct.pack("I", 2))'

/**
 * An ext4 file system in an image, which can fail, or lose its unsynced writes. Tests declare the need `loop-devices`.
 */
export class VirtualDisk implements Disposable {
  /** Mount point. */
  readonly path: string
  readonly #image: string
  readonly #ballast: string
  #isMounted = false

  constructor(path: string, megabytes: number) {
    this.path = path
    this.#image = `${path}.ext4`
    this.#ballast = join(path, 'ballast')
    mkdirSync(path, { recursive: true })
    const image = openSync(this.#image, 'w')
    ftruncateSync(image, megabytes * 2 ** 20)
    closeSync(image)
    execFileSync('mkfs.ext4', ['-q', '-m', '0', this.#image])
    this.#mount()
  }

  /** Drops all writes that are not synced. Every access then fails, until {@link restorePower}. */
  losePower(): void {
    this.#requireMounted()
    execFileSync('python3', ['-c', SHUT_DOWN, this.path])
  }

  /** Reports an error to the file system, which then refuses all writes. A remount would fail while files are open. */
  turnReadOnly(): void {
    this.#requireMounted()
    const device = execFileSync('findmnt', ['--noheadings', '--output=SOURCE', this.path], { encoding: 'utf8' })
    writeFileSync(`/sys/fs/ext4/${basename(device.trim())}/trigger_fs_error`, 'test')
  }

  /** Like {@link losePower}, but also unmounts the disk. Open files fail, and the path is an empty directory. */
  unplug(): void {
    this.losePower()
    this[Symbol.dispose]()
  }

  /** Mounts the disk again. The programs that used it must have exited. */
  restorePower(): void {
    this[Symbol.dispose]()
    // The mount namespace of another test can keep the failed file system alive, and `mount` would reuse it for the same file.
    execFileSync('cp', ['--sparse=always', this.#image, `${this.#image}.new`])
    renameSync(`${this.#image}.new`, this.#image)
    this.#mount()
  }

  /** Takes all free space, as another program would. */
  async fill(): Promise<void> {
    const { total } = await diskSpace(this.path)
    // It fails, and keeps what it has allocated.
    await runProgram('fallocate', ['--length', String(total), this.#ballast])
  }

  /** Frees the space that {@link fill} has taken. */
  free(): void {
    rmSync(this.#ballast, { force: true })
    // Ext4 reuses the blocks only after it has committed their release.
    execFileSync('sync', ['--file-system', this.path])
  }

  [Symbol.dispose](): void {
    if (this.#isMounted) execFileSync('umount', ['--lazy', this.path])
    this.#isMounted = false
  }

  #mount(): void {
    execFileSync('mount', ['-o', 'loop,errors=remount-ro', this.#image, this.path])
    this.#isMounted = true
  }

  /** A fault would hit whichever file system has the path. */
  #requireMounted(): void {
    if (!isMountPoint(this.path)) throw new Error(`${this.path} is not mounted`)
  }
}

/** A FUSE file system whose reads and writes can hang. Tests declare the need `bindfs`. */
export class HangingDisk implements AsyncDisposable {
  /** Mount point. */
  readonly path: string
  readonly #server: Program

  private constructor(path: string) {
    this.path = path
    for (const each of [path, `${path}.files`]) mkdirSync(each, { recursive: true })
    // Without these timeouts, the kernel would serve cached files.
    this.#server = new Program('bindfs', ['-f', '-o', 'attr_timeout=0,entry_timeout=0', `${path}.files`, path])
  }

  static async mount(path: string): Promise<HangingDisk> {
    const disk = new HangingDisk(path)
    await until(async () => isMountPoint(path))
    return disk
  }

  /** Blocks every access until {@link resume}. Do not touch the path from the test in between. */
  hang(): void {
    process.kill(this.#server.pid, 'SIGSTOP')
  }

  resume(): void {
    process.kill(this.#server.pid, 'SIGCONT')
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#server.stop('SIGKILL')
    execFileSync('umount', ['--lazy', this.path])
  }
}

function isMountPoint(path: string): boolean {
  return statSync(path).dev !== statSync(dirname(path)).dev
}
