import { randomUUID } from 'node:crypto'
import { open, rm } from 'node:fs/promises'
import type { FileHandle } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

/** Opens a temporary file for appending and reading. It has no name, so a killed command leaves nothing behind. */
export async function openUnlinked(): Promise<FileHandle> {
  const path = join(tmpdir(), `ipfs-cluster-ctl-${randomUUID()}`)
  const file = await open(path, 'ax+', 0o600)
  await rm(path)
  return file
}
