import { VERSION } from '@ipfs-cluster/api/version'
import type { Program } from '@ipfs-cluster/cli-kit'
import { globals, PROGRAM } from './globals.ts'
import type { Globals } from './globals.ts'

const DESCRIPTION = `
ipfs-cluster-follow runs peers that follow clusters of others.

The trusted peers of a cluster maintain its pinset; a follower pins the same
content in the IPFS node of this machine, and cannot change the pinset. You can
follow several clusters, each under a NAME of your choice. Each has a directory in
~/.ipfs-cluster-follow, or in the directory given with --config.

List the followed clusters:

  ipfs-cluster-follow

Follow a cluster by the URL of its configuration:

  ipfs-cluster-follow NAME init URL
  ipfs-cluster-follow NAME run

Show the state of the peer, and the pinset of the cluster:

  ipfs-cluster-follow NAME info
  ipfs-cluster-follow NAME list
`

/** Placeholder for the name of a cluster in help texts. */
const ANY_CLUSTER = '<clusterName>'

/** The program with the commands for a cluster. */
export function followProgram(cluster: string = ANY_CLUSTER): Program<Globals> {
  return {
    bin: PROGRAM,
    version: VERSION,
    summary: 'IPFS Cluster Follower',
    description: DESCRIPTION,
    usage: `${ANY_CLUSTER} [subcommand]...`,
    globals,
    commands: [
      {
        name: cluster,
        summary: `Follower peer management for "${cluster}"`,
        commands: [
          { name: 'info', load: async () => (await import('./commands/info.ts')).Information },
          { name: 'init', load: async () => (await import('./commands/init.ts')).Init },
          { name: 'run', load: async () => (await import('./commands/run.ts')).Run },
          { name: 'list', load: async () => (await import('./commands/list.ts')).List },
          { name: 'leave', isAddition: true, load: async () => (await import('./commands/leave.ts')).Leave }
        ]
      }
    ],
    exits: { usage: 0, noCommand: 0, unknownCommand: 'message' }
  }
}
