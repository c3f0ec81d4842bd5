import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../project.ts'

/**
 * Text below the heading `## VERSION` in the changelog.
 *
 * @throws Error if the version has no section
 */
export function releaseNotes(version: string, changelog = readFileSync(join(root, 'CHANGELOG.md'), 'utf8')): string {
  const section = changelog.split(/^## /m).find((text) => text.startsWith(`${version}\n`))
  if (section === undefined) throw new Error(`CHANGELOG.md has no release notes. Add the section "## ${version}"`)
  return section.slice(version.length).trim()
}
