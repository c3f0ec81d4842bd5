import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from './project.ts'

const LICENSE_FILE = /^(licen[cs]e|copying|notice|copyright)/i
const SOURCE_FILE = /\.([cm]?[jt]s|map|rs|c|h|go|py|sh)$/

/** A shorter file only refers to a license, as the header of Apache-2.0 does. 0BSD is just longer. */
const MIN_LICENSE_LENGTH = 600

/** Our own license files have the standard texts, by SPDX identifier. */
const STANDARD_FILES = new Map([
  ['Apache-2.0', 'LICENSE-APACHE'],
  ['MIT', 'LICENSE-MIT']
])

interface Manifest {
  readonly name: string
  readonly version: string
  readonly license?: string
  readonly author?: string | { readonly name: string }
}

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
 * @throws Error if a package has no license text, and no standard text is available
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

/**
 * The standard texts of the licenses that a package declares, unless its own files have a complete text.
 *
 * @param expression - SPDX expression from its manifest
 * @param texts - contents of its license files
 * @throws Error if a standard text is needed, but not available
 */
export function missingTexts(name: string, expression: string, texts: readonly string[]): string[] {
  if (texts.some((text) => text.length >= MIN_LICENSE_LENGTH)) return []
  const identifiers = expression.replaceAll(/[()]/g, '').split(/ (?:OR|AND) /)
  return identifiers.map((identifier) => {
    const file = STANDARD_FILES.get(identifier)
    if (file === undefined) {
      throw new Error(
        `${name} includes no license text, and there is no standard text for "${identifier}". ` +
          'Add one to STANDARD_FILES in scripts/lib/licenses.ts, or replace the package'
      )
    }
    const text = readFileSync(join(root, file), 'utf8').replace(/^Copyright .*\n\n/m, '')
    return `The package declares ${identifier}, but does not include the text. This is the standard text.\n\n${text.trim()}`
  })
}

function packageLicenses(directory: string): License[] {
  const manifest = JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8')) as Manifest
  const name = `${manifest.name} ${manifest.version}`
  const author = typeof manifest.author === 'object' ? manifest.author.name : (manifest.author ?? '')
  const texts = licenseTexts(directory)
  const standard = missingTexts(name, manifest.license ?? '', texts)
  return [
    ...texts.map((text) => ({ name, text })),
    // The author is in the heading, so that all packages share one copy of the text.
    ...standard.map((text) => ({ name: `${name}, copyright ${author === '' ? 'its authors' : author}`, text }))
  ]
}
