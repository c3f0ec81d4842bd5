const SURROGATE = /[\ud800-\udfff]/

/** Width in code points, as Go counts it. */
function textWidth(text: string): number {
  return SURROGATE.test(text) ? [...text].length : text.length
}

export function padEnd(text: string, width: number): string {
  return text + ' '.repeat(Math.max(0, width - textWidth(text)))
}

export function padStart(text: string, width: number): string {
  return ' '.repeat(Math.max(0, width - textWidth(text))) + text
}
