import { string } from '@ipfs-cluster/cli-kit'
import type { FlagMap } from '@ipfs-cluster/cli-kit'

/** Name of the program. */
export const PROGRAM = 'ipfs-cluster-follow'

/** Options before the name of the cluster. */
export const globals = {
  config: string({
    char: 'c',
    helpValue: 'DIRECTORY',
    env: 'IPFS_CLUSTER_PATH',
    summary: 'path to the configuration and data directory (default: "$HOME/.ipfs-cluster-follow")'
  }),
  /** Name of the cluster, which the program sets from the first argument. */
  cluster: string({ hidden: true })
} satisfies FlagMap

export type Globals = typeof globals
