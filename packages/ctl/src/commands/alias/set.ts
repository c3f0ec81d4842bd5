import { escapeControls, retentionText } from '@ipfs-cluster/api'
import type { Alias } from '@ipfs-cluster/api'
import { arg, bool, duration, ExitError, string, strings } from '@ipfs-cluster/cli-kit'
import type { FlagValues } from '@ipfs-cluster/cli-kit'
import {
  aliasArg,
  ifFlag,
  readAliasName,
  readIf,
  readRetention,
  retentionFlags,
  switchFlags
} from '../../alias/arguments.ts'
import { aliasRecord } from '../../get/session.ts'
import { aliasLogPrinter, aliasPrinter, maxAgeText } from '../../output/alias.ts'
import { waitForAlias } from '../../alias/wait.ts'
import { replicationFlags } from '../../arguments/flags.ts'
import { readMetadata, readPath } from '../../arguments/parse.ts'
import { policyFlag, withPolicy } from '../../arguments/policy.ts'
import { CtlCommand } from '../../command.ts'
import type { Output } from '../../output/output.ts'
import { countOf } from '../../output/text/humanize.ts'

const versionFlags = {
  if: ifFlag,
  'follow-every': duration({ summary: 'interval between lookups of an /ipns/ target, such as 10m' }),
  name: string({ char: 'n', summary: 'description of the version, such as a commit hash' }),
  metadata: strings({ form: 'key', summary: 'metadata of the version as key=value (repeatable)' }),
  ...replicationFlags,
  policy: policyFlag,
  ...switchFlags
}

const flags = {
  ...retentionFlags,
  encrypt: bool({ summary: 'refuse plaintext versions, or with --encrypt=false accept them again. Takes no target' }),
  'max-age': duration({
    summary: 'fail a health check if the last successful run is older, such as 26h, or 0 for never. Takes no target'
  }),
  'dry-run': bool({ summary: 'list the versions with the rules that would keep them, and change nothing' }),
  ...versionFlags
}

type Flags = FlagValues<typeof flags>

export class AliasSetCommand extends CtlCommand {
  static override summary = 'Point an alias to new content, or change its rules'
  static override description = `
Pins the target as a new version of the alias, and creates the alias if
necessary. The alias switches when the content has its minimum number of
replicas. Until then, the current version stays in place, and a lower
retention does not apply. If the newest version has the same content, no
version is added. To upload files as a new version, use "add --alias NAME".

Without a target, the command changes the rules of the alias at once. Each
--keep flag changes only its own rule, and any rule can keep a version. To see
which versions a change would remove, add --dry-run.

With --follow-every, the cluster looks up an IPNS or DNSLink name, and adds a
version for each change. Any later deployment or rollback stops that.

--if is exact only among requests to the same peer. Concurrent requests to
different peers can both succeed, and the later one then wins on all peers.

A version inherits the replication factors or the policy of the previous one.
`
  static override args = { alias: aliasArg, target: arg({ description: 'CID, /ipfs/ path or /ipns/ path' }) }
  static override flags = flags

  async run(): Promise<number> {
    const { args, flags, given } = this.input(AliasSetCommand)
    const name = readAliasName(args.alias)
    return args.target === undefined ? this.#change(name, flags, given) : this.#deploy(name, args.target, flags, given)
  }

  #deploy(name: string, target: string, values: Flags, given: ReadonlySet<string>): Promise<number> {
    if (given.has('encrypt'))
      throw new ExitError('error : --encrypt changes a rule, and does not encrypt the target. Omit the target')
    if (given.has('max-age')) throw new ExitError('error : --max-age changes a rule of the alias. Omit the target')
    const version = {
      target: readPath(target),
      ...readRetention(values, given),
      ifCid: readIf(values, given),
      follow: given.has('follow-every') ? Math.floor(values['follow-every'] / 1000) : undefined,
      name: values.name,
      metadata: readMetadata(values.metadata),
      replicationFactorMin: values.replication || values['replication-min'],
      replicationFactorMax: values.replication || values['replication-max']
    }
    const { stderr } = this.context
    return this.ask(async (client, output) => {
      const dryRun = values['dry-run']
      const alias = await client.aliases.set(name, await withPolicy(client, version, values, given), { dryRun })
      if (dryRun) return this.#report(output, alias, dryRun)
      if (alias.warning !== undefined) stderr.write(`warning: ${escapeControls(alias.warning)}\n`)
      const wait = { timeout: values['wait-timeout'], stderr, isLate: alias.warning !== undefined }
      output.print(aliasPrinter, values.wait ? await waitForAlias(client, name, alias.requested, wait) : alias)
    })
  }

  #change(name: string, values: Flags, given: ReadonlySet<string>): Promise<number> {
    const needless = Object.keys(versionFlags).find((flag) => given.has(flag))
    if (needless !== undefined) throw new ExitError(`error : --${needless} needs the CID or the path of the content`)
    const settings = {
      ...readRetention(values, given),
      ...(given.has('encrypt') && { encrypt: values.encrypt }),
      ...(given.has('max-age') && { maxAge: Math.ceil(values['max-age'] / 1000) })
    }
    if (Object.keys(settings).length === 0)
      throw new ExitError('error : specify the CID or the path of the content, or a rule such as --keep-daily')
    return this.ask(async (client, output, hosts) => {
      const dryRun = values['dry-run']
      const local = given.has('encrypt') && !dryRun ? aliasRecord(this.context, hosts, name) : undefined
      // The local record is read first, so that a record that cannot be updated fails the command before the change.
      await local?.read()
      const alias = await client.aliases.change(name, settings, { dryRun })
      await local?.update(() => ({ isEncrypted: values.encrypt }))
      this.#report(output, alias, dryRun)
      if (given.has('max-age') && !dryRun) this.context.stderr.write(`${maxAgeText(alias)}\n`)
    })
  }

  #report(output: Output, alias: Alias, dryRun: boolean): void {
    output.print(dryRun ? aliasLogPrinter : aliasPrinter, alias)
    output.end()
    const { length } = alias.versions.filter(({ state, keptBy }) => state !== 'failed' && keptBy?.length === 0)
    const effect = `${dryRun ? 'would remove' : 'removes'} ${length} of ${countOf(alias.versions.length, 'version')}`
    this.context.stderr.write(`Keeping ${retentionText(alias)} ${effect}.\n`)
  }
}
