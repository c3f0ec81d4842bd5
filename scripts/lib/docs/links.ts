import { dirname, join } from 'node:path'
import type { DocFiles } from './files.ts'
import { lineAt, linksOf, slugify } from './markdown.ts'

/** Files whose links are checked. Fixtures are records of other programs. */
const FILES = '**/*.{md,ts,tsx,mjs,sh,yaml,yml}'
const EXCLUDED = ['**/node_modules', '**/dist', '**/fixtures', '**/.git', '.quickstart']

/** Path of a page from the top directory, `docs/reference/errors.md`, with or without a heading: the form of comments. */
const DOCS_PATH = /(?<![\w./-])(docs\/[\w./-]+\.md)(#[\w-]*)?/g

/**
 * Links in pages and comments that lead to no file, or to no heading of a page, each as `file:line: link`.
 * Addresses of web sites are not looked at.
 */
export function brokenLinks(files: DocFiles): string[] {
  const pages = new Map<string, ReadonlySet<string>>()

  function leadsSomewhere(path: string, anchor: string): boolean {
    if (!files.has(path)) return false
    if (!anchor || !path.endsWith('.md')) return true
    let anchors = pages.get(path)
    if (anchors === undefined) {
      anchors = anchorsOf(files.text(path))
      pages.set(path, anchors)
    }
    return anchors.has(anchor)
  }

  return files.list(FILES, EXCLUDED).flatMap((file) => {
    const text = files.text(file)
    const mentions = [...text.matchAll(DOCS_PATH)].map(({ 1: path = '', 2: hash = '', index: start }) => {
      return { path, hash, start, target: path }
    })
    const links = (file.endsWith('.md') ? linksOf(text) : []).map(({ path, hash, start }) => {
      return { path, hash, start, target: path === '' ? file : join(dirname(file), path) }
    })
    return [...mentions, ...links]
      .filter(({ target, hash }) => !leadsSomewhere(target, hash.slice(1)))
      .map(({ path, hash, start }) => `${file}:${lineAt(text, start)}: ${path}${hash}`)
  })
}

/** Anchors of the headings of a page, as GitHub makes them. */
function anchorsOf(page: string): ReadonlySet<string> {
  const anchors = new Set<string>()
  for (const [, heading = ''] of page.replaceAll(/^\s*```.*?^\s*```/gms, '').matchAll(/^#{1,6} (.+)$/gm)) {
    const slug = slugify(heading)
    let anchor = slug
    for (let copy = 1; anchors.has(anchor); copy++) anchor = `${slug}-${copy}`
    anchors.add(anchor)
  }
  return anchors
}
