/** Derives the pages and the navigation of the documentation site from the Markdown files of the repository. */
import { basename, dirname, join } from 'node:path'
import type { DocFiles } from './files.ts'
import { linksOf } from './markdown.ts'

/** The home page. Its `##` and `###` headings, and the first link of each list item, are the navigation. */
export const HOME = 'docs/README.md'

/** An entry of the navigation, in the format of VitePress's sidebar. */
export interface NavigationItem {
  readonly text: string
  /** Absolute path on the site. */
  readonly link?: string
  readonly items?: NavigationItem[]
  readonly collapsed?: boolean
}

/** Converts a path in the repository to a path on the site. Files outside `docs` go below `/repository`. */
function sitePath(file: string): string {
  const path = file.startsWith('docs/') ? file.slice('docs'.length) : `/repository/${file}`
  return path.replace(/README\.md$/, 'index.md')
}

/** Reads the navigation from the home page. An index page in `docs` contributes the pages of its directory. */
export function navigation(files: DocFiles): NavigationItem[] {
  function entry(text: string, file: string): NavigationItem {
    const link = sitePath(file)
    if (!file.startsWith('docs/') || basename(file) !== 'README.md') return { text, link }
    const items = files
      .list(`${dirname(file)}/*.md`)
      .filter((page) => page !== file)
      .map((page) => entry(/^# (.+)/m.exec(files.text(page))?.[1]?.replaceAll('`', '') ?? page, page))
    return { text, link, items, collapsed: true }
  }

  const sections: NavigationItem[] = []
  let items: NavigationItem[] = []
  for (const line of files.text(HOME).split('\n')) {
    const [, level, text = ''] = /^(###?) (.+)/.exec(line) ?? []
    const [link] = line.startsWith('- ') ? linksOf(line).filter(({ path }) => path !== '') : []
    if (level !== undefined) items = []
    if (level === '##') sections.push({ text, items, collapsed: false })
    else if (level === '###') sections.at(-1)?.items?.push({ text, items, collapsed: true })
    else if (link !== undefined) items.push(entry(link.text.replaceAll('`', ''), join(dirname(HOME), link.path)))
  }
  return sections
}

/** Returns the pages in `docs` that the navigation lacks. */
export function unlistedPages(files: DocFiles): string[] {
  const linksIn = ({ link = '', items = [] }: NavigationItem): string[] => [link, ...items.flatMap(linksIn)]
  const listed = new Set(navigation(files).flatMap(linksIn))
  return files.list('docs/**/*.md').filter((page) => page !== HOME && !listed.has(sitePath(page)))
}

/**
 * Returns the content of the site by path: the pages in `docs`, and all pages and images that they lead to.
 *
 * @param sourceUrl - URL under which the files of the repository can be viewed. Without it, a link to a source file is
 * replaced with its text.
 */
export function siteFiles(files: DocFiles, sourceUrl?: string): Map<string, string | Buffer> {
  const pending = new Set(files.list('docs/**/*.md'))

  function rewriteLinks(file: string, page: string): string {
    return linksOf(page).reduceRight((result, { text, path, hash, start, end }) => {
      if (path === '') return result
      const linked = join(dirname(file), path)
      const target = files.has(join(linked, 'README.md')) ? join(linked, 'README.md') : linked
      const isOnSite = /\.(md|png|svg|webp)$/.test(target)
      if (isOnSite) pending.add(target)
      const url = isOnSite ? sitePath(target) : sourceUrl && `${sourceUrl}/${target}`
      return result.slice(0, start) + (url ? `[${text}](${url}${hash})` : text) + result.slice(end)
    }, page)
  }

  const site = new Map<string, string | Buffer>()
  for (const file of pending) {
    site.set(sitePath(file), file.endsWith('.md') ? rewriteLinks(file, files.text(file)) : files.bytes(file))
  }
  return site
}
