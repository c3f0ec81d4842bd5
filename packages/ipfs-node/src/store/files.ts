import { existsSync } from 'node:fs'
import { open, readdir, rename } from 'node:fs/promises'
import { dirname } from 'node:path'
import { syncDirectory } from '@ipfs-cluster/runtime'

/** Lists a directory, which may be missing. */
export async function namesIn(directory: string): Promise<string[]> {
  return existsSync(directory) ? readdir(directory) : []
}

/** Replaces a file atomically. It survives a power failure once the promise resolves. */
export async function writeDurably(file: string, content: string | Uint8Array): Promise<void> {
  const temporary = `${file}.tmp`
  const handle = await open(temporary, 'w', 0o600)
  try {
    await handle.writeFile(content)
    await handle.sync()
  } finally {
    await handle.close()
  }
  await rename(temporary, file)
  await syncDirectory(dirname(file))
}
