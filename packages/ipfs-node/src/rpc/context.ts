import { cidToText } from '@ipfs-cluster/api'
import type { DagBlocks, ReadOptions } from '@ipfs-cluster/dag/read'
import { bases } from 'multiformats/basics'
import type { CID } from 'multiformats/cid'
import { KuboError } from '../errors.ts'
import type { NodeComponents } from '../components.ts'
import type { ReceivedFile } from './multipart.ts'
import type { Options, OptionSpecs } from './options.ts'
import type { Reply } from './reply.ts'

/** A request to the RPC API. */
export interface RequestContext {
  args: string[]
  /** The arguments before `/ipns/` paths were resolved, for responses that repeat them. */
  givenArgs: readonly string[]
  options: Options
  /** Files in the body, as they arrive. */
  files: () => AsyncIterable<ReceivedFile>
  reply: Reply
  /** Aborts when the client disconnects, or after its `timeout`. */
  signal: AbortSignal
  /** Options for reading blocks, from the request. */
  read: ReadOptions
  /** Encodes a CID as requested. */
  encode: (cid: CID) => string
}

/** Context of commands that read content. */
export interface ReadContext extends RequestContext {
  /** Returns the source of the blocks of a path. */
  blocksOf: (path: string) => DagBlocks
}

/** Context of all other commands. */
export interface RpcContext extends ReadContext {
  node: NodeComponents
}

/** A command of the RPC API, which needs a context of type `C`. */
export interface Command<C = RpcContext> {
  options?: OptionSpecs
  args?: { name: string; min: number; max?: number }
  /** Name of the file argument, which is sent in the body. */
  file?: string
  /** True if the response is content, to which the option `encoding` does not apply. */
  isBinary?: boolean
  run(context: C): Promise<void>
}

/** Options of all commands. */
export const GLOBAL_OPTIONS: OptionSpecs = {
  encoding: 'string',
  enc: '=encoding',
  offline: 'bool',
  // `local` and `L` are deprecated names of `offline`.
  local: 'bool',
  L: '=local',
  timeout: 'string',
  'cid-base': 'string',
  'upgrade-cidv0-in-output': 'bool'
}

/** True if a request must not use the network. */
export function isOffline(options: Options): boolean {
  return options.bool('offline') === true || options.bool('local') === true
}

/** Creates the encoder for the options `cid-base` and `upgrade-cidv0-in-output`. */
export function cidEncoder(options: Pick<Options, 'string' | 'bool'>): (cid: CID) => string {
  const name = options.string('cid-base')
  if (name === undefined || name === '') {
    return options.bool('upgrade-cidv0-in-output') === true ? (cid) => cidToText(cid.toV1()) : cidToText
  }
  const base = Object.values(bases).find((each) => each.name === name || each.prefix === name)
  if (base === undefined) throw new KuboError(`Unsupported multibase encoding: ${name}`)
  const upgrade = options.bool('upgrade-cidv0-in-output') ?? base.name !== 'base58btc'
  return (cid) => (cid.version === 0 && !upgrade ? cid.toString() : cid.toV1().toString(base))
}

const UNITS: Record<string, number> = { ns: 1e-6, us: 1e-3, µs: 1e-3, ms: 1, s: 1000, m: 60_000, h: 3_600_000 }

/** Parses a Go duration such as `1m30s`. A number without a unit is in milliseconds. @returns milliseconds */
export function parseTimeout(text: string): number {
  if (/^\d+$/.test(text)) return Number(text)
  const parts = [...text.matchAll(/(\d+(?:\.\d*)?|\.\d+)(ns|us|µs|ms|s|m|h)/g)]
  if (parts.length === 0 || parts.map(([whole]) => whole).join('') !== text) {
    throw new KuboError(`time: invalid duration ${JSON.stringify(text)}`, { rpcCode: 1 })
  }
  return parts.reduce((sum, [, value, unit]) => sum + Number(value) * (UNITS[unit ?? ''] ?? 0), 0)
}
