import { escapeControls } from '@ipfs-cluster/api'
import { SnapshotError } from '../errors.ts'

/** Wraps the input of a decoder that throws untyped errors, to distinguish a failed download from malformed content. */
export class DecoderInput implements AsyncIterable<Uint8Array> {
  readonly #source: AsyncIterable<Uint8Array>
  readonly #malformed: (reason: string) => SnapshotError
  #sourceError: unknown

  /** @param malformed - creates the error for a message of the decoder */
  constructor(source: AsyncIterable<Uint8Array>, malformed: (reason: string) => SnapshotError) {
    this.#source = source
    this.#malformed = malformed
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array> {
    try {
      yield* this.#source
    } catch (error) {
      this.#sourceError = error
      throw error
    }
  }

  /** Yields output of the decoder, and converts the errors that the decoder itself has caused. */
  async *explain<T>(output: AsyncIterable<T> | Promise<AsyncIterable<T>>): AsyncGenerator<T> {
    try {
      yield* await output
    } catch (error) {
      if (error === this.#sourceError || error instanceof SnapshotError) throw error
      throw this.#malformed(escapeControls((error as Error).message))
    }
  }
}
