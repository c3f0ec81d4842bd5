import { createTarDecoder } from 'modern-tar'
import { contentOf } from './content.ts'
import type { Source, SourceFile } from './content.ts'
import { formatBytes, withStatusLine } from './progress.ts'

/** Called with the size of each chunk that is identical. */
type OnVerified = (bytes: number) => void

/**
 * Reads the content back through a gateway and compares it with the original files. A directory is read as one tar
 * archive, since requests for thousands of small files would take long.
 *
 * @throws Error with the name of the first file that differs
 */
export async function verify(
  source: Source,
  cid: string,
  gateway: string,
  options: { signal: AbortSignal }
): Promise<void> {
  let verified = 0
  const onVerified: OnVerified = (bytes) => {
    verified += bytes
  }
  const read = async (): Promise<void> => {
    const answer = await fetch(`${gateway}/ipfs/${cid}${source.isDirectory ? '?format=tar' : ''}`, options)
    if (!answer.ok || answer.body === null) {
      throw new Error(`the gateway responded with ${answer.status} for ${source.name}: ${await answer.text()}`)
    }
    if (source.isDirectory) return compareArchive(source, answer.body, onVerified)
    for (const file of source.files) await compare(file, answer.body, onVerified)
  }
  await withStatusLine(read(), () => `reading back: ${formatBytes(verified)} of ${formatBytes(source.size)}`)
}

async function compare(file: SourceFile, body: AsyncIterable<Uint8Array>, onVerified: OnVerified): Promise<void> {
  const theirs = new Reader(body)
  for await (const chunk of contentOf(file)) {
    const back = await theirs.take(chunk.length)
    if (!chunk.equals(back)) throw new Error(`the gateway returned different content for ${file.name}`)
    onVerified(chunk.length)
  }
  if (!(await theirs.atEnd())) throw new Error(`the gateway returned more bytes than ${file.name} has`)
}

async function compareArchive(
  source: Source,
  archive: ReadableStream<Uint8Array>,
  onVerified: OnVerified
): Promise<void> {
  /** Files by their path below the root directory, whose name in the archive is its CID. */
  const missing = new Map(source.files.map((file) => [file.name.slice(source.name.length), file]))
  for await (const { header, body } of archive.pipeThrough(createTarDecoder({ strict: true }))) {
    if (header.type !== 'file') {
      await body.cancel()
      continue
    }
    const path = header.name.slice(header.name.indexOf('/'))
    const file = missing.get(path)
    if (file === undefined) throw new Error(`the gateway returned an unexpected file: ${source.name}${path}`)
    await compare(file, body, onVerified)
    missing.delete(path)
  }
  for (const file of missing.values()) throw new Error(`the gateway did not return ${file.name}`)
}

/** Reads exact numbers of bytes from a stream. */
class Reader {
  readonly #chunks: AsyncIterator<Uint8Array>
  #rest: Uint8Array = new Uint8Array(0)

  constructor(stream: AsyncIterable<Uint8Array>) {
    this.#chunks = stream[Symbol.asyncIterator]()
  }

  /** Reads the next `length` bytes, fewer at the end of the stream. */
  async take(length: number): Promise<Buffer> {
    const parts: Uint8Array[] = []
    let missing = length
    while (missing > 0) {
      if (this.#rest.length === 0 && !(await this.#fill())) break
      const part = this.#rest.subarray(0, missing)
      this.#rest = this.#rest.subarray(part.length)
      missing -= part.length
      parts.push(part)
    }
    return Buffer.concat(parts)
  }

  async atEnd(): Promise<boolean> {
    return this.#rest.length === 0 && !(await this.#fill())
  }

  async #fill(): Promise<boolean> {
    const next = await this.#chunks.next()
    if (next.done === true) return false
    this.#rest = next.value
    return true
  }
}
