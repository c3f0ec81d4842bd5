import { formatGoDuration, parseDuration, REDUNDANCIES } from '@ipfs-cluster/api'
import type { Policy } from '@ipfs-cluster/api'
import { FACTOR_LABELS } from './labels.ts'
import { readFactor } from './pin-form.ts'

/** Reads the text of a field. An absent or unchecked field is empty. */
type ReadField = (name: string) => string

/** The fields of the policy editor. */
export function formOfPolicy(policy: Policy): Readonly<Record<string, string>> {
  const { name, replicas, redundancy = '', require, forbid, spread, after, changesPerHour } = policy
  return {
    name,
    redundancy,
    min: String(replicas?.min ?? 2),
    max: String(replicas?.max ?? 3),
    require: tagLines(require),
    forbid: tagLines(forbid),
    spreadTag: spread?.tag ?? '',
    spreadAtLeast: String(spread?.atLeast ?? ''),
    afterAge: after === undefined ? '' : formatGoDuration(after.age),
    afterPolicy: after?.policy ?? '',
    changesPerHour: String(changesPerHour ?? ''),
    allowUntrusted: policy.allowUntrusted === true ? 'on' : ''
  }
}

/**
 * The inverse of {@link formOfPolicy}. Incomplete settings are kept, so that the peer reports them.
 *
 * @throws Error for a malformed number of replicas, duration or tag line
 */
export function policyOfForm(read: ReadField): Policy {
  const text: ReadField = (name) => read(name).trim()
  const has = (...names: string[]): boolean => names.some((name) => text(name) !== '')
  const factor = (name: 'min' | 'max'): number => readFactor(text(name), FACTOR_LABELS[name])
  const redundancy = REDUNDANCIES.filter((level) => level !== 'none').find((level) => level === text('redundancy'))
  return {
    name: text('name'),
    ...(redundancy ? { redundancy } : { replicas: { min: factor('min'), max: factor('max') } }),
    ...(has('require') && { require: readTagLines(text('require')) }),
    ...(has('forbid') && { forbid: readTagLines(text('forbid')) }),
    ...(has('spreadTag', 'spreadAtLeast') && {
      spread: { tag: text('spreadTag'), atLeast: Number(text('spreadAtLeast')) }
    }),
    ...(has('allowUntrusted') && { allowUntrusted: true }),
    ...(has('afterAge', 'afterPolicy') && {
      after: { age: parseDuration(text('afterAge') || '0s'), policy: text('afterPolicy') }
    }),
    ...(has('changesPerHour') && { changesPerHour: Number(text('changesPerHour')) })
  }
}

/** One line of the form `tag=value,value` for each tag. */
export function tagLines(tags: Policy['require'] = {}): string {
  return Object.entries(tags)
    .map(([tag, values]) => `${tag}=${values.join(',')}`)
    .join('\n')
}

function readTagLines(text: string): Record<string, string[]> {
  const tags = new Map<string, string[]>()
  for (const line of text.split('\n').filter((each) => each.trim() !== '')) {
    const [, tag = '', values] = /^\s*([^=\s]+)\s*=(.*)/.exec(line) ?? []
    if (values === undefined) throw new Error(`invalid line ${JSON.stringify(line)}. Write tag=value,value`)
    tags.set(tag, [...(tags.get(tag) ?? []), ...values.split(',').map((value) => value.trim())])
  }
  return Object.fromEntries(tags)
}
