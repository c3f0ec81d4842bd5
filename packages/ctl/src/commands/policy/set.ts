import { text } from 'node:stream/consumers'
import { parseJSON, parsePolicy } from '@ipfs-cluster/api'
import type { Policy } from '@ipfs-cluster/api'
import { bool, ExitError, int, string, strings } from '@ipfs-cluster/cli-kit'
import type { FlagValues } from '@ipfs-cluster/cli-kit'
import { ApiError } from '@ipfs-cluster/client'
import { messageOf } from '../../arguments/parse.ts'
import { policyArg, readPolicyName } from '../../arguments/policy.ts'
import { CtlCommand } from '../../command.ts'
import { policyChangePrinter } from '../../output/policy.ts'
import { namesFor } from '../../peer-names.ts'
import { openInput } from '../../pin/lines.ts'

const settings = {
  'replication-min': int({ aliases: ['rmin'], summary: 'minimum number of replicas (0 for the same as --rmax)' }),
  'replication-max': int({ aliases: ['rmax'], summary: 'maximum number of replicas (0 for the same as --rmin)' }),
  redundancy: string({ summary: 'use erasure coding instead of replicas: standard, strong or max' }),
  require: strings({ summary: 'use only peers with one of these tag values, such as region=eu,ch (repeatable)' }),
  forbid: strings({ summary: 'exclude peers with one of these tag values, such as disk=sd-card (repeatable)' }),
  spread: string({ summary: 'minimum number of tag values among the replicas of a pin, such as site=2' }),
  after: string({ summary: 'age at which pins get another policy, such as 90d=archive' }),
  'allow-untrusted': bool({ summary: 'accept the tags that untrusted peers report' }),
  'changes-per-hour': int({ default: 1000, summary: 'maximum number of pins to transition or convert each hour' })
}

const flags = {
  ...settings,
  file: string({ char: 'f', summary: 'read the policy from this JSON file (- for standard input)' }),
  'dry-run': bool({ summary: 'show the effect on existing pins without changing the policy' })
}

export class PolicySetCommand extends CtlCommand {
  static override summary = 'Create or replace a placement policy'
  static override description = `
A placement policy sets the replicas or the redundancy of its pins, and
restricts their peers by the tags in informer.tags. For example:

  ipfs-cluster-ctl policy set eu --rmin 2 --require region=eu --spread site=2

The command replaces the entire policy, and prints the changes. Settings that
you omit are removed.

The policy applies to new allocations without a restart. To move existing pins,
run "rebalance --apply". Transitions (--after) and conversions between replicas
and erasure coding start automatically.
`
  static override flags = flags
  static override args = { name: policyArg }

  async run(): Promise<number> {
    const { args, flags, given } = this.input(PolicySetCommand)
    const name = readPolicyName(args.name)
    return this.ask(async (client, output) => {
      const policy = given.has('file') ? await this.#readFile(name, flags.file, given) : readFlags(name, flags, given)
      const previous = await client.policies.get(name).catch((error: unknown) => {
        if (error instanceof ApiError && error.status === 404) return undefined
        throw error
      })
      // The condition guarantees that the printed changes are the real ones.
      const info = await client.policies.set(policy, { dryRun: flags['dry-run'], ifVersion: previous?.version ?? null })
      output.print(policyChangePrinter(previous?.policy, await namesFor(client, output)), info)
    })
  }

  async #readFile(name: string, path: string, given: ReadonlySet<string>): Promise<Policy> {
    const other = Object.keys(settings).find((flag) => given.has(flag))
    if (other !== undefined) throw new ExitError(`error : --file cannot be combined with --${other}`)
    const content = await text(openInput(path, this.context))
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

function readFlags(name: string, values: FlagValues<typeof settings>, given: ReadonlySet<string>): Policy {
  const { 'replication-min': min, 'replication-max': max } = values
  const hasReplicas = given.has('replication-min') || given.has('replication-max')
  if (hasReplicas === given.has('redundancy'))
    throw new ExitError('error : specify either --rmin or --redundancy. This command replaces the entire policy.')
  const spread = given.has('spread') && split('--spread', values.spread, 'site=2', /^([^=]+)=(\d+)$/)
  const after = given.has('after') && split('--after', values.after, '90d=archive')
  return parsePolicy({
    name,
    ...(hasReplicas ? { replicas: { min: min || max, max: max || min } } : { redundancy: values.redundancy }),
    ...(given.has('require') && { require: readTags('--require', values.require) }),
    ...(given.has('forbid') && { forbid: readTags('--forbid', values.forbid) }),
    ...(spread && { spread: { tag: spread[0], at_least: Number(spread[1]) } }),
    ...(after && { after: { age: after[0], policy: after[1] } }),
    ...(values['allow-untrusted'] && { allow_untrusted: true }),
    ...(given.has('changes-per-hour') && { changes_per_hour: values['changes-per-hour'] })
  })
}

/** Rejects `a=1,b=2`, which would otherwise be one tag with the value `b=2`. */
function readTags(flag: string, rules: readonly string[]): Record<string, string[]> {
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
