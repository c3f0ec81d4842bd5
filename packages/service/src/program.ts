import { VERSION } from '@ipfs-cluster/api/version'
import type { Program } from '@ipfs-cluster/cli-kit'
import { readLogLevels } from '@ipfs-cluster/daemon/log-levels'
import { globals, PROGRAM } from './globals.ts'
import type { Globals } from './globals.ts'

const DESCRIPTION = `
ipfs-cluster-service runs an IPFS Cluster peer.

The peers of a cluster share a list of pinned content, called the pinset.
Each peer pins the content that is allocated to it on its own IPFS node.
Manage a running peer with ipfs-cluster-ctl or through its REST API.

A peer stores its configuration (service.json) and its identity
(identity.json) in the peer directory, which is ~/.ipfs-cluster by default.
The "init" command creates both files.

To start the first peer of a new cluster with the embedded IPFS node:

  ipfs-cluster-service init --production --embedded-ipfs
  ipfs-cluster-service daemon

To add a peer, run "ipfs-cluster-ctl peers invite" beside a running peer. Run
the command that it prints on the new machine, and start the daemon.

To join a cluster of Go peers, set CLUSTER_SECRET to the cluster's secret
before you run "init". Then start the peer with the address of an existing
peer:

  ipfs-cluster-service daemon --bootstrap /ip4/10.0.0.2/tcp/9096/p2p/PEER_ID

To set the log level (debug, info, warn or error), globally or per component:

  ipfs-cluster-service --loglevel info,cluster:debug,pintracker:debug daemon
`

/** The program: its options, its commands, and the exit statuses of the Go release. */
export const program: Program<Globals> = {
  bin: PROGRAM,
  version: VERSION,
  summary: 'IPFS Cluster peer',
  description: DESCRIPTION,
  globals,
  goGlobals: ['config', 'force', 'debug', 'loglevel'],
  commands: [
    {
      name: 'init',
      goFlags: ['consensus', 'datastore', 'custom-secret', 'peers', 'force', 'randomports'],
      load: async () => (await import('./commands/init.ts')).Init
    },
    {
      name: 'daemon',
      goFlags: ['upgrade', 'bootstrap', 'leave', 'stats', 'tracing', 'no-trust'],
      load: async () => (await import('./commands/daemon.ts')).Daemon
    },
    {
      name: 'state',
      summary: "Manages the peer's persistent state (pinset)",
      commands: [
        {
          name: 'crdt',
          summary: 'CRDT-state commands',
          before: async (context) => (await import('./state/require-consensus.ts')).requireConsensus('crdt', context),
          commands: [
            { name: 'info', load: async () => (await import('./commands/state/crdt/info.ts')).CrdtInfo },
            {
              name: 'dot',
              goFlags: ['file'],
              load: async () => (await import('./commands/state/crdt/dot.ts')).CrdtDot
            },
            {
              name: 'mark-dirty',
              load: async () => (await import('./commands/state/crdt/mark-dirty.ts')).CrdtMarkDirty
            },
            {
              name: 'mark-clean',
              load: async () => (await import('./commands/state/crdt/mark-clean.ts')).CrdtMarkClean
            },
            {
              name: 'prune',
              isAddition: true,
              load: async () => (await import('./commands/state/crdt/prune.ts')).CrdtPrune
            }
          ]
        },
        {
          name: 'raft',
          isAddition: true,
          summary: 'Raft-state commands',
          before: async (context) => (await import('./state/require-consensus.ts')).requireConsensus('raft', context),
          commands: [
            {
              name: 'force-new-cluster',
              isAddition: true,
              load: async () => (await import('./commands/state/raft/force-new-cluster.ts')).RaftForceNewCluster
            }
          ]
        },
        {
          name: 'export',
          goFlags: ['file'],
          load: async () => (await import('./commands/state/export.ts')).StateExport
        },
        {
          name: 'import',
          goFlags: ['force', 'replication-min', 'replication-max', 'allocations'],
          load: async () => (await import('./commands/state/import.ts')).StateImport
        },
        {
          name: 'cleanup',
          goFlags: ['force'],
          load: async () => (await import('./commands/state/cleanup.ts')).StateCleanup
        },
        {
          name: 'compact',
          isAddition: true,
          load: async () => (await import('./commands/state/compact.ts')).StateCompact
        }
      ]
    },
    {
      name: 'config',
      isAddition: true,
      summary: 'Shows and validates the configuration',
      commands: [
        { name: 'show', isAddition: true, load: async () => (await import('./commands/config/show.ts')).ConfigShow },
        {
          name: 'validate',
          isAddition: true,
          load: async () => (await import('./commands/config/validate.ts')).ConfigValidate
        }
      ]
    },
    {
      name: 'access',
      isAddition: true,
      summary: 'Manages access to the APIs and the cluster',
      commands: [
        { name: 'init', isAddition: true, load: async () => (await import('./commands/access/init.ts')).AccessInit },
        {
          name: 'new-epoch',
          isAddition: true,
          load: async () => (await import('./commands/access/new-epoch.ts')).AccessNewEpoch
        }
      ]
    },
    { name: 'doctor', isAddition: true, load: async () => (await import('./commands/doctor.ts')).Doctor },
    { name: 'version', load: async () => (await import('./commands/version.ts')).Version }
  ],
  exits: { noCommand: 1, unknownCommand: 1 },
  // A malformed list of levels ends the program with status 0, as in the Go release, which prints no message.
  before: async ({ globals: { debug, loglevel }, stdout, stderr }) => {
    // undici is loaded only now, because it would double the time of --version and --help.
    const { installDispatcher } = await import('@ipfs-cluster/runtime/dispatcher')
    installDispatcher()
    const { duplicates, malformed } = readLogLevels({ debug, loglevel })
    for (const component of duplicates) stdout.write(`overwriting existing ${component} log level\n`)
    if (malformed === undefined) return undefined
    stderr.write(`--loglevel: '${malformed}' is neither LEVEL nor COMPONENT:LEVEL; no command was run\n`)
    return 0
  }
}
