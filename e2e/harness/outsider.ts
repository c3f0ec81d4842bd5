import { createHash } from 'node:crypto'
import { temporaryDirectory } from './directory.ts'
import type { Kubo } from './ipfs.ts'
import { startKubo } from './ipfs.ts'
import type { Namespace } from './namespace.ts'

/**
 * A Kubo outside the cluster, for a single read. One that has read the same blocks before may remember that it has asked a
 * peer for them, and wait for the response instead of asking again.
 */
export class Outsider implements AsyncDisposable {
  readonly #kubo: Kubo
  readonly #parts: AsyncDisposableStack

  private constructor(kubo: Kubo, parts: AsyncDisposableStack) {
    this.#kubo = kubo
    this.#parts = parts
  }

  /** Starts it, and connects it to other IPFS nodes. @param rpcs - URLs of their RPC APIs */
  static async start(bin: string, namespace: Namespace, rpcs: readonly string[]): Promise<Outsider> {
    await using parts = new AsyncDisposableStack()
    const { path } = parts.use(temporaryDirectory())
    const kubo = await startKubo(bin, path, namespace)
    parts.defer(() => kubo.kill())
    for (const rpc of rpcs) {
      const { Addresses } = (await (await post(rpc, 'id')).json()) as { Addresses: string[] }
      await (await post(kubo.rpc, `swarm/connect?arg=${Addresses[0]}`)).text()
    }
    return new Outsider(kubo, parts.move())
  }

  /** Reads a file from the other nodes. @returns its SHA-256 */
  async digestOf(root: string): Promise<string> {
    return digestOf(await post(this.#kubo.rpc, `cat?arg=${root}`))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#parts.disposeAsync()
  }
}

/** SHA-256 of the body of a response. @throws Error if its status is not 200, or it is incomplete */
export async function digestOf(answer: Response): Promise<string> {
  if (answer.status !== 200 || answer.body === null) throw new Error(`${answer.status}: ${await answer.text()}`)
  const hash = createHash('sha256')
  for await (const chunk of answer.body) hash.update(chunk)
  return hash.digest('hex')
}

async function post(rpc: string, command: string): Promise<Response> {
  const answer = await fetch(`${rpc}/${command}`, { method: 'POST' })
  if (!answer.ok) throw new Error(`${command}: ${await answer.text()}`)
  return answer
}
