import { escapeControls, replicationFailure } from '@ipfs-cluster/api'
import { bool, duration, ExitError, int, string, strings } from '@ipfs-cluster/cli-kit'
import type { FlagValues } from '@ipfs-cluster/cli-kit'
import { refuseTogether, replicationFlags, waitFlags } from '../../arguments/flags.ts'
import { policyFlag, withPolicy } from '../../arguments/policy.ts'
import { CtlCommand } from '../../command.ts'
import { givenFactors } from '../../factor-hint.ts'
import { givenOptions } from '../../pin/options.ts'

const MAX_CONCURRENCY = 64

const flags = {
  from: string({ summary: 'source: kubo=URL, cluster=URL, pinning-service=URL, or a file (- for standard input)' }),
  'auth-file': string({ summary: 'file with the credentials of the source, instead of $CLUSTER_IMPORT_AUTH' }),
  label: string({ summary: 'name of the source in the metadata of pins. By default, it is derived from --from' }),
  gateway: string({ summary: 'URL of a trustless gateway to download the content from' }),
  'gateway-auth-file': string({
    summary: 'file with the credentials of the gateway, instead of $CLUSTER_IMPORT_GATEWAY_AUTH'
  }),
  ...replicationFlags,
  policy: policyFlag,
  'keep-replication': bool({ summary: 'give new pins the replication factors that they have in the list or cluster' }),
  metadata: strings({ form: 'key', summary: 'additional metadata of new pins as key=value (repeatable)' }),
  prune: bool({ summary: 'set an expiry on imported pins that the source no longer lists' }),
  'prune-after': duration({ default: '168h', summary: 'duration until pruned pins expire' }),
  force: bool({ summary: 'allow --prune to affect more than 10% of the pins from this source' }),
  'dry-run': bool({ summary: 'print the changes without making them' }),
  ...waitFlags('every pin has its minimum number of replicas or has failed'),
  'stall-timeout': duration({ default: '2m', summary: 'duration without progress after which a request fails' }),
  concurrency: int({ default: 4, summary: `number of parallel downloads and changes, up to ${MAX_CONCURRENCY}` }),
  quiet: bool({ char: 'q', summary: 'print nothing unless there is an error' })
}

export class PinImportCommand extends CtlCommand {
  static override summary = 'Import pins from a node, cluster, pinning service or file'
  static override description = `
Copies the pins of a source with their names and metadata. The peers fetch the
content from the source over IPFS. With --gateway, this command downloads the
content over HTTP, verifies it, and uploads it to the cluster.

  ipfs-cluster-ctl pin import --from kubo=http://127.0.0.1:5001 --wait

Run the command again to resume an import, to retry failed pins, or to keep a
mirror up to date. The replication flags and --policy also apply to the pins of
earlier imports. Any other pin is never changed, but counts as missing if it has
too few replicas.

Credentials have the form TOKEN or basic:USER:PASSWORD. A file has lines of
"CID [NAME]", JSON objects, or CSV with a column "cid". It can be the output of
"ipfs pin ls", or of "pin ls" with "--enc csv" or "--enc json". New pins get no
expiry, policy or sharding from the source, and each such pin is reported.

The exit status is 1 if the listing of the source is incomplete, 2 if content
is missing or pruning was refused, and 62 after --wait-timeout.
`
  static override flags = flags

