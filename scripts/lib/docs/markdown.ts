/** Matches `[text](target)`, including images and links whose text spans lines. */
const INLINE_LINK = /\[([^[\]]*)\]\(([^()\s]+)\)/dg

/** An inline link to a file of the repository. */
export interface Link {
  readonly text: string
  /** Path of the target, relative to the page. Empty for a link within the page. */
  readonly path: string
  /** Heading in the target, including the `#`. Empty if the link has none. */
  readonly hash: string
  /** Offsets of the complete link in the page. */
  readonly start: number
  readonly end: number
}

/** Replaces the code blocks and code spans of a page with spaces, which keeps all offsets and line numbers. */
export function withoutCode(page: string): string {
  return page.replaceAll(/^\s*```.*?^\s*```|`[^`\n]+`/gms, (code) => code.replaceAll(/[^\n]/g, ' '))
}

/** Returns the inline links of a page, in order. Omits URLs and links in code. */
export function linksOf(page: string): Link[] {
  return [...withoutCode(page).matchAll(INLINE_LINK)].flatMap(({ 0: link, 2: target = '', index, indices }) => {
    if (/^[a-z]+:/i.test(target)) return []
    const [path = ''] = target.split('#')
    const text = page.slice(...(indices?.[1] ?? []))
    return [{ text, path: decodeURI(path), hash: target.slice(path.length), start: index, end: index + link.length }]
  })
}

/** Returns the anchor that GitHub gives to a heading. */
export function slugify(heading: string): string {
  return heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{M}\p{N}\p{Pc}\- ]/gu, '')
    .replaceAll(' ', '-')
}

/** Returns the number of the line that contains an offset, starting at 1. */
export function lineAt(text: string, offset: number): number {
  return text.slice(0, offset).split('\n').length
}
