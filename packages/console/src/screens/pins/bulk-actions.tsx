import { cidToText } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import type { JSX } from 'preact'
import { useLayoutEffect, useState } from 'preact/hooks'
import { Dialog } from '../../components/dialog.tsx'
import { choicesOf, Field, Select } from '../../components/fields.tsx'
import { State } from '../../components/state.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { formText } from '../../logic/form-text.ts'
import { bulkChangesOf } from '../../logic/pin-form.ts'
import { settleAll } from '../../logic/settle-all.ts'
import type { Rejection } from '../../logic/settle-all.ts'
import { can, client, requireLoginFor } from '../../state/api.ts'
import { usePolicyNames } from '../../state/names.ts'
import { notify } from '../../state/notices.ts'
import { texts } from '../../texts/index.ts'
import { messageOf } from '../../texts/message.ts'
import { unpin, UnpinFields } from './remove-pin.tsx'

type Selected = Pick<Pin, 'cid' | 'name'>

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

/** Pins that a confirmation lists by name. */
const MAX_LISTED = 8

/** Retries, edits or removes the selected pins. Pins that fail stay selected, and are listed with the reason. */
export function BulkActions({ selection, onDone }: { selection: PinSelection; onDone: () => void }): JSX.Element {
  const t = texts.value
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
    if (Object.keys(changes).length === 0) throw new Error(t.bulk.nothing)
    await run((cid) => client.value.pinSet(cid, changes), t.bulk.edited)
  }
  return (
    <>
      {pins.length > 0 && (
        <div class="bulk buttons">
          <b>{t.bulk.selected(pins.length)}</b>
          <button type="button" onClick={() => void run((cid) => client.value.recover(cid), t.problems.retried)}>
            {t.pin.retry}
          </button>
          <button type="button" onClick={() => setDialog('edit')}>
            {t.pin.change}
          </button>
          <button type="button" class="danger" onClick={() => setDialog('unpin')}>
            {t.pin.remove}
          </button>
          <button type="button" onClick={() => selection.set(pins, false)}>
            {t.bulk.clear}
          </button>
        </div>
      )}
      {outcome && (
        <div class="outcome" role="alert">
          <p class="buttons">
            <State tone="bad">{t.bulk.failed(outcome.failures.length, outcome.total)}</State>
            <button type="button" onClick={() => setOutcome(undefined)}>
              {t.close}
            </button>
          </p>
          <ul>
            {outcome.failures.map(({ item, error }) => (
              <li key={cidToText(item.cid)}>
                <Untrusted text={labelOf(item)} max={80} />: <Untrusted text={messageOf(error)} max={300} />
              </li>
            ))}
          </ul>
        </div>
      )}
      {dialog === 'edit' && (
        <Dialog
          title={t.bulk.editTitle(pins.length)}
          action={t.pin.save}
          onSubmit={edit}
          done={undefined}
          onClose={close}
        >
          <EditFields />
        </Dialog>
      )}
      {dialog === 'unpin' && (
        <Dialog
          title={t.bulk.unpinTitle(pins.length)}
          action={t.pin.remove}
          isDangerous
          onSubmit={(form) => run((cid) => unpin(cid, form), t.bulk.unpinned)}
          done={undefined}
          onClose={close}
        >
          <ul>
            {pins.slice(0, MAX_LISTED).map((pin) => (
              <li key={cidToText(pin.cid)}>
                <Untrusted text={labelOf(pin)} max={80} />
              </li>
            ))}
            {pins.length > MAX_LISTED && <li>{t.problems.more(pins.length - MAX_LISTED)}</li>}
          </ul>
          <UnpinFields />
        </Dialog>
      )}
    </>
  )
}

function EditFields(): JSX.Element {
  const t = texts.value
  const policies = usePolicyNames()
  return (
    <>
      <p>{t.bulk.editHint}</p>
      {can('cluster:write') && (
        <div class="pair">
          <Field label={t.pin.fields.min} name="min" type="number" />
          <Field label={t.pin.fields.max} name="max" type="number" />
        </div>
      )}
      {policies.length > 0 && (
        <Select label={t.pins.policy} name="policy" value="" choices={choicesOf(policies, t.bulk.unchanged)} />
      )}
      <Field label={t.pin.fields.expiry} name="expiry" type="datetime-local" />
      <Field label={t.pin.fields.metadata} name="metadata" type="lines" hint={t.pin.metadataHint} />
    </>
  )
}

function labelOf({ cid, name }: Selected): string {
  return name || cidToText(cid)
}
