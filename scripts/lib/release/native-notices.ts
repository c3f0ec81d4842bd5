/**
 * Notices of the software that is compiled into native addons, WebAssembly and Bun. Their npm packages do not list it,
 * so `scripts/notices` has a file for each version (docs/dev/releasing.md#third-party-notices).
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { groupByText, packagesOf } from '../licenses.ts'
import type { License } from '../licenses.ts'
import type { LockedPackage } from '../lockfile.ts'
import { root } from '../project.ts'

/** A license text of a component that is compiled into a package. */
export interface Notice {
  /** [Package URL](https://github.com/package-url/purl-spec). It has no version if that is unknown. */
  readonly purl: string
  /** SPDX expression. */
  readonly license: string
  readonly text: string
}

type Named = Pick<LockedPackage, 'name' | 'version'>

const NATIVE_FILE = /\.(node|wasm|so|dylib)$/
const PLATFORM_SUFFIX = /-(linux|darwin)-.*/

/** Even a stripped Rust library has the source paths of the crates that can panic. */
const CRATE_PATH = /(?:index\.crates\.io-\w+|\/rust\/deps)\/([\w-]+?)-(\d+\.\d+\.\d+[^/]*)\//g

const SCRIPT_FILE = /\.[cm]?js$/

/** The magic number of WebAssembly, in Base64 or as an array of bytes. */
const INLINE_WASM = /AGFzbQ|\[\s*0,\s*97,\s*115,\s*109,/

const HEADING = /^==> (pkg:\S+) (.+)$/gm
const SECTION = /^((?:==> pkg:.+\n)+)\n([^]*?)(?=^==> pkg:|(?![^]))/gm

const ADVICE = 'See docs/dev/releasing.md#third-party-notices'

/**
 * Notices of all native addons in the `node_modules` below a directory.
 *
 * @throws Error if this version of an addon has no notices, or contains a Rust crate that they lack
 */
export function addonNotices(directory: string): Notice[] {
  const files = readdirSync(directory, { recursive: true, encoding: 'utf8' }).filter((path) => NATIVE_FILE.test(path))
  return files.sort().flatMap((file) => {
    const [owner] = packagesOf([file])
    if (owner === undefined) throw new Error(`${file} is native code outside of an npm package. ${ADVICE}`)
    const addon = JSON.parse(readFileSync(join(directory, owner, 'package.json'), 'utf8')) as Named
    const notices = noticesOf(addon)
    const crates = readFileSync(join(directory, file), 'latin1').matchAll(CRATE_PATH)
    const missing = new Set(Array.from(crates, ([, name, version]) => `pkg:cargo/${name}@${version}`))
    for (const { purl } of notices) missing.delete(purl)
    if (missing.size > 0) {
      throw new Error(`${relative(root, fileOf(addon))} lacks ${[...missing].join(', ')}, which ${file} has. ${ADVICE}`)
    }
    return notices
  })
}

/**
 * Notices of the WebAssembly that packages embed in their scripts. It ends up in a bundle, not in a file of its own.
 *
 * @param directories - directories of the packages
 * @throws Error if this version of such a package has no notices
 */
export function inlineNotices(directories: readonly string[]): Notice[] {
  return directories
    .filter(hasInlineWasm)
    .flatMap((directory) => noticesOf(JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8')) as Named))
}

/** A notice as `licensesOf` takes it. */
export function asLicense({ purl, text }: Notice): License {
  return { name: purl, text }
}

function hasInlineWasm(directory: string): boolean {
  return readdirSync(directory, { withFileTypes: true }).some((entry) => {
    const path = join(directory, entry.name)
    if (entry.isDirectory()) return entry.name !== 'node_modules' && hasInlineWasm(path)
    return SCRIPT_FILE.test(entry.name) && INLINE_WASM.test(readFileSync(path, 'latin1'))
  })
}

/**
 * Notices of a package with native code. Its packages for all platforms share them.
 *
 * @throws Error if there are none for this version
 */
export function noticesOf(native: Named): Notice[] {
  const file = fileOf(native)
  const notices = existsSync(file) ? parseNotices(readFileSync(file, 'utf8')) : []
  if (notices.length > 0) return notices
  throw new Error(
    `${native.name} ${native.version} has native code, but no notices. Add them to ${relative(root, file)}. ${ADVICE}`
  )
}

/** Formats notices as the sections of a file: a line `==> PURL LICENSE` for each component, then their common text. */
export function formatNotices(notices: readonly Notice[]): string {
  const licenses = notices.map(({ purl, license, text }) => ({ name: `==> ${purl} ${license}`, text }))
  return groupByText(licenses)
    .map(({ names, text }) => `${names.join('\n')}\n\n${text}\n`)
    .join('\n')
}

/** Reverses {@link formatNotices}. Text before the first section is a comment. */
function parseNotices(file: string): Notice[] {
  return [...file.matchAll(SECTION)].flatMap(([, headings = '', text = '']) =>
    Array.from(headings.matchAll(HEADING), ([, purl = '', license = '']) => ({ purl, license, text: text.trim() }))
  )
}

function fileOf({ name, version }: Named): string {
  const common = name.replace(PLATFORM_SUFFIX, '').replace('@', '').replace('/', '-')
  return join(root, 'scripts/notices', `${common}-${version}.txt`)
}
