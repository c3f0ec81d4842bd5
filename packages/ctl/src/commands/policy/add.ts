import { parseJSON, parsePolicy, Policy } from '@ipfs-cluster/api'
import type { VersionedPolicy } from '@ipfs-cluster/api'
import { bool, ExitError, int, string, strings } from '@ipfs-cluster/cli-kit'
import type { FlagValues } from '@ipfs-cluster/cli-kit'
import type { ClusterClient } from '@ipfs-cluster/client'
import { messageOf } from '@ipfs-cluster/runtime'
import { refuseTogether, replicationFlags } from '../../arguments/flags.ts'
import { policyArg, readPolicyName } from '../../arguments/policy.ts'
import { CtlCommand } from '../../command.ts'
import { EXIT } from '../../exit-status.ts'
import { policyChangePrinter } from '../../output/policy.ts'
import { namesFor } from '../../peer-names.ts'
import { openInput } from '../../list/lines.ts'

const REPLICA_FLAGS = Object.keys(replicationFlags)

const RULE = { form: 'pair', empty: 'for no such rule' } as const

const settings = {
  replication: replicationFlags.replication,
  'replication-min': int({ aliases: ['rmin'], summary: 'minimum number of replicas. A new policy defaults to --rmax' }),
  'replication-max': int({ aliases: ['rmax'], summary: 'maximum number of replicas. A new policy defaults to --rmin' }),
  redundancy: string({ summary: 'use erasure coding instead of replicas: standard, strong or max' }),
  require: strings({
    ...RULE,
    summary: 'use only peers with one of these tag values, such as region=eu,ch (repeatable)'
  }),
  forbid: strings({
    ...RULE,
    summary: 'exclude peers with one of these tag values, such as disk=sd-card (repeatable)'
  }),
  spread: string({ ...RULE, summary: 'minimum number of tag values among the replicas of a pin, such as site=2' }),
  after: string({ ...RULE, summary: 'age at which pins get another policy, such as 90d=archive' }),
  'allow-untrusted': bool({ summary: 'accept the tags that untrusted peers report' }),
  'changes-per-hour': int({ default: 1000, summary: 'maximum number of pins to transition or convert each hour' })
}

const flags = {
  ...settings,
  default: bool({ summary: 'make this the default policy' }),
  file: string({ char: 'f', summary: 'read the entire policy from this JSON file (- for standard input)' }),
  'dry-run': bool({ summary: 'show the effect on existing pins without changing the policy' })
}

export class PolicyAddCommand extends CtlCommand {
  static override summary = 'Create a placement policy'
  static override description = `
A placement policy sets the replicas or the redundancy of its pins, and
restricts their peers by their tags. For example:

  ipfs-cluster-ctl policy add eu --rmin 2 --require region=eu --spread site=2

The default policy applies to new pins that specify neither a policy nor
replication options.
`
  static override flags = flags
  static override args = { name: policyArg }

  async run(): Promise<number> {
    const { args, flags, given } = this.input(PolicyAddCommand)
    const name = readPolicyName(args.name)
    refuseTogether(given, 'file', Object.keys(settings))
    refuseTogether(given, 'redundancy', REPLICA_FLAGS)
    return this.ask(async (client, output) => {
      const { policies } = client
      const previous = await this.existing(client, name)
      const policy = given.has('file')
        ? await this.#readFile(name, flags.file)
        : withFlags(previous?.policy ?? { name }, flags, given)
      const dryRun = flags['dry-run']
      // `ifVersion` fails if the policy has changed since it was read, so the printed changes are the real ones.
      const info = await policies.set(policy, { dryRun, ifVersion: previous?.version ?? null })
      const isDefault = given.has('default') ? flags.default : info.isDefault
      if (isDefault !== info.isDefault && !dryRun) await policies.setDefault(isDefault ? name : '')
      const before = previous && { policy: previous.policy, isDefault: info.isDefault }
      output.print(policyChangePrinter(before, await namesFor(client, output)), { ...info, isDefault })
    })
  }

  /** Returns the policy that the flags change, or undefined for a new policy. */
  protected async existing({ policies }: ClusterClient, name: string): Promise<VersionedPolicy | undefined> {
    if (!(await policies.list()).some(({ policy, removed }) => policy.name === name && !removed)) return undefined
    const message = `error : the policy "${name}" already exists. To change it, run "policy set ${name}"`
    throw new ExitError(message, EXIT.refused)
  }

  async #readFile(name: string, path: string): Promise<Policy> {
    const content = (await Array.fromAsync(openInput(path, this.context))).join('')
    try {
      const json = parseJSON(content)
      if (typeof json !== 'object' || Array.isArray(json)) throw new Error('expected a JSON object')
      const policy = parsePolicy({ name, ...json })
      if (policy.name !== name)
        throw new Error(`the file defines the policy "${policy.name}". Change or remove its name`)
      return policy
    } catch (error) {
      throw ExitError.during(`reading ${path}`, messageOf(error))
    }
  }
}

/** Applies the flags on the command line to a policy. An empty value removes a rule. */
function withFlags(policy: Policy, values: FlagValues<typeof settings>, given: ReadonlySet<string>): Policy {
  const min = values.replication || values['replication-min'] || policy.replicas?.min
  const max = values.replication || values['replication-max'] || policy.replicas?.max
  const spread = values.spread !== '' && split('--spread', values.spread, 'site=2', /^([^=]+)=(\d+)$/)
  const after = values.after !== '' && split('--after', values.after, '90d=archive')
  const json = {
    ...Policy.toJSON(policy),
    ...(REPLICA_FLAGS.some((flag) => given.has(flag)) && {
      replicas: { min: min ?? max ?? 0, max: max ?? min ?? 0 },
      redundancy: undefined
    }),
    ...(given.has('redundancy') && { replicas: undefined, redundancy: values.redundancy }),
    ...(given.has('require') && { require: readTags('--require', values.require) }),
    ...(given.has('forbid') && { forbid: readTags('--forbid', values.forbid) }),
    ...(given.has('spread') && { spread: spread ? { tag: spread[0], at_least: Number(spread[1]) } : undefined }),
    ...(given.has('after') && { after: after ? { age: after[0], policy: after[1] } : undefined }),
    ...(given.has('allow-untrusted') && { allow_untrusted: values['allow-untrusted'] || undefined }),
    ...(given.has('changes-per-hour') && { changes_per_hour: values['changes-per-hour'] })
  }
  if (!json.replicas && !json.redundancy) throw new ExitError('error : specify either --replication or --redundancy')
  return parsePolicy(json)
}

/** Parses tag rules. Rejects `a=1,b=2`, which would otherwise be one tag with the value `b=2`. */
function readTags(flag: string, rules: readonly string[]): Record<string, string[]> | undefined {
  if (rules.join('') === '') return undefined
  const tags = new Map<string, string[]>()
  for (const rule of rules) {
    const [tag, values] = split(flag, rule, 'region=eu,ch', /^([^=]+)=([^=,]+(?:,[^=,]+)*)$/)
    tags.set(tag, [...new Set([...(tags.get(tag) ?? []), ...values.split(',').map((value) => value.trim())])])
  }
  return Object.fromEntries(tags)
}

function split(flag: string, pair: string, example: string, pattern = /^([^=]+)=(.+)$/): [string, string] {
  const [, key, value] = pattern.exec(pair) ?? []
  if (key !== undefined && value !== undefined) return [key, value]
  throw new ExitError(`error : invalid value ${JSON.stringify(pair)} for ${flag}. Use a value such as ${example}.`)
}
