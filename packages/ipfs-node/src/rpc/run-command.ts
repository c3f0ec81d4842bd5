import type { IncomingMessage, ServerResponse } from 'node:http'
import { unescape } from 'node:querystring'
import { ClusterError } from '@ipfs-cluster/api'
import { bodyBatches } from '@ipfs-cluster/runtime'
import type { Account } from '@ipfs-cluster/runtime'
import { KuboError, messageOf } from '../errors.ts'
import { drainBody } from '../http/drain-body.ts'
import { refuse } from '../http/write.ts'
import { BufferPool } from './buffer-pool.ts'
import type { Command, RequestContext } from './context.ts'
import { cidEncoder, GLOBAL_OPTIONS, isOffline, parseTimeout } from './context.ts'
import { boundaryOf, readParts } from './multipart.ts'
import type { Batches } from './multipart.ts'
import { Options } from './options.ts'
import { Reply } from './reply.ts'
import { findRefusal, unsupported } from './unsupported.ts'

/** Prefix of the paths of all commands. */
export const PREFIX = '/api/v0/'

/** A shared abort reason, because every response ends with it, and a stack trace costs as much as a small command. */
const CANCELED = new KuboError('context canceled')

/** Maximum size of the arguments in a request body, in bytes: about 100,000 CIDs. */
const MAX_BODY_ARGS = 8 << 20

/** Commands by their paths below {@link PREFIX}. */
export type Commands<C> = Readonly<Record<string, Command<C>>>

/** A request and its response. */
export interface RpcExchange {
  request: IncomingMessage
  response: ServerResponse
  /** Aborts the command. */
  signal?: AbortSignal
  /** The account that is charged for the bytes that the command keeps in memory. */
  memory?: Account | undefined
  /** Accepts arguments in the body, where Kubo's CLI sends its standard input after the first line. @default false */
  allowsBodyArgs?: boolean
}

/**
 * Runs the command of a request, and sends the response.
 *
 * @param extend - creates the context of the commands
 * @returns size of the response body, in bytes
 */
export async function runCommand<C extends RequestContext>(
  commands: Commands<C>,
  extend: (context: RequestContext) => C,
  exchange: RpcExchange
): Promise<number> {
  const { request, response } = exchange
  const body = bodyBatches(request)
  let discarded: Promise<void> | undefined
  const discard = async (): Promise<void> => (discarded ??= discardBody(request, body))
  const reply = new Reply(response, discard)
  await respond(commands, extend, exchange, body, reply)
  await discard()
  return reply.bytes
}

/**
 * Finds the command of a URL. The path may contain the first argument: `cat/CID` is the same as `cat?arg=CID`. For the
 * other commands of Kubo, the result is a command that fails with the reason.
 */
export function findCommand<C>(commands: Commands<C>, url: URL): Command<C> | undefined {
  const path = url.pathname.slice(PREFIX.length).replace(/\/$/, '')
  if (Object.hasOwn(commands, path)) return commands[path]
  const refusal = findRefusal(path, Object.keys(commands))
  if (refusal !== undefined) return { isBinary: true, run: () => Promise.reject(refusal) }
  const slash = path.lastIndexOf('/')
  const parent = path.slice(0, Math.max(0, slash))
  if (!Object.hasOwn(commands, parent)) return undefined
  const args = url.searchParams.getAll('arg')
  url.searchParams.delete('arg')
  for (const arg of [unescape(path.slice(slash + 1)), ...args]) url.searchParams.append('arg', arg)
  return commands[parent]
}

