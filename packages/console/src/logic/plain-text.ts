import { escapeControls } from '@ipfs-cluster/api'

/** Characters that reorder the text around them, so that a name could pass for another one. */
const REORDERING = /[\u200e\u200f\u061c\u202a-\u202e\u2066-\u2069]/g

/**
 * Sanitizes untrusted text, such as the name of a pin, for display on one line. Escapes hidden characters, and
 * truncates long text.
 *
 * @param max - the maximum number of characters
 */
export function plainText(text: string, max: number): string {
  const start = text.length > max ? `${text.slice(0, max).replace(/[\ud800-\udbff]$/, '')}…` : text
  return escapeControls(start).replace(REORDERING, (mark) => `\\u${mark.charCodeAt(0).toString(16).padStart(4, '0')}`)
}
