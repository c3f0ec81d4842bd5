import type { JSX } from 'preact'
import { plainText } from '../logic/plain-text.ts'

/** Shows untrusted text, such as names, metadata and errors. Long text is truncated. */
export function Untrusted({ text, max = 200 }: { text: string; max?: number }): JSX.Element {
  return <bdi>{plainText(text, max)}</bdi>
}
