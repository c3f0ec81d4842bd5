/** Line breaks, control characters that a terminal would act on, and characters that change the text direction. */
const CONTROLS = /[\p{Cc}\p{Bidi_Control}\u2028\u2029]/gu

/** Most text. Testing for it is several times as fast as a search for {@link CONTROLS}. */
const PRINTABLE_ASCII = /^[ -~]*$/

const SHORT: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' }

/**
 * Makes untrusted text safe to print within a line: names of pins, metadata keys and errors may come from anywhere, and
 * a line feed in them could fake a line of output. Escapes control characters as in JSON and keeps everything else.
 */
export function escapeControls(text: string): string {
  if (PRINTABLE_ASCII.test(text)) return text
  return text.replace(
    CONTROLS,
    (control) => SHORT[control] ?? `\\u${control.charCodeAt(0).toString(16).padStart(4, '0')}`
  )
}

/**
 * Warns about a control character in a variable, such as the CR that an environment file from Windows leaves at the end
 * of each value. The warning omits the value, which may be a secret.
 *
 * @returns undefined if there is none. JSON can span lines
 */
export function controlWarning(name: string, value: string = ''): string | undefined {
  const [control] = /\p{Cc}/u.exec(/^\s*[[{]/.test(value) ? value.replace(/[\n\r\t]/g, '') : value) ?? []
  if (control === undefined) return undefined
  const fix = control === '\r' ? 'Save the file that sets it with LF line ends' : 'Remove it unless you meant it'
  return `environment variable ${escapeControls(name)} contains the control character ${escapeControls(control)}, which counts as part of its value. ${fix}`
}
