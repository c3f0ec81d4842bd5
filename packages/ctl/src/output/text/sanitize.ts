/** Escapes newlines, so that a name cannot forge a line of the output. */
export function oneLine(name: string): string {
  return name.replaceAll('\n', '\\n')
}
