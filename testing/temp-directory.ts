import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

/** A new directory of its own; remove it with {@link removeDirectory}. */
export function temporaryDirectory(): Promise<string> {
  return mkdtemp(join(tmpdir(), 'ipfs-cluster-test-'))
}

export function removeDirectory(directory: string): Promise<void> {
  return rm(directory, { recursive: true, force: true })
}
