import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from './project.ts'

const LICENSE_FILE = /^(licen[cs]e|copying|notice|copyright)/i

/** Directories of the npm packages that these files belong to, relative to the root. */
export function packagesOf(inputs: readonly string[]): Set<string> {
  const directories = inputs.flatMap((path) => /^(?:.*\/)?node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path)?.[0] ?? [])
  return new Set(directories)
}

/**
 * The licences of packages, which must be distributed with them. Packages with the same text are grouped.
 *
 * @param directories - directories of the packages, relative to the root
 */
export function licensesOf(directories: Iterable<string>): string {
  const packagesByText = new Map<string, string[]>()
  for (const directory of [...directories].sort()) {
    const { name, text } = licenseOf(join(root, directory))
    packagesByText.set(text, [...(packagesByText.get(text) ?? []), name])
  }
  const sections = [...packagesByText].map(([text, names]) => `${names.join('\n')}\n\n${text}\n`)
  return `This program contains code from the following packages.\n\n${sections.join(`\n${'-'.repeat(80)}\n\n`)}`
}

function licenseOf(directory: string): { name: string; text: string } {
  const { name, version, license } = JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8')) as {
    name: string
    version: string
    license?: unknown
  }
  const files = existsSync(directory) ? readdirSync(directory).filter((file) => LICENSE_FILE.test(file)) : []
  const texts = files.sort().map((file) => readFileSync(join(directory, file), 'utf8').trim())
  const text =
    texts.length > 0
      ? texts.join('\n\n')
      : `License: ${typeof license === 'string' ? license : 'see the package documentation'}`
  return { name: `${name} ${version}`, text }
}
