import { formatGoDuration } from '@ipfs-cluster/api'
import type { Policy, PolicyInfo } from '@ipfs-cluster/api'
import { ApiError } from '@ipfs-cluster/client'
import { ShieldCheck } from 'lucide-preact'
import type { JSX } from 'preact'
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { Dialog, DialogButton } from '../../components/dialog.tsx'
import { Checkbox, Field, Select } from '../../components/fields.tsx'
import { Heading, Notes } from '../../components/layout.tsx'
import { ListCard } from '../../components/list-card.tsx'
import { State } from '../../components/state.tsx'
import { formText } from '../../logic/form-text.ts'
import { formOfPolicy, policyOfForm, tagLines } from '../../logic/policy-form.ts'
import { can, client } from '../../state/api.ts'
import { linkTo } from '../../state/route.ts'
import { useLoaded } from '../../state/use-loaded.ts'
import { formatBytes, formatCount } from '../../texts/format.ts'
import { texts } from '../../texts/index.ts'

/** A policy in the editor. Its version is null if it is new. */
interface Edited {
  readonly policy: Policy
  readonly version: string | null
}

const NEW_POLICY: Edited = { policy: { name: '' }, version: null }

/** Placement policies with their compliance. */
export function PoliciesScreen(): JSX.Element {
  const t = texts.value
  const loaded = useLoaded((signal) => client.value.policies.list({ signal }), [client.value])
  // Here and not in the row, so that the input survives if another administrator removes the policy.
  const [edited, setEdited] = useState<Edited>()
  return (
    <>
      <Heading title={t.screens.policies} lead={t.policies.lead}>
        {can(WRITE) && (
          <button type="button" class="main" onClick={() => setEdited(NEW_POLICY)}>
            {t.policies.add}
          </button>
        )}
      </Heading>
      <ListCard
        of={loaded}
        icon={ShieldCheck}
        empty={t.policies.none}
        command="policy ls"
        keyOf={({ policy }) => policy.name}
        columns={[
          [t.pins.name, (info) => <PolicyName info={info} />, 'name'],
          [t.policies.rules, ({ policy }) => <Rules policy={policy} />],
          [t.policies.peers, ({ peers }) => formatCount(peers), 'number'],
          [t.peers.pins, ({ usage }) => (usage ? formatCount(usage.pins) : '–'), 'number'],
          [t.peers.state, (info) => <Compliance info={info} />]
        ]}
        actions={
          can(WRITE) && ((info) => !info.removed && <PolicyActions info={info} onEdit={() => setEdited(info)} />)
        }
      />
      {edited && <PolicyEditor edited={edited} onClose={() => setEdited(undefined)} />}
    </>
  )
}

const WRITE = 'cluster:write'

function PolicyName({ info: { policy, isDefault } }: { info: PolicyInfo }): JSX.Element {
  return (
    <>
      <a href={linkTo('pins', '', { policy: policy.name })}>{policy.name}</a>{' '}
      {isDefault && <span class="badge">{texts.value.policies.isDefault}</span>}
    </>
  )
}

function Rules({ policy: { replicas, redundancy, require, forbid, spread, after } }: { policy: Policy }): JSX.Element {
  const t = texts.value
  const lines = [
    require ? `${t.policies.require}: ${tagLines(require).replaceAll('\n', '; ')}` : '',
    forbid ? `${t.policies.forbid}: ${tagLines(forbid).replaceAll('\n', '; ')}` : '',
    spread ? t.policies.spreadOver(spread.atLeast, spread.tag) : '',
    after ? t.policies.after(formatGoDuration(after.age), after.policy) : ''
  ]
  return (
    <>
      {redundancy
        ? t.redundancies[redundancy]
        : `${t.pins.replicas}: ${t.pin.range(replicas?.min ?? 0, replicas?.max ?? 0)}`}
      <Notes lines={lines} />
    </>
  )
}

function Compliance({ info: { problems, warnings, usage } }: { info: PolicyInfo }): JSX.Element {
  const t = texts.value
  const state = (): JSX.Element => {
    if (problems.length > 0) return <State tone="bad">{t.policies.unsatisfiable}</State>
    if (usage !== undefined && usage.violations > 0)
      return (
        <State tone="warn">
          <a href={linkTo('rebalancing')}>{t.policies.violations(usage.violations)}</a>
        </State>
      )
    if (usage === undefined || usage.unchecked > 0) return <State tone="unknown">{t.size.unknown}</State>
    return <State tone="good">{t.policies.compliant}</State>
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
    isDefault
  },
  onEdit
}: {
  info: PolicyInfo
  onEdit: () => void
}): JSX.Element {
  const t = texts.value
  const label = isDefault ? t.policies.unsetDefault : t.policies.setDefault
  return (
    <>
      <button type="button" aria-label={`${t.edit} ${name}`} onClick={onEdit}>
        {t.edit}
      </button>
      <DialogButton
        label={label}
        subject={name}
        title={`${label}: ${name}`}
        done={t.policies.defaultSaved}
        onSubmit={() => client.value.policies.setDefault(isDefault ? '' : name)}
      >
        <p>{t.policies.defaultMeaning}</p>
      </DialogButton>
      <DialogButton
        label={t.remove}
        subject={name}
        title={t.removeNamed(name)}
        isDangerous
        done={t.policies.removed}
        onSubmit={() => client.value.policies.remove(name, { ifVersion: version })}
      >
        <p>{t.policies.removeMeaning}</p>
      </DialogButton>
    </>
  )
}

