import { arg, duration, ExitError, LiveLine, string, strings } from '@ipfs-cluster/cli-kit'
import { aliasArg, ifFlag, keepFlag, readAliasName, readVersionFlags, switchFlags } from '../../alias/arguments.ts'
import { aliasPrinter } from '../../alias/printers.ts'
import { waitForAlias } from '../../alias/wait.ts'
import { replicationFlags } from '../../arguments/flags.ts'
import { readMetadata } from '../../arguments/parse.ts'
import { policyFlag, withPolicy } from '../../arguments/policy.ts'
import { CtlCommand } from '../../command.ts'

export class AliasSetCommand extends CtlCommand {
  static override summary = 'Point an alias to new content'
  static override description = `
Pins the content as a new version of the alias, and creates the alias if
necessary. The alias switches when the content has its minimum number of
replicas. Until then, the current version stays in place. To upload files as a
new version, use "add --alias".

With --follow-every, the cluster looks up an IPNS or DNSLink name, and adds a
version for each change. Any later deployment or rollback stops that.

--if is exact only among requests to the same peer. Concurrent requests to
different peers can both succeed, and the same one then wins on all peers.

A version inherits the replication factors or the policy of the previous one.
Content that is already pinned keeps its placement.
`
  static override args = {
    alias: aliasArg,
    target: arg({ required: true, description: 'CID, /ipfs/ path or /ipns/ path' })
  }
  static override flags = {
    keep: keepFlag,
    if: ifFlag,
    'follow-every': duration({ summary: 'interval between lookups of an /ipns/ target, such as 10m' }),
    name: string({ char: 'n', summary: 'description of the version, such as a commit hash' }),
    metadata: strings({ summary: 'metadata of the version as key=value (repeatable)' }),
    ...replicationFlags,
    policy: policyFlag,
    ...switchFlags
  }

  async run(): Promise<number> {
    const { args, flags, given } = this.input(AliasSetCommand)
    const name = readAliasName(args.alias)
    if (!args.target) throw new ExitError('error : specify the CID or the path of the content')
    const version = {
      target: args.target,
      ...readVersionFlags(flags, given),
      follow: given.has('follow-every') ? Math.floor(flags['follow-every'] / 1000) : undefined,
      name: flags.name,
      metadata: readMetadata(flags.metadata),
      replicationFactorMin: flags.replication || flags['replication-min'],
      replicationFactorMax: flags.replication || flags['replication-max']
    }
    return this.ask(async (client, output) => {
      const alias = await client.aliases.set(name, await withPolicy(client, version, flags, given))
      const wait = { timeout: flags['wait-timeout'], line: new LiveLine(this.context.stderr) }
      output.print(aliasPrinter, flags.wait ? await waitForAlias(client, name, alias.requested, wait) : alias)
    })
  }
}
