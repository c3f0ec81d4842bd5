import { VERSION } from '@ipfs-cluster/api/version'
import { isGroup } from '@ipfs-cluster/cli-kit'
import type { CommandNode, Program } from '@ipfs-cluster/cli-kit'
import { globals } from './globals.ts'
import type { Globals } from './globals.ts'
import { userDefaults } from './user-defaults.ts'

/** Marks a command, or a group with all its commands, as an addition that the Go release lacks. */
function ours(node: CommandNode<Globals>): CommandNode<Globals> {
  return { ...node, isAddition: true, ...(isGroup(node) && { commands: node.commands.map(ours) }) }
}

const GO_WAIT_FLAGS = ['no-status', 'wait', 'wait-limit', 'wait-timeout']
const GO_PIN_FLAGS = ['name', 'replication-min', 'replication-max', 'allocations', 'expire-in', 'metadata']

/** The flags that commands accept in the Go release (docs/dev/spec/ctl.md#3-commands). */
const GO_FLAGS = {
  global: [
    'host',
    'secret',
    'https',
    'no-check-certificate',
    'encoding',
    'timeout',
    'debug',
    'basic-auth',
    'force-http'
  ],
  pinAdd: [...GO_PIN_FLAGS, ...GO_WAIT_FLAGS, 'replication', 'mode'],
  pinUpdate: [...GO_WAIT_FLAGS, 'name', 'expire-in'],
  add: [
    ...GO_PIN_FLAGS,
    ...['recursive', 'hidden', 'quiet', 'quieter', 'no-stream', 'local', 'no-pin', 'wait', 'wait-timeout'],
    ...['wrap-with-directory', 'format', 'layout', 'chunker', 'raw-leaves', 'cid-version', 'hash', 'nocopy']
  ]
}

const TO_SNAPSHOT = 'To back up a directory, run "ipfs-cluster-ctl add --archive --encrypt --alias NAME DIRECTORY".'
const TO_LIST =
  'Snapshots are the versions of an alias. To list them, run "ipfs-cluster-ctl alias ls", and then "ipfs-cluster-ctl alias show NAME".'

/** The commands of other backup programs. */
const WORD_HINTS = new Map([
  [
    'restore',
    [
      'To restore a snapshot, run "ipfs-cluster-ctl get --archive --encrypt --output DIRECTORY @NAME". If it is not encrypted, omit --encrypt.',
      'For a removed pin, use "trash restore". For a file from "backup export", use "backup restore".'
    ]
  ],
  ['du', ['To sum the sizes of pins, run "ipfs-cluster-ctl pin ls --total". To group them, add --by.']],
  ['df', ['For the free space and its forecast, run "ipfs-cluster-ctl overview".']],
  ['snapshot', [TO_SNAPSHOT, TO_LIST]],
  ['snapshots', [TO_LIST, TO_SNAPSHOT]]
])

/** The program. The commands of the Go release keep its order, which `commands` prints. */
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

To back up a directory, add snapshots with "add --archive --encrypt --alias NAME
DIRECTORY". List them with "alias show NAME", and restore one with "get
@NAME@VERSION".

