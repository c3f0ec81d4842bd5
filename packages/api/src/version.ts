import manifest from '../package.json' with { type: 'json' }

/** The Go release that this project is compatible with. */
const GO_RELEASE = '1.1.6'

/** Version that the programs and `/version` report: the compatible Go release, then the release of this project. */
export const VERSION = `${GO_RELEASE}+ts.${manifest.version}`
