import { bool, string } from '@ipfs-cluster/cli-kit'
import type { FlagMap } from '@ipfs-cluster/cli-kit'

/** Name of the program. */
export const PROGRAM = 'ipfs-cluster-service'

/** Options before the command. */
export const globals = {
  config: string({
    char: 'c',
    helpValue: 'DIRECTORY',
    env: 'IPFS_CLUSTER_PATH',
    summary: 'path to the configuration and data directory (default: "$HOME/.ipfs-cluster")'
  }),
  force: bool({ char: 'f', summary: 'ignored here (pass --force after the command instead)' }),
  debug: bool({ char: 'd', summary: 'enable debug logging for all components' }),
  loglevel: string({
    char: 'l',
    env: 'IPFS_CLUSTER_LOG_LEVEL',
    summary: 'comma-separated log levels, each in the form LEVEL or COMPONENT:LEVEL'
  })
} satisfies FlagMap

export type Globals = typeof globals