Commands that exist in the Go release print the same text as that release.
Add "--enc table" for tables, or "--enc json" for scripts.
`,
  globals,
  goGlobals: GO_FLAGS.global,
  sections: {
    'Store and read content': ['add', 'get', 'ls', 'pin', 'status', 'alias', 'key', 'trash'],
    'Check the cluster': ['overview', 'health', 'safety', 'console', 'log', 'settings', 'id', 'version'],
    'Manage peers and storage': ['peers', 'policy', 'rebalance', 'ec', 'ipfs', 'webhook'],
    'Repair and back up': ['recover', 'verify', 'backup', 'state'],
    'Control access': ['user', 'token', 'denylist'],
    'Set up this client': ['login', 'logout', 'whoami', 'context', 'completion']
  },
  commands: [
    { name: 'id', load: async () => (await import('./commands/id.ts')).IdCommand },
    {
      name: 'peers',
      hiddenAliases: ['member'],
      summary: 'Inspect and manage cluster peers',
      commands: [
        { name: 'ls', goFlags: [], load: async () => (await import('./commands/peers/ls.ts')).PeersLsCommand },
        ours({ name: 'show', load: async () => (await import('./commands/peers/show.ts')).PeersShowCommand }),
        ours({ name: 'set', load: async () => (await import('./commands/peers/set.ts')).PeersSetCommand }),
        { name: 'rm', goFlags: [], load: async () => (await import('./commands/peers/rm.ts')).PeersRmCommand },
        ours({ name: 'invite', load: async () => (await import('./commands/peers/invite.ts')).PeersInviteCommand }),
        ours({ name: 'cordon', load: async () => (await import('./commands/peers/cordon.ts')).PeersCordonCommand }),
        ours({ name: 'drain', load: async () => (await import('./commands/peers/drain.ts')).PeersDrainCommand }),
        ours({
          name: 'maintenance',
          load: async () => (await import('./commands/peers/maintenance.ts')).PeersMaintenanceCommand
        }),
        ours({ name: 'release', load: async () => (await import('./commands/peers/release.ts')).PeersReleaseCommand }),
        ours({ name: 'upgrade', load: async () => (await import('./commands/peers/upgrade.ts')).PeersUpgradeCommand })
      ]
    },
    ours({ name: 'overview', load: async () => (await import('./commands/overview.ts')).OverviewCommand }),
    ours({ name: 'console', load: async () => (await import('./commands/console.ts')).ConsoleCommand }),
    ours({ name: 'login', load: async () => (await import('./commands/login.ts')).LoginCommand }),
    ours({ name: 'logout', load: async () => (await import('./commands/logout.ts')).LogoutCommand }),
    ours({ name: 'safety', load: async () => (await import('./commands/safety.ts')).SafetyCommand }),
    { name: 'add', goFlags: GO_FLAGS.add, load: async () => (await import('./commands/add.ts')).AddCommand },
    ours({ name: 'get', load: async () => (await import('./commands/get.ts')).GetCommand }),
    ours({ name: 'ls', load: async () => (await import('./commands/ls.ts')).LsCommand }),
    ours({
      name: 'key',
      summary: 'Manage encryption keys',
      commands: [
        { name: 'add', load: async () => (await import('./commands/key/add.ts')).KeyAddCommand },
        { name: 'show', load: async () => (await import('./commands/key/show.ts')).KeyShowCommand },
        { name: 'publish', load: async () => (await import('./commands/key/publish.ts')).KeyPublishCommand },
        { name: 'trust', load: async () => (await import('./commands/key/trust.ts')).KeyTrustCommand }
      ]
    }),
    {
      name: 'pin',
      summary: 'Add, change, remove and list pins',
      commands: [
        {
          name: 'add',
          goFlags: GO_FLAGS.pinAdd,
          load: async () => (await import('./commands/pin/add.ts')).PinAddCommand
        },
        { name: 'rm', goFlags: GO_WAIT_FLAGS, load: async () => (await import('./commands/pin/rm.ts')).PinRmCommand },
        ours({ name: 'set', load: async () => (await import('./commands/pin/set.ts')).PinSetCommand }),
        {
          name: 'update',
          goFlags: GO_FLAGS.pinUpdate,
          load: async () => (await import('./commands/pin/update.ts')).PinUpdateCommand
        },
        { name: 'ls', goFlags: ['filter'], load: async () => (await import('./commands/pin/ls.ts')).PinLsCommand },
        ours({ name: 'import', load: async () => (await import('./commands/pin/import.ts')).PinImportCommand }),
        ours({ name: 'measure', load: async () => (await import('./commands/pin/measure.ts')).PinMeasureCommand })
      ]
    },
    ours({
      name: 'trash',
      summary: 'List, restore and delete removed pins',
      commands: [
        { name: 'ls', load: async () => (await import('./commands/trash/ls.ts')).TrashLsCommand },
        { name: 'restore', load: async () => (await import('./commands/trash/restore.ts')).TrashRestoreCommand },
        { name: 'empty', load: async () => (await import('./commands/trash/empty.ts')).TrashEmptyCommand }
      ]
    }),
    {
      name: 'status',
      goFlags: ['local', 'filter'],
      load: async () => (await import('./commands/status.ts')).StatusCommand
    },
    {
      name: 'recover',
      hiddenAliases: ['sync'],
      load: async () => (await import('./commands/recover.ts')).RecoverCommand
    },
    ours({ name: 'verify', load: async () => (await import('./commands/verify.ts')).VerifyCommand }),
    { name: 'version', load: async () => (await import('./commands/version.ts')).VersionCommand },
    {
      name: 'health',
      summary: 'Show the health of the cluster',
      commands: [
        ours({ name: 'checks', load: async () => (await import('./commands/health/checks.ts')).HealthChecksCommand }),
        ours({ name: 'ready', load: async () => (await import('./commands/health/ready.ts')).HealthReadyCommand }),
        ours({
          name: 'workers',
          load: async () => (await import('./commands/health/workers.ts')).HealthWorkersCommand
        }),
        {
          name: 'graph',
          goFlags: ['file', 'all-ipfs-peers'],
          load: async () => (await import('./commands/health/graph.ts')).HealthGraphCommand
        },
        { name: 'metrics', load: async () => (await import('./commands/health/metrics.ts')).HealthMetricsCommand },
        { name: 'alerts', load: async () => (await import('./commands/health/alerts.ts')).HealthAlertsCommand },
        { name: 'bandwidth', load: async () => (await import('./commands/health/bandwidth.ts')).HealthBandwidthCommand }
      ]
    },
    {
      name: 'ipfs',
      summary: 'Manage the IPFS nodes of the peers',
      commands: [
        { name: 'gc', goFlags: ['local'], load: async () => (await import('./commands/ipfs/gc.ts')).IpfsGcCommand },
        ours({
          name: 'untracked',
          load: async () => (await import('./commands/ipfs/untracked.ts')).IpfsUntrackedCommand
        })
      ]
    },
    ours({
      name: 'alias',
      summary: 'List and manage snapshots, deployments and their retention',
      commands: [
        { name: 'set', load: async () => (await import('./commands/alias/set.ts')).AliasSetCommand },
        { name: 'ls', load: async () => (await import('./commands/alias/ls.ts')).AliasLsCommand },
        { name: 'show', load: async () => (await import('./commands/alias/show.ts')).AliasShowCommand },
        { name: 'diff', load: async () => (await import('./commands/alias/diff.ts')).AliasDiffCommand },
        { name: 'put', load: async () => (await import('./commands/alias/put.ts')).AliasPutCommand },
        { name: 'mv', load: async () => (await import('./commands/alias/mv.ts')).AliasMvCommand },
        { name: 'rm', load: async () => (await import('./commands/alias/rm.ts')).AliasRmCommand },
        { name: 'publish', load: async () => (await import('./commands/alias/publish.ts')).AliasPublishCommand },
        { name: 'rollback', load: async () => (await import('./commands/alias/rollback.ts')).AliasRollbackCommand },
        { name: 'serve', load: async () => (await import('./commands/alias/serve.ts')).AliasServeCommand },
        { name: 'share', load: async () => (await import('./commands/alias/share.ts')).AliasShareCommand }
      ]
    }),
    ours({
      name: 'policy',
      summary: 'Manage placement policies',
      commands: [
        { name: 'add', load: async () => (await import('./commands/policy/add.ts')).PolicyAddCommand },
        { name: 'ls', load: async () => (await import('./commands/policy/ls.ts')).PolicyLsCommand },
        { name: 'show', load: async () => (await import('./commands/policy/show.ts')).PolicyShowCommand },
        { name: 'set', load: async () => (await import('./commands/policy/set.ts')).PolicySetCommand },
        { name: 'rm', load: async () => (await import('./commands/policy/rm.ts')).PolicyRmCommand }
      ]
    }),
    ours({
      name: 'denylist',
      summary: 'Refuse to pin and to serve content',
      commands: [
        { name: 'add', load: async () => (await import('./commands/denylist/add.ts')).DenylistAddCommand },
        { name: 'ls', load: async () => (await import('./commands/denylist/ls.ts')).DenylistLsCommand },
        { name: 'rm', load: async () => (await import('./commands/denylist/rm.ts')).DenylistRmCommand },
        { name: 'export', load: async () => (await import('./commands/denylist/export.ts')).DenylistExportCommand }
      ]
    }),
    ours({ name: 'rebalance', load: async () => (await import('./commands/rebalance.ts')).RebalanceCommand }),
    ours({
      name: 'ec',
      summary: 'Manage erasure-coded content',
      commands: [
        { name: 'ls', load: async () => (await import('./commands/ec/ls.ts')).EcLsCommand },
        { name: 'show', load: async () => (await import('./commands/ec/show.ts')).EcShowCommand },
        { name: 'repair', load: async () => (await import('./commands/ec/repair.ts')).EcRepairCommand },
        { name: 'convert', load: async () => (await import('./commands/ec/convert.ts')).EcConvertCommand }
      ]
    }),
    ours({
      name: 'state',
      summary: 'Recover from a damaged history of the pinset or the records',
      commands: [
        {
          name: 'accept-loss',
          load: async () => (await import('./commands/state/accept-loss.ts')).StateAcceptLossCommand
        }
      ]
    }),
    ours({
      name: 'webhook',
      summary: 'Manage webhooks (experimental)',
      commands: [
        { name: 'add', load: async () => (await import('./commands/webhook/add.ts')).WebhookAddCommand },
        { name: 'ls', load: async () => (await import('./commands/webhook/ls.ts')).WebhookLsCommand },
        { name: 'rm', load: async () => (await import('./commands/webhook/rm.ts')).WebhookRmCommand },
        { name: 'test', load: async () => (await import('./commands/webhook/test.ts')).WebhookTestCommand }
      ]
    }),
    ours({
      name: 'backup',
      summary: 'Back up and restore the pinset, users, aliases and policies',
      note: `These commands save no files, only the list of pins and the records of the cluster. ${TO_SNAPSHOT}`,
      commands: [
        { name: 'export', load: async () => (await import('./commands/backup/export.ts')).BackupExportCommand },
        { name: 'restore', load: async () => (await import('./commands/backup/restore.ts')).BackupRestoreCommand }
      ]
    }),
    ours({
      name: 'user',
      summary: 'Manage users and their quotas',
      commands: [
        { name: 'add', load: async () => (await import('./commands/user/add.ts')).UserAddCommand },
        { name: 'ls', load: async () => (await import('./commands/user/ls.ts')).UserLsCommand },
        { name: 'show', load: async () => (await import('./commands/user/show.ts')).UserShowCommand },
        { name: 'set', load: async () => (await import('./commands/user/set.ts')).UserSetCommand },
        { name: 'rm', load: async () => (await import('./commands/user/rm.ts')).UserRmCommand }
      ]
    }),
    ours({
      name: 'token',
      summary: 'Manage access tokens',
      commands: [
        { name: 'add', load: async () => (await import('./commands/token/add.ts')).TokenAddCommand },
        { name: 'ls', load: async () => (await import('./commands/token/ls.ts')).TokenLsCommand },
        { name: 'rm', load: async () => (await import('./commands/token/rm.ts')).TokenRmCommand }
      ]
    }),
    ours({ name: 'whoami', load: async () => (await import('./commands/whoami.ts')).WhoamiCommand }),
    ours({
      name: 'log',
      summary: 'Read peer logs and change log levels',
      commands: [
        { name: 'tail', load: async () => (await import('./commands/log/tail.ts')).LogTailCommand },
        { name: 'level', load: async () => (await import('./commands/log/level.ts')).LogLevelCommand }
      ]
    }),
    ours({
      name: 'context',
      summary: 'Save how to reach your clusters, and defaults for options',
      commands: [
        { name: 'add', load: async () => (await import('./commands/context/add.ts')).ContextAddCommand },
        { name: 'ls', load: async () => (await import('./commands/context/ls.ts')).ContextLsCommand },
        { name: 'set', load: async () => (await import('./commands/context/set.ts')).ContextSetCommand },
        { name: 'rm', load: async () => (await import('./commands/context/rm.ts')).ContextRmCommand },
        { name: 'use', load: async () => (await import('./commands/context/use.ts')).ContextUseCommand },
        { name: 'defaults', load: async () => (await import('./commands/context/defaults.ts')).ContextDefaultsCommand }
      ]
    }),
    ours({ name: 'settings', load: async () => (await import('./commands/settings.ts')).SettingsCommand }),
    ours({ name: 'completion', load: async () => (await import('./commands/completion.ts')).CompletionCommand }),
    ours({ name: 'peer-names', load: async () => (await import('./commands/peer-names.ts')).PeerNamesCommand }),
    { name: 'commands', goFlags: [], load: async () => (await import('./commands/commands.ts')).CommandsCommand }
  ],
  wordHints: WORD_HINTS,
  defaults: userDefaults,
  hasOneLineErrors: true,
  exits: { noCommand: 0, unknownCommand: 'message' },
  async before(context) {
    const { parseSettings } = await import('./connection/session.ts')
    parseSettings(context.globals)
  }
}
