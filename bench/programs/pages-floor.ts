// pages-floor.ts IPFS_PORT DATASTORE: lists the pinset of a stopped peer, without changes and codecs. GET /allocations sends
// the pages with a checksum of each. GET /pins?local=true also looks up each CID in the list of the IPFS node, and sends a
// constant text for it.
import { once } from 'node:events'
import { createServer, request } from 'node:http'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { text } from 'node:stream/consumers'
import { crc32 } from 'node:zlib'
import { ClassicLevel } from 'classic-level'
import { listen, PAGES } from '../lib/floor-parts.ts'

/** As long as the status of a pin without its CID. */
const STATUS = `${'x'.repeat(370)}\n`

const [ipfsPort = '', location = ''] = process.argv.slice(2)
const store = new ClassicLevel<string, Buffer<ArrayBuffer>>(location, { valueEncoding: 'buffer' })

/** Sends the lines that are made of each page, and frees the page. The next pages are read meanwhile. */
async function sendPages(response: ServerResponse, linesOf: (lines: Buffer) => Buffer): Promise<void> {
  await using values = store.values(PAGES)
  for (let chunk = await values.nextv(100); chunk.length > 0;) {
    const next = values.nextv(100)
    for (const page of chunk) {
      crc32(page)
      response.write(linesOf(page.subarray(page.indexOf('\n') + 1)), () => page.buffer.transfer(0))
    }
    if (response.writableNeedDrain) await once(response, 'drain')
    chunk = await next
  }
  response.end()
}

async function sendStatuses(response: ServerResponse): Promise<void> {
  const sent = request({ port: ipfsPort, host: '127.0.0.1', method: 'POST', path: '/api/v0/pin/ls?stream=true' }).end()
  const [listed] = (await once(sent, 'response')) as [IncomingMessage]
  const held = new Set(valuesOf('"Cid":"', await text(listed)))
  await sendPages(response, (pins) => {
    const lines = valuesOf('"cid":"', pins.toString('latin1')).map((cid) => `${cid}${held.has(cid) ? 1 : 0}${STATUS}`)
    return Buffer.from(lines.join(''), 'latin1')
  })
}

/** The texts between a prefix and the next quote. */
function valuesOf(prefix: string, lines: string): string[] {
  const values: string[] = []
  for (let at = lines.indexOf(prefix); at >= 0; at = lines.indexOf(prefix, at)) {
    const start = at + prefix.length
    at = lines.indexOf('"', start)
    values.push(lines.slice(start, at))
  }
  return values
}

await store.open()
listen(
  createServer(({ url }, response) => {
    void (url === '/allocations' ? sendPages(response, (lines) => lines) : sendStatuses(response))
  })
)
