/** Image types that are shown, by their first bytes. None of them can contain a script, as SVG can. */
const IMAGE_TYPES: readonly (readonly [type: string, offset: number, start: string])[] = [
  ['image/png', 0, '\x89PNG\r\n\x1a\n'],
  ['image/jpeg', 0, '\xff\xd8\xff'],
  ['image/gif', 0, 'GIF8'],
  ['image/webp', 8, 'WEBP'],
  ['image/avif', 4, 'ftypavif']
]

/** Type of an image that can be shown; undefined for any other content. */
export function imageTypeOf(start: Uint8Array): string | undefined {
  const text = String.fromCharCode(...start.subarray(0, 16))
  return IMAGE_TYPES.find(([, offset, bytes]) => text.startsWith(bytes, offset))?.[0]
}

/** Decodes the first bytes of a file, which may end within a character. Returns undefined if they are not text. */
export function textOf(start: Uint8Array): string | undefined {
  try {
    const text = new TextDecoder('utf-8', { fatal: true }).decode(start, { stream: true })
    return text.includes('\0') ? undefined : text
  } catch {
    return undefined
  }
}
