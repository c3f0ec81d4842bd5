import type { Connection } from './connection.ts'

const encoder = new TextEncoder()
const LINE_END = encoder.encode('\r\n')
const LAST_CHUNK = encoder.encode('0\r\n\r\n')

/** Smaller chunks are copied, to share a packet with their size. For larger ones, two more writes take less time. */
const LARGE = 32 * 1024

/** Sends a body with chunked transfer coding, no faster than the connection. */
export async function sendChunked(connection: Connection, body: AsyncIterable<Uint8Array>): Promise<void> {
  for await (const chunk of body) {
    if (chunk.length === 0) continue
    const parts = [encoder.encode(`${chunk.length.toString(16)}\r\n`), chunk, LINE_END]
    for (const bytes of chunk.length < LARGE ? [Buffer.concat(parts)] : parts) {
      if (!(await connection.write(bytes))) return
    }
  }
  await connection.write(LAST_CHUNK)
}
