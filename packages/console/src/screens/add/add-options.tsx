import { POLICY_KEY, REDUNDANCIES } from '@ipfs-cluster/api'
import type { AddParams } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { Select } from '../../components/fields.tsx'
import type { Choices } from '../../components/fields.tsx'
import { Card } from '../../components/layout.tsx'
import { FACTOR_LABELS, REDUNDANCY_LABELS } from '../../logic/labels.ts'
import { readFactor } from '../../logic/pin-form.ts'
import { can } from '../../state/api.ts'
import { usePolicyNames } from '../../state/names.ts'

/** Placement and alias of new content, as the texts of their fields. */
export interface AddOptions {
  /** Empty, `replicas`, a redundancy level, or `policy:` with a name. A policy decides the replicas itself. */
  readonly protection: string
  readonly min: string
  readonly max: string
  readonly alias: string
}

export const NO_OPTIONS: AddOptions = { protection: '', min: '2', max: '3', alias: '' }

const POLICY_PREFIX = 'policy:'

export function AddOptionFields({
  options,
  onChange
}: {
  options: AddOptions
  onChange: (options: AddOptions) => void
}): JSX.Element {
  const policies = usePolicyNames().map((name) => [POLICY_PREFIX + name, `Policy ${name}`] as const)
  // The operator decides the placement of a user's pins, so only operators get the explicit choices.
  const explicit: Choices = can('cluster:write') ? [['replicas', 'Replicas'], ...Object.entries(REDUNDANCY_LABELS)] : []
  const choices: Choices = [['', 'Default of the cluster'], ...policies, ...explicit]
  return (
    <Card title="Options">
      <div class="toolbar options">
        {choices.length > 1 && (
          <Select
            label="Redundancy"
            value={options.protection}
            choices={choices}
            onChange={(protection) => onChange({ ...options, protection })}
          />
        )}
        {options.protection === 'replicas' &&
          (['min', 'max'] as const).map((factor) => (
            <label key={factor}>
              {FACTOR_LABELS[factor]}
              <input
                type="number"
                min="-1"
                value={options[factor]}
                onInput={({ currentTarget }) => onChange({ ...options, [factor]: currentTarget.value })}
              />
            </label>
          ))}
        {can('aliases:write') && (
          <label>
            Alias (optional)
            <input
              placeholder="www"
              spellcheck={false}
              value={options.alias}
              onInput={({ currentTarget }) => onChange({ ...options, alias: currentTarget.value })}
            />
          </label>
        )}
      </div>
      <p class="hint">
        The options apply to content that you add from now on. With an alias, all that you choose at once becomes one
        version.
      </p>
    </Card>
  )
}

/** The parameters that the options set. @throws Error if a number of replicas is invalid */
export function addParamsOf({ protection, min, max, alias }: AddOptions): Partial<AddParams> {
  const redundancy = REDUNDANCIES.find((level) => level === protection)
  return {
    ...(protection.startsWith(POLICY_PREFIX) && { metadata: { [POLICY_KEY]: protection.slice(POLICY_PREFIX.length) } }),
    ...(protection === 'replicas' && {
      replicationFactorMin: readFactor(min, FACTOR_LABELS.min),
      replicationFactorMax: readFactor(max, FACTOR_LABELS.max)
    }),
    ...(redundancy && { redundancy }),
    ...(alias.trim() !== '' && { alias: { name: alias.trim() } })
  }
}
