import type { FileHandle } from 'node:fs/promises'
import { Pin, stringify } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import { parseNdjson } from '@ipfs-cluster/client'
import { messageOf } from '@ipfs-cluster/runtime'
import { openUnlinked } from '@ipfs-cluster/snapshots/files'

const CHUNK = 256 * 1024

/**
 * A list of pins that overflows into a temporary file. It lets a listing finish at full speed, instead of staying open
 * for the hours that an import can take.
 */
export class Spool implements AsyncDisposable {
  #file: FileHandle | undefined
  #pending = ''
  #size = 0

  get size(): number {
    return this.#size
  }

  /** @throws ExitError if the file cannot be written */
  async add(pin: Pin): Promise<void> {
    this.#size++
    this.#pending += `${stringify(Pin.toJSON(pin))}\n`
    if (this.#pending.length < CHUNK) return
    try {
      this.#file ??= await openUnlinked()
      await this.#file.appendFile(this.#pending)
    } catch (cause) {
      throw new ExitError(`error : cannot write a temporary file: ${messageOf(cause)}`, 1, {
        cause,
        hints: ['Set TMPDIR to a writable directory with about 1 kB of disk space for each pin.']
      })
    }
    this.#pending = ''
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Pin, void, void> {
    for await (const value of parseNdjson(this.#chunks())) yield Pin.fromJSON(value)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#file?.close()
  }

  async *#chunks(): AsyncGenerator<Uint8Array, void, void> {
    for (let position = 0; this.#file !== undefined;) {
      const { buffer, bytesRead } = await this.#file.read(Buffer.alloc(CHUNK), 0, CHUNK, position)
      if (bytesRead === 0) break
      position += bytesRead
      yield buffer.subarray(0, bytesRead)
    }
    yield Buffer.from(this.#pending)
  }
}
