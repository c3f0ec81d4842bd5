import { decode } from '@ipfs-cluster/dag/read'
import { timeSliced } from '@ipfs-cluster/runtime'
import { encodeDagJson } from '../dag/encode-json.ts'
import type { Content, Entry } from './content.ts'
import { GatewayError } from './errors.ts'
import type { GatewayFormat } from './interface.ts'
import { blockPage, HTML_HEADERS, PAGE_VERSION } from './pages.ts'
import type { Reply } from './reply.ts'
import { bytesReply, formatHeaders } from './representation.ts'
import type { GatewayRequest } from './request.ts'

/** Maximum size of a block whose value a page shows, in bytes. */
const MAX_PREVIEW_SIZE = 64 * 1024

/** Formats in which a block is valid as it is, by multicodec. The first one is the default. */
const FORMATS_BY_CODEC = new Map<number, GatewayFormat[]>([
  [0x51, ['cbor']],
  [0x71, ['dag-cbor', 'cbor']],
  [0x0129, ['dag-json', 'json']],
  [0x0200, ['json']]
])

/** Reply with a block as it is stored. */
export function blockReply(request: GatewayRequest, { cid, bytes }: Entry, format: GatewayFormat): Reply {
  const name = cid.toString()
  return bytesReply(request, `"${name}.${format}"`, bytes, formatHeaders(request, format, name))
}

/** Reply with a JSON or CBOR block. @throws GatewayError if that would take a conversion to another codec */
export async function codecReply(request: GatewayRequest, content: Content, entry: Entry): Promise<Reply> {
  const formats = FORMATS_BY_CODEC.get(entry.cid.code) ?? []
  const format = request.format ?? formats[0]
  if (format === undefined || !formats.includes(format)) {
    const problem = `cannot send a block with the codec 0x${entry.cid.code.toString(16)} as ${format ?? 'a file'}`
    throw new GatewayError(format === undefined ? 501 : 406, `${problem}: request ?format=raw, and decode it`)
  }
  const isPage = request.wantsHtml && format.startsWith('dag-') && request.query.get('download') !== 'true'
  return isPage ? pageReply(content, entry, format) : blockReply(request, entry, format)
}

async function pageReply(content: Content, { cid, bytes }: Entry, codec: string): Promise<Reply> {
  const json =
    bytes.length > MAX_PREVIEW_SIZE ? undefined : await encodeDagJson(await timeSliced(() => decode(cid, bytes)))
  const headers = {
    ...HTML_HEADERS,
    ETag: `"DagIndex-${PAGE_VERSION}_CID-${cid.toString()}"`,
    'Cache-Control': content.cacheControl.page
  }
  return { status: 200, headers, body: blockPage(cid, codec, json && Buffer.from(json).toString()) }
}
