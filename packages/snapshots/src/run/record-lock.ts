import { mkdir, rmdir, stat } from 'node:fs/promises'
import { setTimeout } from 'node:timers/promises'

/** Milliseconds after which a lock counts as the leftover of a killed process. An update takes a few. */
const STALE_AFTER = 3000

/** Milliseconds between two attempts. */
const RETRY_DELAY = 10

/**
 * Reads and rewrites a file of records while no other process does, because parallel restores would drop each other's
 * marks. Node.js has no file locks, so the lock is a directory. If that cannot be created, `update` runs without it.
 */
export async function withRecordLock(file: string, update: () => void | Promise<void>): Promise<void> {
  const lock = `${file}.lock`
  const isHeld = await acquire(lock)
  try {
    await update()
  } finally {
    if (isHeld) await rmdir(lock).catch(() => {})
  }
}

async function acquire(lock: string): Promise<boolean> {
  for (;;) {
    try {
      await mkdir(lock)
      return true
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') return false
    }
    try {
      if (Math.abs(Date.now() - (await stat(lock)).mtimeMs) > STALE_AFTER) await rmdir(lock)
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') return false
    }
    await setTimeout(RETRY_DELAY)
  }
}
