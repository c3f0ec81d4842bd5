import { RETENTION_RULES, retentionChanges } from '@ipfs-cluster/api'
import type { Alias, AliasVersion, RetentionRule } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { useRef, useState } from 'preact/hooks'
import { Dialog } from '../../components/dialog.tsx'
import { Field } from '../../components/fields.tsx'
import { Notes } from '../../components/layout.tsx'
import { utcTime } from '../../logic/aliases.ts'
import { formText } from '../../logic/form-text.ts'
import { counted } from '../../logic/format.ts'
import { client } from '../../state/api.ts'

const RULE_LABELS: Readonly<Record<RetentionRule, string>> = {
  keep: 'Newest versions',
  keepDaily: 'Days',
  keepWeekly: 'Weeks',
  keepMonthly: 'Months',
  keepYearly: 'Years'
}

/** Shows which versions the rules would remove, before it stores them. */
export function ChangeRetention({ alias }: { alias: Alias }): JSX.Element {
  const [removed, setRemoved] = useState<AliasVersion[]>()
  const edits = useRef(0)
  const submit = async (form: FormData): Promise<void> => {
    const settings = retentionChanges((rule) => Number(formText(form, rule)))
    const dryRun = removed === undefined
    const startedAt = edits.current
    const { versions } = await client.value.aliases.change(alias.name, settings, { dryRun })
    // The preview is of other rules if the user has typed meanwhile.
    if (edits.current !== startedAt) return
    setRemoved(dryRun ? versions.filter(({ state, keptBy }) => state !== 'failed' && keptBy?.length === 0) : undefined)
  }
  const [isOpen, setIsOpen] = useState(false)
  const forget = (): void => {
    edits.current++
    setRemoved(undefined)
  }
  const close = (): void => {
    setIsOpen(false)
    forget()
  }
  return (
    <>
      <button type="button" onClick={() => setIsOpen(true)}>
        Retention
      </button>
      {isOpen && (
        <Dialog
          title={`Retention of ${alias.name}`}
          action={removed === undefined ? 'Preview' : 'Save'}
          isDangerous={removed !== undefined && removed.length > 0}
          done={removed && 'Retention saved.'}
          onSubmit={submit}
          onInput={forget}
          onClose={close}
        >
          <p>Any rule can keep a version. Days and longer periods count only if they have one.</p>
          {RETENTION_RULES.map((rule) => (
            <Field
              key={rule}
              label={RULE_LABELS[rule]}
              name={rule}
              type="number"
              min={rule === 'keep' ? 1 : 0}
              value={String(alias[rule])}
              isRequired
            />
          ))}
          <div role="status">
            {removed && <p>This removes {counted(removed.length, 'version')}.</p>}
            <Notes lines={removed?.map(({ created, version }) => `${utcTime(created)}, version ${version}`) ?? []} />
          </div>
        </Dialog>
      )}
    </>
  )
}
