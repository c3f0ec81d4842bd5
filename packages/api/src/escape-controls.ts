/** Line breaks, control characters that a terminal would act on, and characters that change the text direction. */
const CONTROLS = /[\p{Cc}\p{Bidi_Control}\u2028\u2029]/gu

const SHORT: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' }

/**
 * Makes untrusted text safe to print within a line: names of pins, metadata keys and errors may come from anywhere, and
 * a line feed in them could fake a line of output. Escapes control characters as in JSON and keeps everything else.
 */
export function escapeControls(text: string): string {
  return text.replace(
    CONTROLS,
    (control) => SHORT[control] ?? `\\u${control.charCodeAt(0).toString(16).padStart(4, '0')}`
  )
}
