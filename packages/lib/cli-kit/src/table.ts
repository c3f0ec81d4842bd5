/** Widest padding of a column. Longer cells overlap the next column. */
const MAX_WIDTH = 48

/** Formats rows as lines with aligned columns. */
export function formatTable(rows: readonly (readonly string[])[]): string[] {
  const widths: number[] = []
  for (const row of rows) {
    for (const [i, { length }] of row.entries()) widths[i] = Math.min(Math.max(widths[i] ?? 0, length), MAX_WIDTH)
  }
  return rows.map((row) => {
    const cells = row.map((cell, i) => cell.padEnd(widths[i] ?? 0))
    return cells.join('  ').trimEnd()
  })
}
