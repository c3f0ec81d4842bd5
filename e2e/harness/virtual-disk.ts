import { execFileSync } from 'node:child_process'
import { closeSync, ftruncateSync, mkdirSync, openSync, renameSync, rmSync, statfsSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { runProgram } from './process.ts'

/** Calls `EXT4_IOC_SHUTDOWN` with `EXT4_GOING_FLAGS_NOLOGFLUSH` (linux/ext4.h). Node has no `ioctl`. */
const SHUT_DOWN = 'import fcntl, os, struct, sys; fcntl.ioctl(os.open(sys.argv[1], 0), 0x8004587D, struct.pack("I", 2))'

/** An ext4 file system in an image, which can lose its unsynced writes. Tests declare the need `loop-devices`. */
export class VirtualDisk implements Disposable {
  /** Mount point. */
  readonly path: string
  readonly #image: string
  readonly #ballast: string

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
    // The call would shut down whichever file system has the path.
    if (statSync(this.path).dev === statSync(dirname(this.path)).dev) throw new Error(`${this.path} is not mounted`)
    execFileSync('python3', ['-c', SHUT_DOWN, this.path])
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
    const { blocks, bsize } = statfsSync(this.path)
    // It fails, and keeps what it has allocated.
    await runProgram('fallocate', ['--length', String(blocks * bsize), this.#ballast])
  }

  /** Frees the space that {@link fill} has taken. */
  free(): void {
    rmSync(this.#ballast, { force: true })
    // Ext4 reuses the blocks only after it has committed their release.
    execFileSync('sync', ['--file-system', this.path])
  }

  [Symbol.dispose](): void {
    execFileSync('umount', ['--lazy', this.path])
  }

  #mount(): void {
    execFileSync('mount', ['-o', 'loop', this.#image, this.path])
  }
}
