import { statSync } from 'node:fs'
import type { Stats } from 'node:fs'
import { mkdir, open, readdir, readFile, rename, stat, unlink } from 'node:fs/promises'
import type { FileHandle } from 'node:fs/promises'
import { diskSpace, replaceFile, syncDirectory } from '@ipfs-cluster/runtime'
import { codeOf } from '../errors.ts'

/** Every file operation of the node on the directory of the blocks. The tests make each of them fail in turn. */
export const disk = {
  open: (path: string, flags: 'r' | 'r+' | 'wx+'): Promise<FileHandle> => open(path, flags),
  close: (file: FileHandle): Promise<void> => file.close(),
  read: (file: FileHandle, buffer: Buffer, position: number): Promise<{ bytesRead: number }> =>
    file.read(buffer, 0, buffer.length, position),
  writev: (file: FileHandle, buffers: Uint8Array[], position: number): Promise<{ bytesWritten: number }> =>
    file.writev(buffers, position),
  datasync: (file: FileHandle): Promise<void> => file.datasync(),
  truncate: (file: FileHandle, size: number): Promise<void> => file.truncate(size),
  fstat: (file: FileHandle): Promise<Stats> => file.stat(),
  stat: (path: string): Promise<Stats> => stat(path),
  // The call is synchronous: a starting node makes it for each file, and a worker thread costs many times as much.
  size: async (path: string): Promise<number> => statSync(path).size,
  space: diskSpace,
  readdir: (path: string): Promise<string[]> => readdir(path),
  mkdir: (path: string): Promise<unknown> => mkdir(path, { recursive: true }),
  rename: (from: string, to: string): Promise<void> => rename(from, to),
  unlink: (path: string): Promise<void> => unlink(path),
  syncDirectory: (path: string): Promise<void> => syncDirectory(path),
  readText: (path: string): Promise<string> => readFile(path, 'utf8'),
  writeText: (path: string, text: string): Promise<void> => writeDurably(path, text)
}

/** Rejection handler for an operation on a file that may be missing. */
export function ignoreMissing(err: unknown): undefined {
  if (codeOf(err) === 'ENOENT') return undefined
  throw err
}

/** Lists a directory, which may be missing. */
export async function namesIn(directory: string): Promise<string[]> {
  return (await disk.readdir(directory).catch(ignoreMissing)) ?? []
}

/** Replaces a file atomically. The file survives a power failure once the promise resolves. */
export async function writeDurably(file: string, content: string | Uint8Array): Promise<void> {
  await replaceFile(file, (handle) => handle.writeFile(content), { mode: 0o600, suffix: '.tmp' })
}
