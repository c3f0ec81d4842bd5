import type { Tree } from '@ipfs-cluster/snapshots/tree'

/** The content of a server. */
export type Served = Pick<Tree, 'find'>

/** Reports a problem to the user who runs the server. The text can be untrusted. */
export type Warn = (text: string) => void
