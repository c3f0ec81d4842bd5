import { describe, expect, it } from '@jest/globals'
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { CONSOLE_DIRECTORY } from '../../scripts/lib/console.ts'

describe('the built web console', () => {
  const sizes = readdirSync(CONSOLE_DIRECTORY)
    .filter((name) => name.endsWith('.br'))
    .map((name) => statSync(join(CONSOLE_DIRECTORY, name)).size)

  it('loads at most 135 kB', () => {
    expect(sizes.length).toBeGreaterThan(3)
    expect(sizes.reduce((sum, size) => sum + size)).toBeLessThan(135_000)
  })

  it('uses relative URLs for its assets', () => {
    const page = readFileSync(join(CONSOLE_DIRECTORY, 'index.html'), 'utf8')
    const links = [...page.matchAll(/(?:src|href)="([^"]+)"/g)].map(([, link]) => link)
    expect(links).toHaveLength(3)
    expect(readdirSync(CONSOLE_DIRECTORY)).toEqual(expect.arrayContaining(links))
  })
})
