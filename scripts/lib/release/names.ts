/** The names under which a release is published. */
export interface Names {
  /** npm scope of the libraries. The programs keep the names of the Go release. */
  readonly scope: string
  /** Container image, without a tag. Publishing requires the form `ghcr.io/OWNER/NAME`. */
  readonly image: string
  /** Repository on GitHub, as `OWNER/NAME`. Publishing requires it. */
  readonly repository?: string
}

/** After a change, `npm run test:unit -- deployments` lists the defaults and guides that must follow. */
export const NAMES: Names = { scope: '@ipfs-cluster', image: 'ipfs-cluster' }

/** Scope of the libraries in the sources, whichever they are published under. */
export const SOURCE_SCOPE = '@ipfs-cluster'
