import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from './project.ts'

const LICENSE_FILE = /^(licen[cs]e|copying|notice|copyright)/i
const SOURCE_FILE = /\.([cm]?[jt]s|map|rs|c|h|go|py|sh)$/

/** A license text, and the name and version of the software that it applies to. */
export interface License {
  readonly name: string
  readonly text: string
}

/** Directories of the npm packages that these files belong to, relative to the root. */
export function packagesOf(inputs: readonly string[]): Set<string> {
  const directories = inputs.flatMap((path) => /^(?:.*\/)?node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path)?.[0] ?? [])
  return new Set(directories)
}

/**
 * The licences of packages, which must be distributed with them. Packages with the same text are grouped.
 *
 * @param directories - directories of the packages, relative to the root
 * @param others - licenses of software that is not an npm package
 */
export function licensesOf(directories: Iterable<string>, others: readonly License[] = []): string {
  const licenses = [...[...directories].sort().flatMap((each) => packageLicenses(join(root, each))), ...others]
  const sections = groupByText(licenses).map(({ names, text }) => `${names.join('\n')}\n\n${text}\n`)
  return `This program contains code from the following packages.\n\n${sections.join(`\n${'-'.repeat(80)}\n\n`)}`
}

/** Merges licenses whose texts differ only in white space. */
export function groupByText(licenses: readonly License[]): { names: string[]; text: string }[] {
  const groups = Map.groupBy(licenses, ({ text }) => text.replaceAll(/\s+/g, ' '))
  return Array.from(groups.values(), (group) => ({
    names: [...new Set(group.map(({ name }) => name))],
    text: group[0]?.text ?? ''
  }))
}

/** Contents of the license files of a package, including those of vendored code in its subdirectories. */
export function licenseTexts(directory: string): string[] {
  const entries = readdirSync(directory, { withFileTypes: true }).sort((a, b) => (a.name < b.name ? -1 : 1))
  return entries.flatMap((entry) => {
    const { name } = entry
    if (entry.isDirectory()) return name === 'node_modules' ? [] : licenseTexts(join(directory, name))
    if (!LICENSE_FILE.test(name) || SOURCE_FILE.test(name)) return []
    return [readFileSync(join(directory, name), 'utf8').replaceAll('\r\n', '\n').trim()]
  })
}

function packageLicenses(directory: string): License[] {
  const { name, version, license } = JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8')) as {
    name: string
    version: string
    license?: unknown
  }
  const texts = licenseTexts(directory)
  const declared = `License: ${typeof license === 'string' ? license : 'see the package documentation'}`
  return (texts.length > 0 ? texts : [declared]).map((text) => ({ name: `${name} ${version}`, text }))
}