/** Applies a policy only after a dry run of exactly that policy, and only if its stored version is the one that was shown. */
function PolicyEditor({ edited, onClose }: { edited: Edited; onClose: () => void }): JSX.Element {
  const t = texts.value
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
      if (!(error instanceof ApiError && error.status === 412)) throw error
      if (edited.version === null) throw new Error(t.policies.nameTaken, { cause: error })
      const current = (await client.value.policies.list()).find(
        (each) => each.policy.name === policy.name && !each.removed
      )
      setIfVersion(current?.version ?? null)
      setTheirs(current?.policy)
      setDryRun(undefined)
      throw new Error(current ? t.policies.conflict : t.policies.removedMeanwhile, { cause: error })
    }
  }
  const onInput = (): void => {
    edits.current++
    setDryRun(undefined)
  }
  const title = edited.version === null ? t.policies.add : t.policies.editTitle(edited.policy.name)
  return (
    <Dialog
      title={title}
      action={dryRun ? t.policies.apply : t.policies.dryRun}
      done={dryRun && t.policies.applied}
      onSubmit={submit}
      onInput={onInput}
      onClose={onClose}
    >
      {edited.version === null && <Field label={t.pins.name} name="name" isRequired />}
      <PolicyFields form={formOfPolicy(edited.policy)} />
      <div role="status">
        {theirs && (
          <div class="outcome">
            <b>{t.policies.theirs}</b>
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
  const t = texts.value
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
        label={t.addOptions.protection}
        name="redundancy"
        value={redundancy}
        choices={[['', t.pins.replicas], ...Object.entries(t.redundancies)]}
        onChange={setRedundancy}
      />
      {redundancy === '' && (
        <div class="pair">
          {field('min', t.pin.fields.min, '', 'number')}
          {field('max', t.pin.fields.max, '', 'number')}
        </div>
      )}
      <div class="pair">
        {field('require', t.policies.require, 'region=eu,us', 'lines')}
        {field('forbid', t.policies.forbid, 'disk=hdd', 'lines')}
      </div>
      <div class="pair">
        {field('spreadTag', t.policies.spreadTag, 'site')}
        {field('spreadAtLeast', t.policies.spreadAtLeast, '2', 'number')}
      </div>
      <details
        open={form['afterPolicy'] !== '' || form['changesPerHour'] !== '' || form['allowUntrusted'] !== '' || undefined}
      >
        <summary>{t.policies.advanced}</summary>
        <div class="pair">
          <Field
            label={t.policies.afterAge}
            name="afterAge"
            value={form['afterAge']}
            format="duration"
            placeholder="90d"
          />
          {field('afterPolicy', t.policies.afterPolicy, 'archive')}
        </div>
        {field('changesPerHour', t.policies.changesPerHour, '1000', 'number')}
        <Checkbox label={t.policies.allowUntrusted} name="allowUntrusted" isChecked={form['allowUntrusted'] !== ''} />
      </details>
    </>
  )
}

function DryRun({ result: { peers, problems, warnings, plan } }: { result: PolicyInfo }): JSX.Element {
  const t = texts.value
  const { moves = [], blocked = 0, size, isComplete = true } = plan ?? {}
  const element = useRef<HTMLDivElement>(null)
  // Otherwise, a second Enter would apply the policy before the result is read.
  useLayoutEffect(() => element.current?.focus(), [])
  return (
    <div ref={element} class="outcome" tabIndex={-1}>
      <State tone={problems.length > 0 || blocked > 0 ? 'bad' : 'good'}>{t.policies.eligible(peers)}</State>
      <p>
        {moves.length === 0
          ? t.policies.noMoves
          : t.policies.moves(moves.length, formatBytes(size?.bytes ?? 0), isComplete)}
      </p>
      <Notes lines={[blocked > 0 ? t.rebalancing.blocked(blocked) : '', ...problems, ...warnings]} />
    </div>
  )
}
