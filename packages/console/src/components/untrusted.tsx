import type { JSX } from 'preact'
import { plainText } from '../logic/plain-text.ts'

/** Text that anyone may have written: names, metadata, errors. Cut where it would fill the page. */
export function Untrusted({ text, max = 200 }: { text: string; max?: number }): JSX.Element {
  return <bdi>{plainText(text, max)}</bdi>
}
