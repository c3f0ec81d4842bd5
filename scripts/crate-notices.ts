/**
 * `node scripts/crate-notices.ts CARGO_TOML`: prints the notices of the crates that a Rust library links on the platforms
 * of a release, in the format of `scripts/notices`. Needs cargo.
 */
import { execFileSync } from 'node:child_process'
import { dirname } from 'node:path'
import { licenseTexts, missingTexts } from './lib/licenses.ts'
import { failWith } from './lib/project.ts'
import { formatNotices } from './lib/release/native-notices.ts'

interface Crate {
  readonly name: string
  readonly version: string
  readonly license: string | null
  readonly authors: readonly string[]
  /** Null for the crates of the workspace. */
  readonly source: string | null
  readonly manifest_path: string
}

const TARGETS = ['x86_64', 'aarch64'].flatMap((cpu) => [`${cpu}-unknown-linux-gnu`, `${cpu}-apple-darwin`])

const [manifest] = process.argv.slice(2)
if (manifest === undefined) failWith('usage: node scripts/crate-notices.ts CARGO_TOML')
const cargo = (...args: string[]): string =>
  execFileSync('cargo', [...args, `--manifest-path=${manifest}`], { encoding: 'utf8', maxBuffer: Infinity })

const targets = TARGETS.map((target) => `--target=${target}`)
const linked = new Set(cargo('tree', '--edges=normal,no-proc-macro', '--prefix=none', ...targets).match(/^\S+ v\S+/gm))
const { packages } = JSON.parse(cargo('metadata', '--format-version=1')) as { packages: Crate[] }
const crates = packages.filter(({ name, version, source }) => source !== null && linked.has(`${name} v${version}`))
const notices = crates.flatMap(({ name, version, license, authors, manifest_path: path }) => {
  if (license === null) {
    process.stderr.write(`${name} ${version} declares no license. Add its notice by hand.\n`)
    return []
  }
  // Older crates separate alternatives with a slash.
  const expression = license.replaceAll(/ *\/ */g, ' OR ')
  const own = licenseTexts(dirname(path))
  const copyright = `Copyright ${authors.length > 0 ? authors.join(', ') : `the authors of ${name}`}`
  const texts = [...own, ...missingTexts(name, expression, own).map((text) => `${copyright}\n\n${text}`)]
  return texts.map((text) => ({ purl: `pkg:cargo/${name}@${version}`, license: expression, text }))
})
process.stdout.write(formatNotices(notices))
