/**
 * @packageDocumentation
 *
 * Commands of the RPC API that read content ({@link READ_COMMANDS}) over any source of blocks. Proxies use
 * them to restrict access, and for content that their IPFS node does not store.
 *
 * @example
 * const paths = contentPaths(request.url)
 * if (paths?.some(isMine)) await answerContent((path) => blocksBelow(path), { request, response })
 */
import type { BlockReader, DagBlocks } from '@ipfs-cluster/dag/read'
import { blockGet, blockStat } from './commands/block.ts'
import { dagExport, dagGet, dagResolve, dagStat } from './commands/dag.ts'
import { cat, filesStat, get, ls } from './commands/files.ts'
import { refs } from './commands/refs.ts'
import { resolveContent } from './commands/resolve.ts'
import { GLOBAL_OPTIONS, isOffline } from './context.ts'
import type { ReadContext } from './context.ts'
import { Options } from './options.ts'
import type { Commands, RpcExchange } from './run-command.ts'
import { findCommand, runCommand } from './run-command.ts'

export { cidEncoder, parseTimeout } from './context.ts'
export type { RpcExchange } from './run-command.ts'

const DOWNLOADS: Commands<ReadContext> = { cat, get, 'dag/export': dagExport }

const COMMANDS: Commands<ReadContext> = {
  ...DOWNLOADS,
  'block/get': blockGet,
  'block/stat': blockStat,
  'dag/get': dagGet,
  'dag/resolve': dagResolve,
  'dag/stat': dagStat,
  'files/stat': filesStat,
  ls,
  refs,
  resolve: resolveContent
}

/** Paths below `/api/v0/` of all commands that only read below the paths in their arguments. */
export const READ_COMMANDS: readonly string[] = Object.keys(COMMANDS)

/**
 * Content paths of a request for `cat`, `get` or `dag/export`.
 *
 * @param target - request target, such as `/api/v0/cat?arg=CID`
 * @returns undefined for other commands, and for requests that are limited to the local blockstore
 */
export function contentPaths(target: string): readonly string[] | undefined {
  const url = new URL(target, 'http://localhost')
  const command = findCommand(DOWNLOADS, url)
  if (command === undefined) return undefined
  try {
    const options = new Options(url.searchParams, { ...GLOBAL_OPTIONS, ...command.options })
    const isLocal = isOffline(options) || options.bool('local-only') === true
    return isLocal ? undefined : url.searchParams.getAll('arg')
  } catch {
    // The node responds with the error.
    return undefined
  }
}

/**
 * Responds to a request for one of {@link READ_COMMANDS}.
 *
 * @param blocksOf - returns the source of the blocks of a path
 * @returns size of the response body, in bytes
 */
export async function answerContent(blocksOf: (path: string) => BlockReader, exchange: RpcExchange): Promise<number> {
  return runCommand<ReadContext>(
    COMMANDS,
    (context) => ({ ...context, blocksOf: (path) => dagBlocks(blocksOf(path)) }),
    exchange
  )
}

/** Adapts a source that can only read whole blocks to `DagBlocks`. */
function dagBlocks(blocks: BlockReader): DagBlocks {
  return {
    get: (cid, options) => blocks.get(cid, options),
    ensure: async (cid, options) => (await blocks.get(cid, options)).length,
    checkPath: (cid, path) => blocks.checkPath?.(cid, path),
    leafSize: async () => undefined
  }
}
