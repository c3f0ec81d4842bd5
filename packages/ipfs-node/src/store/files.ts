import { existsSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { replaceFile } from '@ipfs-cluster/runtime'

/** Lists a directory, which may be missing. */
export async function namesIn(directory: string): Promise<string[]> {
  return existsSync(directory) ? readdir(directory) : []
}

/** Replaces a file atomically. The file survives a power failure once the promise resolves. */
export async function writeDurably(file: string, content: string | Uint8Array): Promise<void> {
  await replaceFile(file, (handle) => handle.writeFile(content), { mode: 0o600, suffix: '.tmp' })
}
