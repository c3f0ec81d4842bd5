import { hash } from 'node:crypto'
import { encodeCarHeader, encodeSectionHeader, IDENTITY } from '@ipfs-cluster/dag'
import { selectBlocks } from '@ipfs-cluster/dag/read'
import type { EntityRange, Selection } from '@ipfs-cluster/dag/read'
import type { CID } from 'multiformats/cid'
import type { Content, Entry } from './content.ts'
import { GatewayError } from './errors.ts'
import { FORMATS } from './formats.ts'
import type { Reply } from './reply.ts'
import { formatHeaders } from './representation.ts'
import type { GatewayRequest } from './request.ts'

/** Builds a reply with the blocks that prove a path, followed by the selected blocks at the end of the path. */
export function carReply(request: GatewayRequest, content: Content, entry: Entry): Reply {
  const selection = parseSelection(request)
  const name = entry.cid.toString()
  const variant = hash('sha256', JSON.stringify([selection, entry.proof])).slice(0, 16)
  const headers = {
    ...formatHeaders(request, 'car', name),
    'Content-Type': `${FORMATS.car.type}; version=1; order=dfs; dups=${selection.duplicates ? 'y' : 'n'}`,
    ETag: `"${name}.car.${variant}"`,
    'Accept-Ranges': 'none'
  }
  return { status: 200, headers, body: encode(content, entry, selection) }
}

async function* encode({ blocks, read }: Content, entry: Entry, selection: Selection): AsyncGenerator<Uint8Array> {
  yield encodeCarHeader([entry.cid])
  for (const cid of entry.proof) {
    // A path that ends inside a block has that block in its proof. It is skipped here, because it is sent below.
    if (!cid.equals(entry.cid)) yield* section(cid, await blocks.get(cid, read))
  }
  for await (const { cid, bytes } of selectBlocks(blocks, entry.cid, selection, read)) yield* section(cid, bytes)
}

function section(cid: CID, bytes: Uint8Array): Uint8Array[] {
  return cid.multihash.code === IDENTITY ? [] : [encodeSectionHeader(cid.bytes, bytes.length), bytes]
}

function parseSelection({ query, parameters }: GatewayRequest): Selection {
  const parameter = (name: string): string | undefined => query.get(`car-${name}`) ?? parameters.get(name)
  choose('CAR version', parameter('version') ?? '1', ['1'])
  choose('CAR order', parameter('order') ?? 'dfs', ['dfs', 'unk'])
  const duplicates = choose('value of dups', parameter('dups') ?? 'n', ['y', 'n']) === 'y'
  const bytes = query.get('entity-bytes')
  const range = bytes === null ? undefined : parseEntityBytes(bytes)
  const scope = query.get('dag-scope') ?? (range === undefined ? 'all' : 'entity')
  return { scope: choose('dag-scope', scope, ['block', 'entity', 'all']), range, duplicates }
}

function parseEntityBytes(text: string): EntityRange {
  const [, first, last] = /^(-?\d{1,20}):(-?\d{1,20}|\*)$/.exec(text) ?? []
  const from = Number(first)
  const to = last === '*' ? Infinity : Number(last)
  if (from <= to || (from >= 0 && to < 0)) return { from, to }
  throw new GatewayError(400, `invalid entity-bytes ${JSON.stringify(text)}: use FROM:TO, such as 0:1023 or -100:*`)
}

function choose<const T extends string>(name: string, value: string, choices: readonly T[]): T {
  const choice = choices.find((each) => each === value)
  if (choice !== undefined) return choice
  throw new GatewayError(400, `unsupported ${name} ${JSON.stringify(value)}: use ${choices.join(' or ')}`)
}