  async run(): Promise<number> {
    const { argv, flags, given } = this.input(PinImportCommand)
    if (argv.length > 0) throw new ExitError('error : this command takes no arguments. Specify the source with --from')
    checkFlags(flags, given)
    this.#checkFactors(flags)
    const requested = givenOptions({ ...flags, name: '', 'expire-in': '' }, given)
    // Help and completion load every command, and must not load the IPLD codecs.
    const { Destination, Gateway, ignoredWarning, importPins, openSource, Placement, Remote, Report } =
      await import('../../import/index.ts')
    const { 'dry-run': isDryRun, 'stall-timeout': stallTimeout } = flags
    const { env, stderr } = this.context
    const sourceInit = { env, stallTimeout, authVariable: 'CLUSTER_IMPORT_AUTH', authFile: flags['auth-file'] }
    const gatewayInit = {
      env,
      stallTimeout,
      authVariable: 'CLUSTER_IMPORT_GATEWAY_AUTH',
      authFile: flags['gateway-auth-file']
    }
    const gateway = given.has('gateway')
      ? new Gateway(await Remote.open(flags.gateway, '/ipfs', gatewayInit))
      : undefined
    const onIgnored = (columns: readonly string[]): unknown =>
      flags.quiet || stderr.write(`warning: ${escapeControls(ignoredWarning(columns))}\n`)
    const source = await openSource(flags.from, this.context, { ...sourceInit, onIgnored })
    const label = flags.label || source.label
    return this.ask(async (client, output) => {
      const report = new Report(output, stderr, { label, isDryRun, isQuiet: flags.quiet })
      await report.showProgress(async () => {
        const destination = await Destination.open(client, stallTimeout)
        const options = await withPolicy(client, requested, flags, given)
        const stages = given.has('policy') ? await destination.stagesOf(flags.policy) : []
        await importPins({
          source: { ...source, label },
          destination,
          gateway,
          report,
          options,
          keepsFactors: flags['keep-replication'],
          placement: new Placement(destination, givenFactors(flags), stages),
          factorHint: this.factorHint,
          concurrency: flags.concurrency,
          isDryRun,
          prune: flags.prune ? { after: flags['prune-after'], isForced: flags.force } : undefined,
          wait: flags.wait && !isDryRun ? { timeout: flags['wait-timeout'] } : undefined
        })
      })
      report.printSummary()
      return report.status
    })
  }

  /** Refuses an invalid pair once. The peer would refuse it for each pin, and not at all in a dry run. */
  #checkFactors(values: FlagValues<typeof flags>): void {
    const { replicationFactorMin: min = 0, replicationFactorMax: max = 0 } = givenFactors(values)
    const message = min === 0 && max === 0 ? undefined : replicationFailure(min || max, max || min)
    if (message !== undefined)
      throw new ExitError(`error : ${this.factorHint({ code: 'ERR_BAD_REPLICATION_FACTOR', message })}`)
  }
}

function checkFlags(values: FlagValues<typeof flags>, given: ReadonlySet<string>): void {
  const requirements = {
    force: 'prune',
    'prune-after': 'prune',
    'wait-timeout': 'wait',
    'gateway-auth-file': 'gateway'
  }
  for (const [flag, required] of Object.entries(requirements)) {
    if (given.has(flag) && !given.has(required)) throw new ExitError(`error : --${flag} requires --${required}`)
  }
  if (values['keep-replication']) {
    refuseTogether(given, 'keep-replication', [...Object.keys(replicationFlags), 'policy'])
    if (/^(kubo|pinning-service)=/.test(values.from))
      throw new ExitError('error : this source has no replication factors. Omit --keep-replication')
  }
  for (const flag of ['prune-after', 'stall-timeout'] as const) {
    if (values[flag] <= 0) throw new ExitError(`error : --${flag} must be positive`)
  }
  if (values.concurrency < 1 || values.concurrency > MAX_CONCURRENCY)
    throw new ExitError(`error : --concurrency must be between 1 and ${MAX_CONCURRENCY}`)
  if (given.has('label') && !/^[\w.:[\]-]{1,300}$/.test(values.label))
    throw new ExitError('error : invalid label. Use up to 300 letters, digits and characters of "._:-[]"')
  if (values.prune && values.label === '' && /^(-$|\/dev\/(stdin|fd\/)|\/proc\/)/.test(values.from))
    throw new ExitError('error : a pipe does not identify its source. To use --prune, name the source with --label')
}
