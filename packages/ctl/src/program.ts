import { VERSION } from '@ipfs-cluster/api/version'
import type { Program } from '@ipfs-cluster/cli-kit'
import { globals } from './globals.ts'
import type { Globals } from './globals.ts'
import { userDefaults } from './user-defaults.ts'

/** The program. Commands that scripts call in loops are direct, which saves the time to load oclif. */
export const program: Program<Globals> = {
  bin: 'ipfs-cluster-ctl',
  version: VERSION,
  summary: 'command-line client for IPFS Cluster',
  description: `
ipfs-cluster-ctl manages a cluster through the REST API of one peer. To see
the options of a command, run "ipfs-cluster-ctl help COMMAND".

By default, the program contacts the peer on this machine: through its local
socket if your account can open one, or else at /ip4/127.0.0.1/tcp/9094. Use
--host or a saved context to select another peer. If you list several
addresses, or a host name has several, the program tries each one until a peer
responds.

Commands that exist in the Go release print the same text as that release.
Add "--enc table" for tables, or "--enc json" for scripts.
`,
  globals,
  commands: [
    { name: 'id', load: async () => (await import('./commands/id.ts')).IdCommand },
    {
      name: 'peers',
      hiddenAliases: ['member'],
      summary: 'Inspect and manage cluster peers',
      commands: [
        { name: 'ls', load: async () => (await import('./commands/peers/ls.ts')).PeersLsCommand },
        {
          name: 'show',
          isAddition: true,
          load: async () => (await import('./commands/peers/show.ts')).PeersShowCommand
        },
        {
          name: 'invite',
          isAddition: true,
          load: async () => (await import('./commands/peers/invite.ts')).PeersInviteCommand
        },
        { name: 'set', isAddition: true, load: async () => (await import('./commands/peers/set.ts')).PeersSetCommand },
        { name: 'rm', load: async () => (await import('./commands/peers/rm.ts')).PeersRmCommand },
        {
          name: 'cordon',
          isAddition: true,
          load: async () => (await import('./commands/peers/cordon.ts')).PeersCordonCommand
        },
        {
          name: 'release',
          isAddition: true,
          load: async () => (await import('./commands/peers/release.ts')).PeersReleaseCommand
        },
        {
          name: 'drain',
          isAddition: true,
          load: async () => (await import('./commands/peers/drain.ts')).PeersDrainCommand
        },
        {
          name: 'maintenance',
          isAddition: true,
          load: async () => (await import('./commands/peers/maintenance.ts')).PeersMaintenanceCommand
        }
      ]
    },
    {
      name: 'overview',
      isAddition: true,
      load: async () => (await import('./commands/overview.ts')).OverviewCommand
    },
    {
      name: 'console',
      isAddition: true,
      load: async () => (await import('./commands/console.ts')).ConsoleCommand
    },
    { name: 'login', isAddition: true, load: async () => (await import('./commands/login.ts')).LoginCommand },
    {
      name: 'logout',
      isAddition: true,
      load: async () => (await import('./commands/logout.ts')).LogoutCommand
    },
    { name: 'safety', isAddition: true, load: async () => (await import('./commands/safety.ts')).SafetyCommand },
    { name: 'add', load: async () => (await import('./commands/add.ts')).AddCommand },
    {
      name: 'get',
      isAddition: true,
      load: async () => (await import('./commands/get.ts')).GetCommand
    },
    { name: 'ls', isAddition: true, load: async () => (await import('./commands/ls.ts')).LsCommand },
    {
      name: 'key',
      isAddition: true,
      summary: 'Manage encryption keys',
      commands: [
        { name: 'add', isAddition: true, load: async () => (await import('./commands/key/add.ts')).KeyAddCommand },
        { name: 'show', isAddition: true, load: async () => (await import('./commands/key/show.ts')).KeyShowCommand },
        {
          name: 'publish',
          isAddition: true,
          load: async () => (await import('./commands/key/publish.ts')).KeyPublishCommand
        },
        { name: 'trust', isAddition: true, load: async () => (await import('./commands/key/trust.ts')).KeyTrustCommand }
      ]
    },
    {
      name: 'pin',
      summary: 'Add, remove and list pins',
      commands: [
        { name: 'add', load: async () => (await import('./commands/pin/add.ts')).PinAddCommand },
        { name: 'rm', load: async () => (await import('./commands/pin/rm.ts')).PinRmCommand },
        {
          name: 'set',
          isAddition: true,
          load: async () => (await import('./commands/pin/set.ts')).PinSetCommand
        },
        {
          name: 'update',
          load: async () => (await import('./commands/pin/update.ts')).PinUpdateCommand
        },
        { name: 'ls', load: async () => (await import('./commands/pin/ls.ts')).PinLsCommand },
        {
          name: 'import',
          isAddition: true,
          load: async () => (await import('./commands/pin/import.ts')).PinImportCommand
        },
        {
          name: 'measure',
          isAddition: true,
          load: async () => (await import('./commands/pin/measure.ts')).PinMeasureCommand
        }
      ]
    },
    {
      name: 'trash',
      isAddition: true,
      summary: 'List, restore and delete removed pins',
      commands: [
        { name: 'ls', isAddition: true, load: async () => (await import('./commands/trash/ls.ts')).TrashLsCommand },
        {
          name: 'restore',
          isAddition: true,
          load: async () => (await import('./commands/trash/restore.ts')).TrashRestoreCommand
        },
        {
          name: 'empty',
          isAddition: true,
          load: async () => (await import('./commands/trash/empty.ts')).TrashEmptyCommand
        }
      ]
    },
    { name: 'status', load: async () => (await import('./commands/status.ts')).StatusCommand },
    {
      name: 'recover',
      hiddenAliases: ['sync'],
      load: async () => (await import('./commands/recover.ts')).RecoverCommand
    },
    { name: 'verify', isAddition: true, load: async () => (await import('./commands/verify.ts')).VerifyCommand },
    { name: 'version', load: async () => (await import('./commands/version.ts')).VersionCommand },
    {
      name: 'health',
      summary: 'Show the health of the cluster',
      commands: [
        {
          name: 'ready',
          isAddition: true,
          load: async () => (await import('./commands/health/ready.ts')).HealthReadyCommand
        },
        {
          name: 'checks',
          isAddition: true,
          load: async () => (await import('./commands/health/checks.ts')).HealthChecksCommand
        },
        {
          name: 'trends',
          isAddition: true,
          load: async () => (await import('./commands/health/trends.ts')).HealthTrendsCommand
        },
        {
          name: 'timeline',
          isAddition: true,
          load: async () => (await import('./commands/health/timeline.ts')).HealthTimelineCommand
        },
        {
          name: 'workers',
          isAddition: true,
          load: async () => (await import('./commands/health/workers.ts')).HealthWorkersCommand
        },
        {
          name: 'graph',
          load: async () => (await import('./commands/health/graph.ts')).HealthGraphCommand
        },
        {
          name: 'metrics',
          load: async () => (await import('./commands/health/metrics.ts')).HealthMetricsCommand
        },
        {
          name: 'alerts',
          load: async () => (await import('./commands/health/alerts.ts')).HealthAlertsCommand
        },
        {
          name: 'bandwidth',
          load: async () => (await import('./commands/health/bandwidth.ts')).HealthBandwidthCommand
        }
      ]
    },
    {
      name: 'ipfs',
      summary: 'Manage the IPFS nodes of the peers',
      commands: [
        { name: 'gc', load: async () => (await import('./commands/ipfs/gc.ts')).IpfsGcCommand },
        {
          name: 'untracked',
          isAddition: true,
          load: async () => (await import('./commands/ipfs/untracked.ts')).IpfsUntrackedCommand
        }
      ]
    },
    {
      name: 'alias',
      isAddition: true,
      summary: 'Manage named deployments and their history',
      commands: [
        { name: 'set', isAddition: true, load: async () => (await import('./commands/alias/set.ts')).AliasSetCommand },
        { name: 'ls', isAddition: true, load: async () => (await import('./commands/alias/ls.ts')).AliasLsCommand },
        {
          name: 'show',
          isAddition: true,
          load: async () => (await import('./commands/alias/show.ts')).AliasShowCommand
        },
        {
          name: 'rollback',
          isAddition: true,
          load: async () => (await import('./commands/alias/rollback.ts')).AliasRollbackCommand
        },
        {
          name: 'share',
          isAddition: true,
          load: async () => (await import('./commands/alias/share.ts')).AliasShareCommand
        },
        { name: 'rm', isAddition: true, load: async () => (await import('./commands/alias/rm.ts')).AliasRmCommand }
      ]
    },
    {
      name: 'policy',
      isAddition: true,
      summary: 'Manage placement policies',
      commands: [
        {
          name: 'add',
          isAddition: true,
          load: async () => (await import('./commands/policy/add.ts')).PolicyAddCommand
        },
        {
          name: 'set',
          isAddition: true,
          load: async () => (await import('./commands/policy/set.ts')).PolicySetCommand
        },
        { name: 'ls', isAddition: true, load: async () => (await import('./commands/policy/ls.ts')).PolicyLsCommand },
        {
          name: 'show',
          isAddition: true,
          load: async () => (await import('./commands/policy/show.ts')).PolicyShowCommand
        },
        { name: 'rm', isAddition: true, load: async () => (await import('./commands/policy/rm.ts')).PolicyRmCommand }
      ]
    },
    {
      name: 'denylist',
      isAddition: true,
      summary: 'Refuse to pin and to serve content',
      commands: [
        {
          name: 'add',
          isAddition: true,
          load: async () => (await import('./commands/denylist/add.ts')).DenylistAddCommand
        },
        {
          name: 'ls',
          isAddition: true,
          load: async () => (await import('./commands/denylist/ls.ts')).DenylistLsCommand
        },
        {
          name: 'rm',
          isAddition: true,
          load: async () => (await import('./commands/denylist/rm.ts')).DenylistRmCommand
        },
        {
          name: 'export',
          isAddition: true,
          load: async () => (await import('./commands/denylist/export.ts')).DenylistExportCommand
        }
      ]
    },
    {
      name: 'rebalance',
      isAddition: true,
      load: async () => (await import('./commands/rebalance.ts')).RebalanceCommand
    },
    {
      name: 'ec',
      isAddition: true,
      summary: 'Manage erasure-coded content',
      commands: [
        { name: 'ls', isAddition: true, load: async () => (await import('./commands/ec/ls.ts')).EcLsCommand },
        { name: 'show', isAddition: true, load: async () => (await import('./commands/ec/show.ts')).EcShowCommand },
        {
          name: 'repair',
          isAddition: true,
          load: async () => (await import('./commands/ec/repair.ts')).EcRepairCommand
        },
        {
          name: 'convert',
          isAddition: true,
          load: async () => (await import('./commands/ec/convert.ts')).EcConvertCommand
        }
      ]
    },
    {
      name: 'state',
      isAddition: true,
      summary: 'Manage the history of the pinset and the records',
      commands: [
        {
          name: 'history',
          isAddition: true,
          load: async () => (await import('./commands/state/history.ts')).StateHistoryCommand
        },
        {
          name: 'accept-loss',
          isAddition: true,
          load: async () => (await import('./commands/state/accept-loss.ts')).StateAcceptLossCommand
        }
      ]
    },
    {
      name: 'webhook',
      isAddition: true,
      summary: 'Manage webhooks',
      commands: [
        {
          name: 'add',
          isAddition: true,
          load: async () => (await import('./commands/webhook/add.ts')).WebhookAddCommand
        },
        { name: 'ls', isAddition: true, load: async () => (await import('./commands/webhook/ls.ts')).WebhookLsCommand },
        { name: 'rm', isAddition: true, load: async () => (await import('./commands/webhook/rm.ts')).WebhookRmCommand },
        {
          name: 'test',
          isAddition: true,
          load: async () => (await import('./commands/webhook/test.ts')).WebhookTestCommand
        }
      ]
    },
    {
      name: 'backup',
      isAddition: true,
      summary: 'Back up and restore the pinset, users, aliases and policies',
      commands: [
        {
          name: 'export',
          isAddition: true,
          load: async () => (await import('./commands/backup/export.ts')).BackupExportCommand
        },
        {
          name: 'restore',
          isAddition: true,
          load: async () => (await import('./commands/backup/restore.ts')).BackupRestoreCommand
        }
      ]
    },
    {
      name: 'user',
      isAddition: true,
      summary: 'Manage users and their quotas',
      commands: [
        { name: 'add', isAddition: true, load: async () => (await import('./commands/user/add.ts')).UserAddCommand },
        { name: 'ls', isAddition: true, load: async () => (await import('./commands/user/ls.ts')).UserLsCommand },
        { name: 'show', isAddition: true, load: async () => (await import('./commands/user/show.ts')).UserShowCommand },
        { name: 'set', isAddition: true, load: async () => (await import('./commands/user/set.ts')).UserSetCommand },
        { name: 'rm', isAddition: true, load: async () => (await import('./commands/user/rm.ts')).UserRmCommand }
      ]
    },
    {
      name: 'token',
      isAddition: true,
      summary: 'Manage access tokens',
      commands: [
        { name: 'add', isAddition: true, load: async () => (await import('./commands/token/add.ts')).TokenAddCommand },
        { name: 'ls', isAddition: true, load: async () => (await import('./commands/token/ls.ts')).TokenLsCommand },
        { name: 'rm', isAddition: true, load: async () => (await import('./commands/token/rm.ts')).TokenRmCommand }
      ]
    },
    { name: 'whoami', isAddition: true, load: async () => (await import('./commands/whoami.ts')).WhoamiCommand },
    {
      name: 'log',
      isAddition: true,
      summary: 'Read peer logs and change log levels',
      commands: [
        {
          name: 'level',
          isAddition: true,
          load: async () => (await import('./commands/log/level.ts')).LogLevelCommand
        },
        { name: 'tail', isAddition: true, load: async () => (await import('./commands/log/tail.ts')).LogTailCommand }
      ]
    },
    {
      name: 'context',
      isAddition: true,
      summary: 'Save how to reach each of your clusters',
      commands: [
        {
          name: 'add',
          isAddition: true,
          load: async () => (await import('./commands/context/add.ts')).ContextAddCommand
        },
        {
          name: 'set',
          isAddition: true,
          load: async () => (await import('./commands/context/set.ts')).ContextSetCommand
        },
        {
          name: 'use',
          isAddition: true,
          load: async () => (await import('./commands/context/use.ts')).ContextUseCommand
        },
        { name: 'ls', isAddition: true, load: async () => (await import('./commands/context/ls.ts')).ContextLsCommand },
        { name: 'rm', isAddition: true, load: async () => (await import('./commands/context/rm.ts')).ContextRmCommand }
      ]
    },
    {
      name: 'config',
      isAddition: true,
      summary: 'Manage saved defaults for global options',
      commands: [
        {
          name: 'set',
          isAddition: true,
          load: async () => (await import('./commands/config/set.ts')).ConfigSetCommand
        },
        { name: 'rm', isAddition: true, load: async () => (await import('./commands/config/rm.ts')).ConfigRmCommand },
        { name: 'ls', isAddition: true, load: async () => (await import('./commands/config/ls.ts')).ConfigLsCommand }
      ]
    },
    {
      name: 'settings',
      isAddition: true,
      load: async () => (await import('./commands/settings.ts')).SettingsCommand
    },
    {
      name: 'completion',
      isAddition: true,
      load: async () => (await import('./commands/completion.ts')).CompletionCommand
    },
    {
      name: 'peer-names',
      isAddition: true,
      load: async () => (await import('./commands/peer-names.ts')).PeerNamesCommand
    },
    { name: 'commands', load: async () => (await import('./commands/commands.ts')).CommandsCommand }
  ],
  defaults: userDefaults,
  hasOneLineErrors: true,
  exits: { usage: 1, noCommand: 0, unknownCommand: 'message' },
  async before(context) {
    const { parseSettings } = await import('./connection/session.ts')
    parseSettings(context.globals)
  }
}
