import { cidToText, ownerLabels } from '@ipfs-cluster/api'
import type { SizedPin } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import type { JSX } from 'preact'
import { useLayoutEffect, useState } from 'preact/hooks'
import { Dialog } from '../../components/dialog.tsx'
import { choicesOf, Field, Select } from '../../components/fields.tsx'
import { Notes } from '../../components/layout.tsx'
import { State } from '../../components/state.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { formText } from '../../logic/form-text.ts'
import { counted, formatCount } from '../../logic/format.ts'
import { FACTOR_LABELS } from '../../logic/labels.ts'
import { messageOf, withFactorHint } from '../../logic/message.ts'
import { bulkChangesOf } from '../../logic/pin-form.ts'
import { settleAll } from '../../logic/settle-all.ts'
import type { Rejection } from '../../logic/settle-all.ts'
import { can, client, requireLoginFor } from '../../state/api.ts'
import { usePolicyNames } from '../../state/names.ts'
import { notify, notifyOfWarning } from '../../state/notices.ts'
import { unpin, UnpinFields } from './remove-pin.tsx'

type Selected = Pick<SizedPin, 'cid' | 'name' | 'owners'>

/** The selected pins of a page. */
export interface PinSelection {
  readonly pins: readonly Selected[]
  readonly has: (pin: Selected) => boolean
  readonly set: (pins: readonly Selected[], isSelected: boolean) => void
}

/** @param page - the selection is cleared when this changes, so that no action affects pins of another page */
export function useSelection(page: string): PinSelection {
  const [pins, setPins] = useState<readonly Selected[]>([])
  useLayoutEffect(() => setPins([]), [page])
  const isIn = (list: readonly Selected[], { cid }: Selected): boolean => list.some((each) => each.cid.equals(cid))
  return {
    pins,
    has: (pin) => isIn(pins, pin),
    set: (changed, isSelected) =>
      setPins((before) => [...before.filter((pin) => !isIn(changed, pin)), ...(isSelected ? changed : [])])
  }
}

interface Outcome {
  readonly total: number
  readonly failures: readonly Rejection<Selected>[]
}

/** The maximum number of pins that a confirmation lists by name. */
const MAX_LISTED = 8

/** Retries, edits or removes the selected pins. Pins that fail stay selected, and are listed with the reason. */
export function BulkActions({ selection, onDone }: { selection: PinSelection; onDone: () => void }): JSX.Element {
  const { pins } = selection
  const [dialog, setDialog] = useState<'edit' | 'unpin'>()
  const [outcome, setOutcome] = useState<Outcome>()
  const close = (): void => setDialog(undefined)
  const run = async (action: (cid: CID) => Promise<unknown>, done: (count: number) => string): Promise<void> => {
    const failures = await settleAll(pins, ({ cid }) => action(cid))
    selection.set(
      pins.filter((pin) => !failures.some(({ item }) => item === pin)),
      false
    )
    setOutcome(failures.length === 0 ? undefined : { total: pins.length, failures })
    if (failures.length < pins.length) notify(done(pins.length - failures.length))
    failures.forEach(({ error }) => requireLoginFor(error))
    close()
    onDone()
  }
  const edit = async (form: FormData): Promise<void> => {
    const changes = bulkChangesOf((name) => formText(form, name))
    if (Object.keys(changes).length === 0) throw new Error('Fill in at least one field.')
    const warnings: string[] = []
    const change = async (cid: CID): Promise<void> => {
      const { warning } = await withFactorHint(client.value.pinSet(cid, changes), changes, FACTOR_LABELS)
      if (warning !== undefined) warnings.push(warning)
    }
    await run(change, (number: number) => `${counted(number, 'pin')} updated.`)
    const [first, ...others] = warnings
    notifyOfWarning({
      warning: others.length === 0 ? first : `${first}. ${counted(others.length, 'other pin')} had a warning too`
    })
  }
  return (
    <>
      {pins.length > 0 && (
        <div class="bulk buttons">
          <b>{counted(pins.length, 'pin')} selected</b>
          <button
            type="button"
            onClick={() =>
              void run(
                (cid) => client.value.recover(cid),
                (number: number) => `${counted(number, 'pin')} will be retried.`
              )
            }
          >
            Retry
          </button>
          <button type="button" onClick={() => setDialog('edit')}>
            Edit…
          </button>
          <button type="button" class="danger" onClick={() => setDialog('unpin')}>
            Unpin
          </button>
          <button type="button" onClick={() => selection.set(pins, false)}>
            Clear selection
          </button>
        </div>
      )}
      {outcome && (
        <div class="outcome" role="alert">
          <p class="buttons">
            <State tone="bad">
              The action failed for {formatCount(outcome.failures.length)} of {counted(outcome.total, 'pin')}.
            </State>
            <button type="button" onClick={() => setOutcome(undefined)}>
              Close
            </button>
          </p>
          <ul>
            {outcome.failures.map(({ item, error }) => (
              <li key={cidToText(item.cid)}>
                <Untrusted text={labelOf(item)} max={80} />: <Untrusted text={messageOf(error)} max={600} />
              </li>
            ))}
          </ul>
        </div>
      )}
      {dialog === 'edit' && (
        <Dialog
          title={`Edit ${counted(pins.length, 'pin')}`}
          action="Save"
          onSubmit={edit}
          done={undefined}
          onClose={close}
        >
          <EditFields />
        </Dialog>
      )}
      {dialog === 'unpin' && (
        <Dialog
          title={`Unpin ${counted(pins.length, 'pin')}?`}
          action="Unpin"
          isDangerous
          onSubmit={(form) =>
            run(
              (cid) => unpin(cid, form),
              (number: number) => `${counted(number, 'pin')} removed.`
            )
          }
          done={undefined}
          onClose={close}
        >
          <ul>
            {pins.slice(0, MAX_LISTED).map((pin) => (
              <li key={cidToText(pin.cid)}>
                <Untrusted text={labelOf(pin)} max={80} />
                {pin.owners && <Notes lines={[`pinned for ${ownerLabels(pin.owners)}`]} />}
              </li>
            ))}
            {pins.length > MAX_LISTED && <li>and {formatCount(pins.length - MAX_LISTED)} more</li>}
          </ul>
          <UnpinFields />
        </Dialog>
      )}
    </>
  )
}

function EditFields(): JSX.Element {
  const policies = usePolicyNames()
  return (
    <>
      <p>Empty fields keep the value of each pin. Metadata is added to the existing entries.</p>
      {can('cluster:write') && (
        <div class="pair">
          <Field label={FACTOR_LABELS.min} name="min" type="number" />
          <Field label={FACTOR_LABELS.max} name="max" type="number" />
        </div>
      )}
      {policies.length > 0 && (
        <Select label="Policy" name="policy" value="" choices={choicesOf(policies, 'Unchanged')} />
      )}
      <Field label="Expires" name="expiry" type="datetime-local" />
      <Field label="Metadata" name="metadata" type="lines" hint="Enter one key=value pair per line." />
    </>
  )
}

function labelOf({ cid, name }: Selected): string {
  return name || cidToText(cid)
}
