import { createCipheriv, createDecipheriv, randomBytes, randomUUID } from 'node:crypto'
import { open, rm } from 'node:fs/promises'
import type { FileHandle } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { messageOf } from '@ipfs-cluster/runtime'
import { SnapshotError } from '../errors.ts'

const CIPHER = 'aes-256-ctr'

/** Bytes that are read at once. */
const CHUNK_SIZE = 256 * 1024

/**
 * Buffers a stream so that it can be read repeatedly. The temporary file is encrypted with a key that stays in memory.
 */
export class StreamSpool implements AsyncIterable<Uint8Array>, AsyncDisposable {
  /** The number of bytes appended so far. */
  size = 0
  readonly #key = randomBytes(32)
  readonly #iv = randomBytes(16)
  readonly #cipher = createCipheriv(CIPHER, this.#key, this.#iv)
  #file: FileHandle | undefined

  /** @throws SnapshotError if the file cannot be written */
  async append(bytes: Uint8Array): Promise<void> {
    try {
      this.#file ??= await openUnlinked()
      await this.#file.appendFile(this.#cipher.update(bytes))
      this.size += bytes.length
    } catch (cause) {
      throw new SnapshotError('ERR_FAILED', `cannot write a temporary file: ${messageOf(cause)}`, {
        advice: 'Set TMPDIR to a writable directory with disk space for the input, or put a file instead.'
      })
    }
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array, void, void> {
    const decipher = createDecipheriv(CIPHER, this.#key, this.#iv)
    const buffer = Buffer.alloc(CHUNK_SIZE)
    for (let position = 0; this.#file !== undefined;) {
      const { bytesRead } = await this.#file.read(buffer, 0, CHUNK_SIZE, position)
      if (bytesRead === 0) return
      position += bytesRead
      yield decipher.update(buffer.subarray(0, bytesRead))
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#file?.close()
  }
}

/**
 * Opens a temporary file for appending and reading. The file is unlinked, so a killed command leaves nothing behind.
 */
export async function openUnlinked(): Promise<FileHandle> {
  const path = join(tmpdir(), `ipfs-cluster-ctl-${randomUUID()}`)
  const file = await open(path, 'ax+', 0o600)
  await rm(path)
  return file
}
