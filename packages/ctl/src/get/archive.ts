import { ExitError } from '@ipfs-cluster/cli-kit'
import { createTarDecoder } from 'modern-tar'
import type { TarHeader } from 'modern-tar'
import { DecoderInput } from './decoder-input.ts'

export interface ArchiveEntry {
  readonly header: TarHeader
  readonly body: AsyncIterable<Uint8Array>
}

export interface Archive {
  /** The first entry. */
  readonly root: ArchiveEntry
  readonly descendants: AsyncIterable<ArchiveEntry>
}

/**
 * Reads a TAR archive as a stream. Read the body of each entry before the next entry.
 *
 * @throws ExitError if the archive is empty or malformed. Errors of `bytes` are passed on unchanged.
 */
export async function readArchive(bytes: AsyncIterable<Uint8Array>): Promise<Archive> {
  const entries = readEntries(bytes)
  const first = await entries.next()
  if (first.done === true) throw malformed('it is empty')
  return { root: first.value, descendants: entries }
}

async function* readEntries(bytes: AsyncIterable<Uint8Array>): AsyncGenerator<ArchiveEntry> {
  const { readable, writable } = createTarDecoder({ strict: true })
  const input = new DecoderInput(bytes, malformed)
  void feed(writable.getWriter(), input)
  for await (const { header, body } of input.explain(readable)) yield { header, body: input.explain(body) }
}

/** Passes errors of the source on to the reader of the entries. */
async function feed(writer: WritableStreamDefaultWriter<Uint8Array>, bytes: AsyncIterable<Uint8Array>): Promise<void> {
  try {
    for await (const chunk of bytes) await writer.write(chunk)
    await writer.close()
  } catch (error) {
    await writer.abort(error).catch(() => {})
  }
}

function malformed(reason: string): ExitError {
  return ExitError.during('reading the archive', reason)
}
