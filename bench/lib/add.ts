import { once } from 'node:events'
import { request } from 'node:http'
import type { IncomingMessage } from 'node:http'
import type { Peer } from '../../e2e/harness/peer.ts'
import { noise } from './noise.ts'

const MIB = 1 << 20

/** As long as those of real clients, since that decides how fast it can be searched for. */
const BOUNDARY = '------------------------d74496d66958873e'

/**
 * Adds files that are made as they are sent.
 *
 * @param parts - see {@link partHead}
 * @param query - parameters of the add
 * @returns the seconds that it took
 */
export async function add(
  peer: Peer,
  parts: Iterable<Uint8Array>,
  query: Readonly<Record<string, string>> = {}
): Promise<number> {
  const start = performance.now()
  const parameters = new URLSearchParams({ 'stream-channels': 'false', ...query })
  const sending = request(`${peer.rest}/add?${parameters.toString()}`, {
    method: 'POST',
    headers: { 'content-type': `multipart/form-data; boundary=${BOUNDARY}` }
  })
  const answered = once(sending, 'response') as Promise<[IncomingMessage]>
  for (const part of parts) if (!sending.write(part)) await once(sending, 'drain')
  sending.end(`\r\n--${BOUNDARY}--\r\n`)
  const [answer] = await answered
  let text = ''
  for await (const chunk of answer) text += String(chunk)
  if (answer.statusCode !== 200) throw new Error(`the add failed with status ${answer.statusCode}: ${text}`)
  return (performance.now() - start) / 1000
}

/** Begins a file in what is sent; its bytes follow. */
export function partHead(name: string): Uint8Array {
  const disposition = `Content-Disposition: form-data; name="file"; filename="${name}"`
  return Buffer.from(`\r\n--${BOUNDARY}\r\n${disposition}\r\nContent-Type: application/octet-stream\r\n\r\n`)
}

export function* largeFile(size: number, seed: number): Generator<Uint8Array> {
  yield partHead('large')
  for (let i = 0; i * MIB < size; i++) yield noise(seed + i, MIB)
}
