import manifest from '../package.json' with { type: 'json' }

/** The Go release that this project is compatible with. */
const GO_RELEASE = '1.1.6'

/** Version that the programs and `/version` report: the compatible Go release, then the release of this project. */
export const VERSION = `${GO_RELEASE}+ts.${manifest.version}`

/** Value of the `User-Agent` header of outgoing requests. */
export const USER_AGENT = `ipfs-cluster/${VERSION}`

/**
 * Returns a message, without a final period, that reports data as too new for this program.
 *
 * @param subject - name of the data, such as the path of a file
 * @param supported - the highest format number that this program reads
 */
export function describeNewerFormat(subject: string, found: number, supported: number): string {
  return `${subject} has format ${found}, but version ${VERSION} reads only up to format ${supported}`
}
