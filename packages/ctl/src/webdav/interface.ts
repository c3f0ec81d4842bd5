import type { Resource } from '@ipfs-cluster/snapshots/tree'

/** The content of a server. */
export interface Served {
  /** See `Tree.find`. */
  find(steps: readonly string[], signal: AbortSignal): Promise<Resource | undefined>
}

/** Reports a problem to the user who runs the server. The text can be untrusted. */
export type Warn = (text: string) => void
