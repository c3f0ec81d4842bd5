/** The XML and the HTML of directories. Both are streams, because a directory can have any number of entries. */
import { encodeName, escapeBytes, escapeControls, escapeHtml } from '@ipfs-cluster/api'
import { sizeOf } from '../output/text/humanize.ts'
import type { Collection, Properties, Resource } from '@ipfs-cluster/snapshots/tree'
import mime from 'mime'

const XML_DECLARATION = '<?xml version="1.0" encoding="utf-8"?>\n'

/** The refusal of `Depth: infinity` (RFC 4918, section 9.1). */
export const FINITE_DEPTH = `${XML_DECLARATION}<D:error xmlns:D="DAV:"><D:propfind-finite-depth/></D:error>\n`

/** The response to `PROPFIND`, with all properties. WebDAV has no symbolic links, so they are omitted. */
export async function* multistatus(
  steps: readonly string[],
  resource: Resource,
  depth: 0 | 1
): AsyncGenerator<string, void, void> {
  yield `${XML_DECLARATION}<D:multistatus xmlns:D="DAV:">\n${responseOf(steps, resource)}`
  if (depth === 1 && resource.type === 'directory')
    for await (const member of resource.members())
      if (member.type !== 'symlink') yield responseOf([...steps, member.name], member)
  yield '</D:multistatus>\n'
}

/** The page of a directory for browsers. */
export async function* indexPage(steps: readonly string[], directory: Collection): AsyncGenerator<string, void, void> {
  const title = htmlOf(`/${steps.join('/')}`)
  const row = (...cells: string[]): string => `<tr>${cells.map((cell) => `<td>${cell}`).join('')}\n`
  yield `<!doctype html>
<html lang="en">
<meta name="viewport" content="width=device-width">
<title>${title}</title>
<style>html { color-scheme: light dark; font-family: system-ui } td, th { padding: 0.2em 2em 0.2em 0; text-align: left }</style>
<h1>${title}</h1>
<table>
<tr><th>Name<th>Size<th>Modified
${steps.length === 0 ? '' : row(`<a href="${hrefOf(steps.slice(0, -1), 'directory')}">../</a>`)}`
  for await (const { name, type, size, modified, target = '' } of directory.members()) {
    const link = `<a href="${hrefOf([...steps, name], type)}">${htmlOf(name)}${type === 'directory' ? '/' : ''}</a>`
    const label = type === 'symlink' ? htmlOf(`${name} -> ${target}`) : link
    yield row(label, size === undefined ? '' : sizeOf(size), httpDate(modified) ?? '')
  }
  yield '</table>\n'
}

export function contentType(name: string): string {
  const type = (name.includes('.') ? mime.getType(name) : null) ?? 'application/octet-stream'
  // An HTML page declares its own charset, so its type names none.
  return type.startsWith('text/') && type !== 'text/html' ? `${type}; charset=utf-8` : type
}

/**
 * Formats an HTTP date. Returns undefined for a year that the format cannot express, which would make a client reject
 * the whole listing.
 */
export function httpDate(date: Date | undefined): string | undefined {
  const year = date?.getUTCFullYear() ?? 0
  return year >= 1 && year <= 9999 ? date?.toUTCString() : undefined
}

/** Formats one `response` element. A name appears only in `href`, because XML cannot express all bytes. */
function responseOf(steps: readonly string[], { type, size, modified, tag }: Properties): string {
  const values = {
    resourcetype: type === 'directory' ? '<D:collection/>' : '',
    getcontentlength: size,
    getcontenttype: type === 'file' ? contentType(steps.at(-1) ?? '') : undefined,
    getlastmodified: httpDate(modified),
    getetag: tag && `"${tag}"`
  }
  const properties = Object.entries(values).map(([name, value]) =>
    value === undefined ? '' : `<D:${name}>${value}</D:${name}>`
  )
  const propstat = `<D:propstat><D:prop>${properties.join('')}</D:prop><D:status>HTTP/1.1 200 OK</D:status></D:propstat>`
  return `<D:response><D:href>${hrefOf(steps, type)}</D:href>${propstat}</D:response>\n`
}

/** Returns the percent-encoded path, which needs no further escaping in XML or between double quotes. */
function hrefOf(steps: readonly string[], type: Properties['type']): string {
  return steps.map((step) => `/${encodeName(step)}`).join('') + (type === 'directory' ? '/' : '')
}

function htmlOf(name: string): string {
  return escapeHtml(escapeControls(escapeBytes(name)))
}
