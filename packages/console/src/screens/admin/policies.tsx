import { formatGoDuration } from '@ipfs-cluster/api'
import type { Policy, PolicyInfo } from '@ipfs-cluster/api'
import { hasCode } from '@ipfs-cluster/client'
import { ShieldCheck } from 'lucide-preact'
import type { JSX } from 'preact'
import { useRef, useState } from 'preact/hooks'
import { Dialog, DialogButton } from '../../components/dialog.tsx'
import { Checkbox, Field, Select } from '../../components/fields.tsx'
import { Heading, Notes } from '../../components/layout.tsx'
import { ListCard } from '../../components/lists/list-card.tsx'
import { State } from '../../components/state.tsx'
import { formText } from '../../logic/form-text.ts'
import { counted, formatBytes, formatCount } from '../../logic/format.ts'
import { REDUNDANCY_LABELS } from '../../logic/labels.ts'
import { formOfPolicy, policyOfForm, tagLines } from '../../logic/policy-form.ts'
import { can, client } from '../../state/api.ts'
import { linkTo } from '../../state/route.ts'
import { useLoaded } from '../../state/use-loaded.ts'
import { Denylist } from './denylist.tsx'

/** A policy in the editor. The version of a new policy is null. */
interface Edited {
  readonly policy: Policy
  readonly version: string | null
}

const NEW_POLICY: Edited = { policy: { name: '' }, version: null }

/** Placement policies with their compliance, and the denylist. */
export function PoliciesScreen(): JSX.Element {
  const loaded = useLoaded((signal) => client.value.policies.list({ signal }), [client.value])
  // The state lives here and not in the row, so that the input survives if another administrator removes the policy.
  const [edited, setEdited] = useState<Edited>()
  return (
    <>
      <Heading title="Policies" lead="Policies decide how many replicas a pin has, and which peers may store them.">
        {can(WRITE) && (
          <button type="button" class="main" onClick={() => setEdited(NEW_POLICY)}>
            Add policy
          </button>
        )}
      </Heading>
      <ListCard
        of={loaded}
        icon={ShieldCheck}
        empty="There are no policies. Add one to keep replicas in a region, or to spread them across sites."
        name="policies"
        textOf={({ policy }) => policy.name}
        keyOf={({ policy }) => policy.name}
        columns={[
          ['Name', (info) => <PolicyName info={info} />, 'name'],
          ['Rules', ({ policy }) => <Rules policy={policy} />],
          ['Eligible peers', ({ peers }) => formatCount(peers), 'number'],
          ['Pins', ({ usage }) => (usage ? formatCount(usage.pins) : '–'), 'number'],
          ['State', (info) => <Compliance info={info} />]
        ]}
        actions={
          can(WRITE) && ((info) => !info.removed && <PolicyActions info={info} onEdit={() => setEdited(info)} />)
        }
      />
      <Denylist />
      {edited && <PolicyEditor edited={edited} onClose={() => setEdited(undefined)} />}
    </>
  )
}

const WRITE = 'cluster:write'

function PolicyName({ info: { policy, isDefault } }: { info: PolicyInfo }): JSX.Element {
  return (
    <>
      <a href={linkTo('pins', '', { policy: policy.name })}>{policy.name}</a>{' '}
      {isDefault && <span class="badge">default</span>}
    </>
  )
}

function Rules({ policy: { replicas, redundancy, require, forbid, spread, after } }: { policy: Policy }): JSX.Element {
  const min = replicas?.min ?? 0
  const max = replicas?.max ?? 0
  const replicaRange = min === max ? formatCount(max) : `${min} to ${max}`
  const lines = [
    require ? `Required tags: ${tagLines(require).replaceAll('\n', '; ')}` : '',
    forbid ? `Forbidden tags: ${tagLines(forbid).replaceAll('\n', '; ')}` : '',
    spread ? `Spread across at least ${spread.atLeast} values of ${spread.tag}` : '',
    after ? `After ${formatGoDuration(after.age)}: policy ${after.policy}` : ''
  ]
  return (
    <>
      {redundancy ? REDUNDANCY_LABELS[redundancy] : `Replicas: ${replicaRange}`}
      <Notes lines={lines} />
    </>
  )
}

function Compliance({ info: { problems, warnings, usage } }: { info: PolicyInfo }): JSX.Element {
  const state = (): JSX.Element => {
    if (problems.length > 0) return <State tone="bad">cannot be satisfied</State>
    if (usage !== undefined && usage.violations > 0)
      return (
        <State tone="warn">
          <a href={linkTo('peers')}>{counted(usage.violations, 'violation')}</a>
        </State>
      )
    if (usage === undefined || usage.unchecked > 0) return <State tone="unknown">unknown</State>
    return <State tone="good">no violations</State>
  }
  return (
    <>
      {state()}
      <Notes lines={[...problems, ...warnings]} />
    </>
  )
}

function PolicyActions({
  info: {
    policy: { name },
    version,
    isDefault,
    problems
  },
  onEdit
}: {
  info: PolicyInfo
  onEdit: () => void
}): JSX.Element {
  const label = isDefault ? 'Unset default' : 'Make default'
  return (
    <>
      <button type="button" aria-label={`Edit ${name}`} onClick={onEdit}>
        Edit
      </button>
      <DialogButton
        label={label}
        subject={name}
        title={`${label}: ${name}`}
        done="Default policy changed."
        onSubmit={() => client.value.policies.setDefault(isDefault ? '' : name)}
      >
        <p>The default policy applies to new pins that specify neither a policy nor a number of replicas.</p>
        {!isDefault && problems.length > 0 && (
          <>
            <Notes lines={problems} />
            <Checkbox
              label="Make it the default, although new pins fail until it can be satisfied"
              name="force"
              isRequired
            />
          </>
        )}
      </DialogButton>
      <DialogButton
        label="Remove"
        subject={name}
        title={`Remove ${name}?`}
        isDangerous
        done="Policy removed."
        onSubmit={() => client.value.policies.remove(name, { ifVersion: version })}
      >
        <p>You can remove a policy only if it is not in use.</p>
      </DialogButton>
    </>
  )
}

