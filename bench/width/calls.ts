/** The ways in which the rows of the width table reach a peer. Each fails unless the work was done. */
import { once } from 'node:events'
import { request } from 'node:http'
import type { IncomingMessage } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Peer, PeerOptions } from '../../e2e/harness/peer.ts'
import type { Outcome } from '../../e2e/harness/process.ts'

/** Both implementations run as their `init` sets them up. */
export const AS_SHIPPED: Partial<PeerOptions> = { hasDefaultSafeguards: true, init: [] }

/** Milliseconds after which a condition counts as never met. */
const TIMEOUT = 300_000

const BOUNDARY = '------------------------d74496d66958873e'

export interface CallOptions {
  headers?: Record<string, string>
  body?: string | Uint8Array
  /** Fewest bytes of a complete response. */
  minBytes?: number
}

/** Reads a response to its end, and keeps none of it. @param line - a method and a URL */
export async function call(line: string, { headers = {}, body, minBytes = 0 }: CallOptions = {}): Promise<void> {
  const [method = '', url = ''] = line.split(' ')
  const sending = request(url, { method, headers, agent: false }).end(body)
  const [response] = (await once(sending, 'response')) as [IncomingMessage]
  let bytes = 0
  await once(
    response.on('data', (chunk: Buffer) => (bytes += chunk.length)),
    'end'
  )
  const { statusCode = 0, trailers } = response
  if (statusCode >= 300 || trailers['x-stream-error'] || bytes < minBytes)
    throw new Error(`${line}: status ${statusCode}, ${bytes} bytes ${trailers['x-stream-error'] ?? ''}`)
}

/** A request with one file. It is encoded in advance, so that the client costs little while the row is timed. */
export function upload(file: Uint8Array): CallOptions {
  const head = `--${BOUNDARY}\r\nContent-Disposition: form-data; name="file"; filename="file"\r\n\r\n`
  return {
    headers: { 'content-type': `multipart/form-data; boundary=${BOUNDARY}` },
    body: Buffer.concat([Buffer.from(head), file, Buffer.from(`\r\n--${BOUNDARY}--\r\n`)])
  }
}

export function pinningService({ env }: Peer): string {
  return `http://127.0.0.1:${env.CLUSTER_PINSVCAPI_HTTPLISTENMULTIADDRESS?.split('/').at(-1)}`
}

/** @param statuses - the exit statuses that count as success @returns the trimmed output */
export async function succeed(running: Promise<Outcome>, statuses: readonly number[] = [0]): Promise<string> {
  const { code, stdout, stderr } = await running
  if (!statuses.includes(Number(code))) throw new Error(`exit status ${code}: ${stderr || stdout.slice(-500)}`)
  return stdout.trim()
}

/** @throws Error unless the output has at least that many lines */
export async function expectLines(output: Promise<string>, count: number): Promise<void> {
  const text = await output
  let lines = 1
  for (let at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n', at + 1)) lines++
  if (lines < count) throw new Error(`${lines} lines instead of ${count}`)
}

/** Repeats a check until it neither throws nor returns false. It slows down, which keeps the error and the load near 2%. */
export async function poll(check: () => unknown): Promise<void> {
  const start = performance.now()
  let failure: unknown
  while (performance.now() - start < TIMEOUT) {
    try {
      if ((await check()) !== false) return
    } catch (err) {
      failure = err
    }
    await sleep(5 + (performance.now() - start) / 50)
  }
  throw new Error(`timed out: ${check.toString()}`, { cause: failure })
}
