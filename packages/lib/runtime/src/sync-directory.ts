import { open } from 'node:fs/promises'

/** Syncs a directory, so that created and renamed files survive a power failure. */
export async function syncDirectory(path: string): Promise<void> {
  const directory = await open(path, 'r')
  try {
    await directory.sync()
  } finally {
    await directory.close()
  }
}
