import type { LockedPackage } from '../lockfile.ts'
import type { Notice } from './native-notices.ts'

/** The program that an SBOM describes. */
interface Subject {
  readonly name: string
  readonly version: string
  /** Build time in seconds since 1970. @default no timestamp */
  readonly time?: number
}

/** A package in the program. */
export interface BundledPackage extends LockedPackage {
  /** [CPE](https://nvd.nist.gov/products/cpe) name, by which vulnerabilities of software outside npm are listed. */
  readonly cpe?: string
}

/** The third-party software in a program. */
export interface Contents {
  readonly packages: readonly BundledPackage[]
  /** Components that are compiled into the native code or WebAssembly of those packages. */
  readonly embedded: readonly Pick<Notice, 'purl' | 'license'>[]
}

/**
 * Creates an SBOM, which vulnerability scanners read, in the format [CycloneDX
 * 1.6](https://cyclonedx.org/docs/1.6/json/).
 */
export function sbom({ time, ...subject }: Subject, { packages, embedded }: Contents): string {
  const components = [
    ...packages.map((each) => ({
      ...component('library', purlOf(each), each.license),
      cpe: each.cpe,
      hashes: [
        { alg: 'SHA-512', content: Buffer.from(each.integrity.slice('sha512-'.length), 'base64').toString('hex') }
      ]
    })),
    ...embedded.map(({ purl, license }) => component('library', purl, license))
  ]
  const document = {
    $schema: 'http://cyclonedx.org/schema/bom-1.6.schema.json',
    bomFormat: 'CycloneDX',
    specVersion: '1.6',
    version: 1,
    metadata: {
      timestamp: time === undefined ? undefined : new Date(time * 1000).toISOString(),
      component: component('application', purlOf(subject), 'MIT OR Apache-2.0')
    },
    // A package can be installed in several places, and a crate can be in several addons.
    components: [...new Map(components.map((each) => [each.purl, each])).values()]
  }
  return `${JSON.stringify(document, undefined, 2)}\n`
}

function component(type: string, purl: string, license: string): { purl: string; [field: string]: unknown } {
  const [name = '', version] = purl.slice(purl.indexOf('/') + 1).split('@')
  return { type, 'bom-ref': purl, name: decodeURIComponent(name), version, licenses: [{ expression: license }], purl }
}

/** [Package URL](https://github.com/package-url/purl-spec) of an npm package. */
function purlOf({ name, version }: Pick<LockedPackage, 'name' | 'version'>): string {
  return `pkg:npm/${name.replace('@', '%40')}@${version}`
}
