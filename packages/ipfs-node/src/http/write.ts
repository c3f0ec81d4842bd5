import type { ServerResponse } from 'node:http'

/** Writes to a response, and waits if the client reads slowly. @throws Error if the client has disconnected */
export async function write(response: ServerResponse, chunk: string | Uint8Array): Promise<void> {
  if (response.destroyed) throw new Error('the client has disconnected')
  if (!response.write(chunk)) await drained(response)
}

/** Responds with an error in plain text. */
export function refuse(
  response: ServerResponse,
  status: number,
  text: string,
  headers: Record<string, string> = {}
): void {
  response.writeHead(status, {
    'Content-Type': 'text/plain; charset=utf-8',
    'X-Content-Type-Options': 'nosniff',
    ...headers
  })
  response.end(`${text}\n`)
}

/** Resolves once a response can be written to, or the client has disconnected. */
export async function drained(response: ServerResponse): Promise<void> {
  await new Promise<void>((resolve) => {
    const done = (): void => {
      response.off('drain', done).off('close', done)
      resolve()
    }
    response.on('drain', done).on('close', done)
  })
}
