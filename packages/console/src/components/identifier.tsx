import { Copy } from 'lucide-preact'
import type { JSX } from 'preact'
import { notify } from '../state/notices.ts'

/** Characters at each end of an abbreviated identifier. */
const END = 6

/** A CID or an ID, with a button that copies all of it. */
export function Identifier({ text, isShort = false }: { text: string; isShort?: boolean }): JSX.Element {
  const onClick = (): void =>
    void copy(text).then(
      () => notify('Copied.'),
      () => notify(`The browser denied access to the clipboard. Copy this text: ${text}`, true)
    )
  return (
    <span class={isShort ? 'cid short' : 'cid'} title={text}>
      {isShort ? `${text.slice(0, END)}…${text.slice(-END)}` : text}
      <button type="button" class="copy" aria-label={`Copy ${text}`} onClick={onClick}>
        <Copy size={14} aria-hidden="true" />
      </button>
    </span>
  )
}

async function copy(text: string): Promise<void> {
  if (isSecureContext) return navigator.clipboard.writeText(text)
  const onCopy = (event: ClipboardEvent): void => {
    event.clipboardData?.setData('text/plain', text)
    event.preventDefault()
  }
  document.addEventListener('copy', onCopy)
  // `execCommand` is used, because the Clipboard API is unavailable on a page that is served over plain HTTP.
  const isCopied = document.execCommand('copy')
  document.removeEventListener('copy', onCopy)
  if (!isCopied) throw new Error('the copy command failed')
}
