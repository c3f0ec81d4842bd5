import { formatGoDuration, Policy, PolicyInfo } from '@ipfs-cluster/api'
import type { NameOf } from '../peer-names.ts'
import type { Block, Columns, Details, Printer } from './printer.ts'
import { omissionsOf, storageTable } from './rebalance.ts'
import { countOf } from './text/humanize.ts'
import { sizeSummary } from './text/size-total.ts'

const DAY = 86_400_000

const COLUMNS: Columns = {
  NAME: 'id',
  STORAGE: 'fixed',
  PEERS: 'fixed',
  PINS: 'fixed',
  VIOLATIONS: 'fixed',
  DUE: 'optional',
  RULES: 'note',
  PROBLEMS: 'note'
}

/** Prints the settings of a policy. The JSON is the policy alone, as `policy set --file` reads it. */
export const policyPrinter: Printer<Pick<PolicyInfo, 'policy' | 'isDefault'>> = {
  json: ({ policy }) => Policy.toJSON(policy),
  view: ({ policy, isDefault }) => [
    labeled({ Name: policy.name, ...settingsOf(policy), Default: isDefault ? 'yes' : '' })
  ]
}

/** Prints a policy and its state as a row. */
export const policyInfoPrinter: Printer<PolicyInfo> = {
  json: PolicyInfo.toJSON,
  view(info) {
    const { policy, isDefault, removed, peers, usage, problems, warnings } = info
    const { Storage: storage = '', ...others } = settingsOf(policy)
    const rules = Object.entries(others).flatMap(([label, value]) => (value ? `${label.toLowerCase()} ${value}` : []))
    const name = `${policy.name}${isDefault ? ' (default)' : ''}${removed ? ' (removed)' : ''}`
    const counts = [peers, usage?.pins ?? 'unknown', violationsOf(info), usage?.due ?? 'unknown']
    return [
      { columns: COLUMNS, rows: [[name, storage, ...counts, rules.join('; '), [...problems, ...warnings].join('; ')]] }
    ]
  }
}

/** Prints the result of setting a policy, or of a dry run. @param previous - undefined for a new policy */
export function policyChangePrinter(
  previous: Pick<PolicyInfo, 'policy' | 'isDefault'> | undefined,
  nameOf: NameOf
): Printer<PolicyInfo> {
  return {
    json: PolicyInfo.toJSON,
    view(info) {
      const { policy, peers, usage, problems, warnings, plan } = info
      const [before = {}, settings = {}] = [previous ?? info, info].map((each): Record<string, string> => ({
        ...settingsOf(each.policy),
        Default: each.isDefault ? 'yes' : ''
      }))
      const changed = Object.keys(settings).filter((label) => settings[label] !== before[label])
      for (const label of changed)
        settings[label] = `${settings[label] || 'not set'} (was: ${before[label] || 'not set'})`
      const change = changed.length > 0 ? 'changed' : 'left unchanged'
      const subject =
        plan === undefined ? `The policy "${policy.name}" was` : `Dry run: the policy "${policy.name}" would be`
      const converts = previous !== undefined && previous.policy.redundancy !== policy.redundancy && usage?.pins !== 0
      return [
        `${subject} ${previous === undefined ? 'created' : change}.`,
        '',
        labeled({
          ...settings,
          'Eligible peers': String(peers),
          Pins: String(usage?.pins ?? 'unknown'),
          'Due pins': usage?.due ? `${usage.due} (transitions start automatically)` : '',
          Violations: [violationsOf(info), ...(usage?.examples ?? [])],
          Problems: problems,
          Warnings: [...warnings, converts ? 'existing pins are converted automatically, in addition to any moves' : '']
        }),
        ...movesView(info, nameOf)
      ]
    }
  }
}

function movesView({ plan, usage, problems }: PolicyInfo, nameOf: NameOf): Block[] {
  if (usage?.violations === 0) return []
  if (plan === undefined)
    return problems.length > 0 ? [] : ['', 'To move the existing pins, run "ipfs-cluster-ctl rebalance".']
  return [
    '',
    `Rebalancing would make ${plan.isComplete ? '' : 'more than '}${countOf(plan.moves.length, 'move')}.`,
    ...omissionsOf(plan, nameOf),
    ...sizeSummary('To move', plan.size),
    ...(plan.moves.length === 0 ? [] : ['', storageTable(plan, nameOf)])
  ]
}

function violationsOf({ usage }: PolicyInfo): string {
  if (usage === undefined) return 'unknown'
  return `${usage.violations}${usage.unchecked > 0 ? ` (${usage.unchecked} unchecked)` : ''}`
}

/** The settings by label. Unset settings are empty strings. */
function settingsOf(policy: Policy): Record<string, string> {
  const { spread, after, allowUntrusted, changesPerHour } = policy
  const tags = (rules: Policy['require'] = {}): string =>
    Object.entries(rules)
      .map(([tag, values]) => `${tag}=${values.join()}`)
      .join(' ')
  const age = (time: number): string => (time % DAY === 0 ? `${time / DAY}d` : formatGoDuration(time))
  return {
    Storage: storageOf(policy),
    Require: tags(policy.require),
    Forbid: tags(policy.forbid),
    Spread: spread ? `${spread.tag}=${spread.atLeast}` : '',
    After: after ? `${age(after.age)}=${after.policy}` : '',
    'Untrusted peers': allowUntrusted ? 'allowed' : '',
    'Changes per hour': String(changesPerHour ?? '')
  }
}

function storageOf({ replicas, redundancy }: Policy): string {
  if (replicas === undefined) return `${redundancy} redundancy`
  return `${replicas.min === replicas.max ? '' : `${replicas.min} to `}${countOf(replicas.max, 'replica')}`
}

function labeled(fields: Readonly<Record<string, string | readonly string[]>>): Details {
  return { details: Object.entries(fields).map(([label, value]) => [[label], ...[value].flat()]) }
}
