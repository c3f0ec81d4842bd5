import { createHash, randomBytes } from 'node:crypto'
import { closeSync, createReadStream, openSync, writeSync } from 'node:fs'

const MIB = 1 << 20

/** Size of the file that the long tests add, in MiB. */
export const FILE_MIB = Number(process.env['IPFS_CLUSTER_ERASURE_MIB'] ?? 512)

/** Writes a file like no other. @returns its SHA-256 */
export function writeLargeFile(path: string): string {
  const hash = createHash('sha256')
  const file = openSync(path, 'w')
  for (let i = 0; i < FILE_MIB; i++) {
    const bytes = randomBytes(MIB)
    hash.update(bytes)
    writeSync(file, bytes)
  }
  closeSync(file)
  return hash.digest('hex')
}

/** @returns the SHA-256 of a file */
export async function digestOfFile(path: string): Promise<string> {
  const hash = createHash('sha256')
  for await (const chunk of createReadStream(path, { highWaterMark: MIB })) hash.update(chunk as Buffer)
  return hash.digest('hex')
}
