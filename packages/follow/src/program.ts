import { VERSION } from '@ipfs-cluster/api/version'
import type { Program } from '@ipfs-cluster/cli-kit'
import { globals, PROGRAM } from './globals.ts'
import type { Globals } from './globals.ts'

const DESCRIPTION = `
ipfs-cluster-follow helps you store content for a cluster that someone else
operates.

It runs a read-only peer, called a follower. The cluster's trusted peers
decide which content to pin, and the follower pins that content on your IPFS
node.

You can follow several clusters, each under a NAME of your choice. Each
follower stores its data in ~/.ipfs-cluster-follow/NAME. Use --config to
choose a different parent directory.

To list the clusters that you follow:

  ipfs-cluster-follow

To follow a cluster, pass the URL of its published configuration:

  ipfs-cluster-follow NAME init URL
  ipfs-cluster-follow NAME run

To show the follower's status and the cluster's pinset:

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
    goGlobals: ['config', 'cluster'],
    commands: [
      {
        name: cluster,
        summary: `Follower peer management for "${cluster}"`,
        commands: [
          { name: 'info', goFlags: [], load: async () => (await import('./commands/info.ts')).Information },
          { name: 'init', goFlags: ['gateway'], load: async () => (await import('./commands/init.ts')).Init },
          { name: 'run', goFlags: ['init', 'gateway'], load: async () => (await import('./commands/run.ts')).Run },
          { name: 'list', goFlags: [], load: async () => (await import('./commands/list.ts')).List },
          { name: 'leave', isAddition: true, load: async () => (await import('./commands/leave.ts')).Leave }
        ]
      }
    ],
    before: async () => {
      // undici is loaded only now, because it would double the time of --version and --help.
      const { installDispatcher } = await import('@ipfs-cluster/runtime/dispatcher')
      installDispatcher()
    },
    exits: { noCommand: 0, unknownCommand: 'message' }
  }
}
