import type { Pin } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { Dialog } from '../../components/dialog.tsx'
import { formText } from '../../logic/form-text.ts'
import { FACTOR_LABELS } from '../../logic/labels.ts'
import { withFactorHint } from '../../logic/message.ts'
import { changesOf, clashOf, formOfPin } from '../../logic/pin-form.ts'
import type { PinForm } from '../../logic/pin-form.ts'
import { can, client } from '../../state/api.ts'
import { notifyOfWarning } from '../../state/notices.ts'

const FIELD_LABELS = {
  name: 'Name',
  ...FACTOR_LABELS,
  expiry: 'Expires',
  metadata: 'Metadata'
}

/** Edits the options of a pin. Concurrent changes by others are kept, and are overwritten only after a confirmation. */
export function ChangePin({ pin, onClose }: { pin: Pin; onClose: () => void }): JSX.Element {
  const [before, setBefore] = useState(() => formOfPin(pin))
  const save = async (form: FormData): Promise<void> => {
    const edited = readForm(form, before)
    const current = formOfPin(await client.value.allocation(pin.cid))
    const clash = clashOf(before, edited, current)
    if (clash !== undefined) {
      setBefore({ ...before, [clash]: current[clash] })
      throw new Error(
        `The pin changed while you were editing: “${FIELD_LABELS[clash]}” is now “${current[clash]}”. Save again to overwrite it.`
      )
    }
    const factors = { replicationFactorMin: Number(edited.min), replicationFactorMax: Number(edited.max) }
    notifyOfWarning(await withFactorHint(client.value.pinSet(pin.cid, changesOf(before, edited)), factors))
  }
  return (
    <Dialog title="Edit pin" action="Save" onSubmit={save} done="Pin updated." onClose={onClose}>
      <label>
        Name
        <input name="name" defaultValue={before.name} />
      </label>
      {can('cluster:write') && (
        <>
          <div class="pair">
            <label>
              {FACTOR_LABELS.min}
              <input name="min" type="number" min="-1" required defaultValue={before.min} />
            </label>
            <label>
              {FACTOR_LABELS.max}
              <input name="max" type="number" min="-1" required defaultValue={before.max} />
            </label>
          </div>
          <p class="hint">Set both to -1 to pin on every peer.</p>
        </>
      )}
      <label>
        Expires
        <input name="expiry" type="datetime-local" defaultValue={before.expiry} />
      </label>
      <label>
        Metadata
        <textarea name="metadata" rows={4} defaultValue={before.metadata} spellcheck={false} />
      </label>
      <p class="hint">Enter one key=value pair per line.</p>
    </Dialog>
  )
}

/** Fields that the role cannot edit keep their values. */
function readForm(form: FormData, before: PinForm): PinForm {
  const read = (field: keyof PinForm): string =>
    form.has(field) ? formText(form, field).replaceAll('\r\n', '\n') : before[field]
  return { name: read('name'), min: read('min'), max: read('max'), expiry: read('expiry'), metadata: read('metadata') }
}