/**
 * Applies a policy only after a dry run of exactly that policy, and only if its stored version is the one that was
 * shown.
 */
function PolicyEditor({ edited, onClose }: { edited: Edited; onClose: () => void }): JSX.Element {
  const [ifVersion, setIfVersion] = useState(edited.version)
  const [theirs, setTheirs] = useState<Policy>()
  const [dryRun, setDryRun] = useState<PolicyInfo>()
  const edits = useRef(0)
  const submit = async (form: FormData): Promise<void> => {
    const policy = policyOfForm((name) => (name === 'name' && edited.policy.name) || formText(form, name))
    const startedAt = edits.current
    try {
      const result = await client.value.policies.set(policy, { ifVersion, dryRun: dryRun === undefined })
      if (edits.current === startedAt) setDryRun(result)
    } catch (error) {
      if (!hasCode(error, 'ERR_POLICY_CHANGED')) throw error
      if (edited.version === null)
        throw new Error('A policy with this name exists. Choose another name, or edit that policy.', { cause: error })
      const current = (await client.value.policies.list()).find(
        (each) => each.policy.name === policy.name && !each.removed
      )
      setIfVersion(current?.version ?? null)
      setTheirs(current?.policy)
      setDryRun(undefined)
      throw new Error(
        current
          ? 'Nothing was saved, because another version of this policy exists. To replace it, repeat the dry run.'
          : 'Nothing was saved, because the policy was removed meanwhile. To create it again, repeat the dry run.',
        { cause: error }
      )
    }
  }
  const onInput = (): void => {
    edits.current++
    setDryRun(undefined)
  }
  const title = edited.version === null ? 'Add policy' : `Edit policy ${edited.policy.name}`
  return (
    <Dialog
      title={title}
      action={dryRun ? 'Apply' : 'Dry run'}
      done={dryRun && 'Policy applied. Existing pins move when you rebalance.'}
      onSubmit={submit}
      onInput={onInput}
      onClose={onClose}
    >
      {edited.version === null && <Field label="Name" name="name" isRequired />}
      <PolicyFields form={formOfPolicy(edited.policy)} />
      <div role="status">
        {theirs && (
          <div class="outcome">
            <b>Version that you would replace</b>
            <br />
            <Rules policy={theirs} />
          </div>
        )}
        {dryRun && <DryRun result={dryRun} />}
      </div>
    </Dialog>
  )
}

function PolicyFields({ form }: { form: Readonly<Record<string, string>> }): JSX.Element {
  const [redundancy, setRedundancy] = useState(form['redundancy'] ?? '')
  const field = (
    name: string,
    label: string,
    placeholder: string,
    type: 'text' | 'number' | 'lines' = 'text'
  ): JSX.Element => <Field label={label} name={name} value={form[name]} type={type} placeholder={placeholder} />
  return (
    <>
      <Select
        label="Redundancy"
        name="redundancy"
        value={redundancy}
        choices={[['', 'Replicas'], ...Object.entries(REDUNDANCY_LABELS)]}
        onChange={setRedundancy}
      />
      {redundancy === '' && (
        <div class="pair">
          {field('min', 'Minimum replicas', '', 'number')}
          {field('max', 'Maximum replicas', '', 'number')}
        </div>
      )}
      <div class="pair">
        {field('require', 'Required tags', 'region=eu,us', 'lines')}
        {field('forbid', 'Forbidden tags', 'disk=hdd', 'lines')}
      </div>
      <div class="pair">
        {field('spreadTag', 'Spread across tag', 'site')}
        {field('spreadAtLeast', 'Minimum different values', '2', 'number')}
      </div>
      <details
        open={form['afterPolicy'] !== '' || form['changesPerHour'] !== '' || form['allowUntrusted'] !== '' || undefined}
      >
        <summary>Transitions and trust</summary>
        <div class="pair">
          <Field
            label="Transition after"
            name="afterAge"
            value={form['afterAge']}
            format="duration"
            placeholder="90d"
          />
          {field('afterPolicy', 'Next policy', 'archive')}
        </div>
        {field('changesPerHour', 'Transitions per hour', '1000', 'number')}
        <Checkbox
          label="Accept the tags of untrusted peers"
          name="allowUntrusted"
          isChecked={form['allowUntrusted'] !== ''}
        />
      </details>
    </>
  )
}

function DryRun({ result: { peers, problems, warnings, plan } }: { result: PolicyInfo }): JSX.Element {
  const { moves = [], blocked = 0, excluded = [], size, isComplete = true } = plan ?? {}
  return (
    <div class="outcome">
      <State tone={problems.length > 0 || blocked > 0 ? 'bad' : 'good'}>
        Dry run: {counted(peers, 'peer is', 'peers are')} eligible.
      </State>
      <p>
        {moves.length === 0
          ? 'No existing pin needs to move.'
          : `Rebalancing would make ${isComplete ? '' : 'more than '}${counted(moves.length, 'move')} (${formatBytes(size?.bytes ?? 0)}).`}
      </p>
      <Notes
        lines={[
          blocked > 0
            ? `${counted(blocked, 'policy violation')} cannot be corrected. Add eligible peers, or change the policy.`
            : '',
          excluded.length > 0
            ? `The plan leaves out ${counted(excluded.length, 'peer')} without a storage report.`
            : '',
          ...problems,
          ...warnings
        ]}
      />
    </div>
  )
}
