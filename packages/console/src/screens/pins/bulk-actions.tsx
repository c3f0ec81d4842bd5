import { cidToText, ownerLabels } from '@ipfs-cluster/api'
import type { SizedPin } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import type { JSX } from 'preact'
import { choicesOf, Field, Select } from '../../components/fields.tsx'
import type { Bulk, BulkAction } from '../../components/lists/bulk-bar.tsx'
import { formText } from '../../logic/form-text.ts'
import { counted } from '../../logic/format.ts'
import { FACTOR_LABELS } from '../../logic/labels.ts'
import { withFactorHint } from '../../logic/message.ts'
import { bulkChangesOf } from '../../logic/pin-form.ts'
import { can, client } from '../../state/api.ts'
import { usePolicyNames } from '../../state/names.ts'
import { notify, notifyOfWarning } from '../../state/notices.ts'
import { unpinning, UnpinFields } from './remove-pin.tsx'

export type SelectedPin = Pick<SizedPin, 'cid' | 'name' | 'owners'>

const retry: BulkAction<SelectedPin> = {
  label: 'Retry',
  start: () => ({
    each: ({ cid }) => client.value.recover(cid),
    report: ({ length }) => notify(`${counted(length, 'pin')} will be retried.`)
  })
}

const edit: BulkAction<SelectedPin> = {
  label: 'Edit…',
  confirm: 'Save',
  fields: () => <EditFields />,
  start(form) {
    const changes = bulkChangesOf((name) => formText(form, name))
    if (Object.keys(changes).length === 0) throw new Error('Fill in at least one field.')
    const warnings: string[] = []
    const change = async (cid: CID): Promise<void> => {
      const { warning } = await withFactorHint(client.value.pinSet(cid, changes), changes)
      if (warning !== undefined) warnings.push(warning)
    }
    return {
      each: ({ cid }) => change(cid),
      report({ length }) {
        notify(`${counted(length, 'pin')} updated.`)
        const [first, ...others] = warnings
        notifyOfWarning({
          warning: others.length === 0 ? first : `${first}. ${counted(others.length, 'other pin')} had a warning too`
        })
      }
    }
  }
}

const unpin: BulkAction<SelectedPin> = {
  label: 'Unpin',
  isDangerous: true,
  fields: (pins) => <UnpinFields cids={pins.map(({ cid }) => cid)} />,
  start: unpinning
}

/** The actions for the selected pins. */
export const PIN_ACTIONS: Bulk<SelectedPin> = {
  noun: ['pin'],
  labelOf: ({ cid, name, owners }) => (name || cidToText(cid)) + (owners ? ` (pinned for ${ownerLabels(owners)})` : ''),
  actions: [retry, edit, unpin]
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
