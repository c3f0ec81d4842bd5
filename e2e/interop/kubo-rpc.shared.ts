import { request } from 'node:http'
import type { IncomingMessage } from 'node:http'
import { text as readText } from 'node:stream/consumers'

/** A response of Kubo's RPC API, or of an API that imitates it. */
export interface RpcResponse {
  status: number
  text: string
}

/**
 * Sends a command in one write. `fetch` sends a form in many writes. A server can reject it and close the connection
 * between two of them, and the relay into a namespace then loses the response.
 *
 * @param base - URL that ends in `/api/v0`
 */
export async function rpc(base: string, target: string, body?: FormData, headers = {}): Promise<RpcResponse> {
  const url = `${base}/${target}`
  const form = new Response(body)
  const bytes = Buffer.from(await form.arrayBuffer())
  try {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request(url, { method: 'POST', headers: { ...Object.fromEntries(form.headers), ...headers } }, resolve)
        .on('error', reject)
        .end(bytes)
    })
    return { status: response.statusCode ?? 0, text: await readText(response) }
  } catch (cause) {
    throw new Error(`POST ${url} failed`, { cause })
  }
}

/** An upload of files by their paths. `null` is a directory. */
export function files(contents: Record<string, string | Blob | null>, field = 'file'): FormData {
  const form = new FormData()
  for (const [path, content] of Object.entries(contents)) {
    const type = content === null ? 'application/x-directory' : 'application/octet-stream'
    form.append(field, new Blob([content ?? ''], { type }), encodeURIComponent(path))
  }
  return form
}

export function objectsOf<T = Record<string, unknown>>({ text }: RpcResponse): T[] {
  return text.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line) as T]))
}

/** Adds files without a pin, and returns the root CID. */
export async function store(base: string, body: FormData, query = ''): Promise<string> {
  const response = await rpc(base, `add?pin=false&${query}`, body)
  const root = objectsOf<{ Hash?: string }>(response).at(-1)?.Hash
  if (root === undefined) throw new Error(`cannot add: ${response.text}`)
  return root
}

/** Output of `ipfs commands --flags --enc=json`. */
export interface Command {
  Name: string
  Options: { Names: string[] }[]
  Subcommands: Command[]
}

/** Names of the options of each command below a parent. */
export function flatten({ Subcommands }: Command, prefix = ''): [path: string, options: string[][]][] {
  return Subcommands.flatMap((command): ReturnType<typeof flatten> => [
    [prefix + command.Name, command.Options.map(({ Names }) => Names)],
    ...flatten(command, `${prefix}${command.Name}/`)
  ])
}
