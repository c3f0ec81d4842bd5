import { describe, expect, it } from '@jest/globals'
import fc from 'fast-check'
import type { Printer } from '../../src/output/printer.ts'
import { fitWidths, shorten, TableForm } from '../../src/output/table-form.ts'

const printer: Printer<readonly string[]> = {
  text: () => '',
  json: () => null,
  table: { head: ['NAME', 'MORE', 'ID'], wideOnly: ['MORE'], ids: ['ID'], rows: (row) => [row] }
}

function table(maxWidth: number | undefined, ...rows: string[][]): string {
  const form = new TableForm(maxWidth)
  return form.list(printer, rows) + form.end()
}

describe('a table', () => {
  const rows = [
    ['node1', 'x', '12D3KooWA768LzHMatxkjD1f9DrY'],
    ['node2', 'y', 'short']
  ]

  it('is complete without a width', () => {
    expect(table(undefined, ...rows)).toBe(
      'NAME   MORE  ID\nnode1  x     12D3KooWA768LzHMatxkjD1f9DrY\nnode2  y     short\n'
    )
  })

  it('cuts a cell after 1000 lines', () => {
    const lines = table(undefined, ['a\n'.repeat(200_000), 'x', 'id'])
      .trimEnd()
      .split('\n')
    expect(lines.slice(1000)).toEqual(['a', '…'])
  })

  it('leaves out columns and shortens values to fit a width', () => {
    expect(table(24, ...rows)).toBe('NAME   ID\nnode1  12D3KooW…jD1f9DrY\nnode2  short\n')
  })
})

describe('fitWidths', () => {
  it('shortens IDs first, down to a minimum', () => {
    expect(fitWidths([30, 50], [false, true], 60)).toEqual([30, 30])
    expect(fitWidths([30, 50], [false, true], 47)).toEqual([30, 17])
    expect(fitWidths([30, 50], [false, true], 40)).toEqual([23, 17])
  })

  it('shortens the widest columns, no more than necessary', () => {
    fc.assert(
      fc.property(fc.array(fc.integer({ min: 0, max: 100 }), { minLength: 1 }), fc.nat(500), (widths, maxWidth) => {
        const fitted = fitWidths(widths, [], maxWidth)
        const sum = fitted.reduce((total, width) => total + width, 0)
        const natural = widths.reduce((total, width) => total + width, 0)
        if (natural <= maxWidth) expect(fitted).toEqual(widths)
        else if (sum !== maxWidth) expect(Math.max(...fitted)).toBeLessThanOrEqual(6)
        const widest = Math.max(...fitted)
        for (const [i, width] of fitted.entries()) {
          expect(width).toBeLessThanOrEqual(widths[i] ?? 0)
          if (width < (widths[i] ?? 0)) expect(width).toBeGreaterThanOrEqual(widest - 1)
        }
      })
    )
  })
})

describe('shorten', () => {
  it.each([
    ['abcdef', 6, 'abcdef'],
    ['abcdefg', 6, 'abc…fg'],
    ['abcdefg\nx', 5, 'ab…fg\nx'],
    ['äöüßabc', 4, 'äö…c']
  ])('%j to %i', (text, width, expected) => {
    expect(shorten(text, width)).toBe(expected)
  })
})
