import { cidToText, escapeHtml } from '@ipfs-cluster/api'
import type { DirectoryEntry } from '@ipfs-cluster/dag/read'
import type { CID } from 'multiformats/cid'
import type { Route } from './context.ts'
import { encodePath } from './request.ts'

/** Part of the ETags of generated pages. Increase it when their HTML changes. */
export const PAGE_VERSION = 2

/** Headers of generated pages, which show text of any author. */
export const HTML_HEADERS = {
  'Content-Type': 'text/html; charset=utf-8',
  'Content-Security-Policy': "default-src 'none'; style-src 'unsafe-inline'"
}

const STYLE = `body{font:15px/1.5 system-ui,sans-serif;margin:2rem auto;max-width:60rem;padding:0 1rem;color:#222;background:#fff}
table{border-collapse:collapse;width:100%}td{padding:.25rem .5rem;border-top:1px solid #ddd}pre{white-space:pre-wrap}
td:last-child{text-align:right;white-space:nowrap}code{color:#666;font-size:.85em}h1{font-size:1.2rem}h1,pre{word-break:break-all}
@media(prefers-color-scheme:dark){body{color:#ddd;background:#1b1b1b}td{border-color:#333}a{color:#8ab4f8}code{color:#999}}`

const TAIL = '</body></html>\n'
/** Characters of a listing that are sent together. */
const BATCH_SIZE = 16 * 1024

/** Page for browsers that open the gateway without a path. */
export const WELCOME = `${head('IPFS gateway')}<h1>IPFS gateway</h1>
<p>This gateway serves content by its CID. To retrieve content, open <code>/ipfs/CID</code>, or
<code>/ipfs/CID/path/to/file</code> for a file in a directory.</p>${TAIL}`

/** Page of a DAG-JSON or DAG-CBOR block. @param preview - its value, absent if it is too large */
export function blockPage(cid: CID, codec: string, preview: string | undefined): string {
  const downloads = [codec, 'raw', 'car'].map((format) => link(`?format=${format}`, format)).join(', ')
  return `${head(cid.toString())}<h1>${cid.toString()}</h1><p>Download this ${codec} block as: ${downloads}</p>
${preview === undefined ? '' : `<pre>${escapeHtml(preview)}</pre>`}${TAIL}`
}

/** Streams the listing of a directory. The conformance suite prescribes the markup of its links. */
export async function* listingPage(route: Route, entries: AsyncIterable<DirectoryEntry>): AsyncGenerator<Uint8Array> {
  const { via, prefix, segments } = route
  const directory = encodePath(via === 'path' ? [...prefix, ...segments] : segments)
  let html = `${head(`/${[...prefix, ...segments].join('/')}/`)}<h1>Index of ${breadcrumbs(route)}</h1><table>\n`
  if (segments.length > 0) html += row(link(`${directory}/..`, '..'), '', '')
  for await (const entry of entries) {
    html += row(link(directory + encodePath([entry.name]), entry.name), cidLink(route, entry), humanSize(entry.size))
    if (html.length < BATCH_SIZE) continue
    yield Buffer.from(html)
    html = ''
  }
  yield Buffer.from(`${html}</table>${TAIL}`)
}

function breadcrumbs(route: Route): string {
  const { via, prefix, segments, authority } = route
  const gateway = pathGateway(route)
  const base = gateway === undefined ? `//${authority}` : gateway + encodePath(prefix)
  const root = link(gateway === undefined ? `${base}/` : base, via === 'site' ? authority : (prefix[1] ?? ''))
  const links = segments.map((name, index) => link(base + encodePath(segments.slice(0, index + 1)), name))
  return (via === 'site' ? '' : `/${route.root.namespace}/`) + [root, ...links].join('/')
}

function cidLink(route: Route, { cid, name }: DirectoryEntry): string {
  const text = cidToText(cid)
  const gateway = pathGateway(route)
  // The name is encoded twice, as the conformance suite requires.
  const filename = encodeURIComponent(encodeURIComponent(name))
  const target =
    gateway === undefined
      ? `href="https://cid.ipfs.tech/#${text}" target="_blank" rel="noreferrer noopener"`
      : `href="${escapeHtml(`${gateway}/ipfs/${text}?filename=${filename}`)}"`
  return `<a class="ipfs-hash" translate="no" ${target}><code>${text}</code></a>`
}

/** Start of the URLs of other content; undefined if the host serves only one site. */
function pathGateway({ via, authority }: Route): string | undefined {
  if (via === 'path') return ''
  return via === 'subdomain' ? `//${authority}` : undefined
}

function head(title: string): string {
  return `<!DOCTYPE html><html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width">
<title>${escapeHtml(title)}</title><style>${STYLE}</style></head><body>`
}

function row(...cells: string[]): string {
  return `<tr><td>${cells.join('</td><td>')}</td></tr>\n`
}

function link(href: string, text: string): string {
  return `<a href="${escapeHtml(href)}">${escapeHtml(text)}</a>`
}

function humanSize(bytes: number): string {
  const units = ['B', 'kB', 'MB', 'GB', 'TB', 'PB']
  const power = Math.min(units.length - 1, Math.floor(Math.log10(Math.max(1, bytes)) / 3))
  const value = bytes / 1000 ** power
  return `${power === 0 ? value : value.toFixed(1)} ${units[power] ?? ''}`
}
