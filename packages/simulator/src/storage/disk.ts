/** The device below the datastore and the files of a machine. */
export interface Disk {
  /** While true, writes fail with `ENOSPC`. */
  readonly isFull: boolean
  /** Returns the current time in virtual milliseconds. */
  now(): number
  /** Resolves when an operation of this kind would be complete. */
  wait(operation: 'read' | 'write' | 'sync'): Promise<void>
}

/** Milliseconds after which Linux has written back dirty pages (`dirty_expire_centisecs`). */
export const WRITEBACK_DELAY = 30_000