async function respond<C extends RequestContext>(
  commands: Commands<C>,
  extend: (context: RequestContext) => C,
  { request, response, signal, memory, allowsBodyArgs = false }: RpcExchange,
  body: Batches,
  reply: Reply
): Promise<void> {
  const url = new URL(request.url ?? '/', 'http://localhost')
  const command = findCommand(commands, url)
  if (command === undefined) {
    refuse(response, 404, '404 page not found')
    return
  }
  const disconnected = new AbortController()
  response.once('close', () => disconnected.abort(CANCELED))
  const end = signal === undefined ? disconnected.signal : AbortSignal.any([disconnected.signal, signal])
  let context: RequestContext
  try {
    const bodyArgs = await readBodyArgs(command, request, body, allowsBodyArgs ? MAX_BODY_ARGS : 0)
    for (const arg of bodyArgs) url.searchParams.append('arg', arg)
    context = makeContext(command, { request, body, memory }, url.searchParams, reply, end)
  } catch (err) {
    refuse(response, 400, messageOf(err))
    return
  }
  try {
    checkOptions(command, context.options)
    await command.run(extend(context))
    await reply.end()
  } catch (err) {
    await reply.fail(isTimeout(context.signal) ? new KuboError('context deadline exceeded') : err)
  }
}

/** Reads the lines of the first file, if the command takes arguments. @throws KuboError if they exceed `limit` bytes */
async function readBodyArgs(
  { args, file }: Omit<Command, 'run'>,
  request: IncomingMessage,
  body: Batches,
  limit: number
): Promise<string[]> {
  const boundary = args === undefined || file !== undefined ? undefined : boundaryOf(request.headers['content-type'])
  const first = boundary === undefined ? undefined : await readParts(body, boundary).next()
  if (first === undefined || first.done === true) return []
  const tooLarge = (): Error =>
    new ClusterError(
      'ERR_TOO_LARGE',
      `too many lines on standard input${limit > 0 ? ` (more than ${limit} bytes)` : ''}: pass the paths as arguments`
    )
  const { bytes } = await new BufferPool(limit, tooLarge).read(first.value.body)
  return (
    Buffer.from(bytes)
      .toString()
      .match(/[^\r\n]+/g) ?? []
  )
}

/** @throws KuboError for an option that would change the result in Kubo, but not here */
function checkOptions({ isBinary }: Omit<Command, 'run'>, options: Options): void {
  if (options.refusal !== undefined) throw options.refusal
  const encoding = options.string('encoding') || 'json'
  if (encoding !== 'json' && isBinary !== true) {
    throw unsupported(`encoding=${encoding}`, 'it responds in JSON only. Omit the option')
  }
}

function makeContext(
  command: Omit<Command, 'run'>,
  { request, body, memory }: Pick<RpcExchange, 'request' | 'memory'> & { body: Batches },
  query: URLSearchParams,
  reply: Reply,
  end: AbortSignal
): RequestContext {
  const options = new Options(query, { ...GLOBAL_OPTIONS, ...command.options })
  const args = query.getAll('arg')
  const { name, min, max } = command.args ?? { name: '', min: 0, max: 0 }
  if (args.length < min) throw new KuboError(`argument "${name}" is required`)
  const boundary = boundaryOf(request.headers['content-type'])
  if (command.file !== undefined && boundary === undefined) {
    throw new KuboError(`file argument '${command.file}' is required`)
  }
  const timeout = options.string('timeout') ?? ''
  const signal = timeout === '' ? end : AbortSignal.any([end, AbortSignal.timeout(parseTimeout(timeout))])
  return {
    args: args.slice(0, max),
    givenArgs: args,
    options,
    files: () => (boundary === undefined ? noFiles() : readParts(body, boundary)),
    reply,
    signal,
    read: { signal, memory, offline: isOffline(options) },
    encode: cidEncoder(options)
  }
}

async function discardBody(request: IncomingMessage, body: AsyncGenerator<unknown, void>): Promise<void> {
  // The command may have left the iterator at any point, so it can end later, and pauses the request when it does.
  const resume = (): void => void request.resume()
  body.return().then(resume, resume)
  await drainBody(request)
}

async function* noFiles(): AsyncGenerator<never> {}

function isTimeout({ aborted, reason }: AbortSignal): boolean {
  return aborted && reason instanceof DOMException && reason.name === 'TimeoutError'
}
