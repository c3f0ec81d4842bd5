import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import type { Pin } from '@ipfs-cluster/api'
import { formText } from '../../logic/form-text.ts'
import { changesOf, clashOf, formOfPin } from '../../logic/pin-form.ts'
import type { PinForm } from '../../logic/pin-form.ts'
import { Dialog } from '../../components/dialog.tsx'
import { can, client } from '../../state/api.ts'
import { texts } from '../../texts/index.ts'

/** Changes the options of a pin. Changes that others make meanwhile are kept, and replaced only after a question. */
export function ChangePin({ pin, onClose }: { pin: Pin; onClose: () => void }): JSX.Element {
  const t = texts.value.pin
  const [before, setBefore] = useState(() => formOfPin(pin))
  const save = async (form: FormData): Promise<void> => {
    const edited = readForm(form, before)
    const current = formOfPin(await client.value.allocation(pin.cid))
    const clash = clashOf(before, edited, current)
    if (clash !== undefined) {
      setBefore({ ...before, [clash]: current[clash] })
      throw new Error(t.clash(t.fields[clash], current[clash]))
    }
    await client.value.pinSet(pin.cid, changesOf(before, edited))
  }
  return (
    <Dialog title={t.changeTitle} action={t.save} onSubmit={save} done={t.changed} onClose={onClose}>
      <label>
        {t.fields.name}
        <input name="name" defaultValue={before.name} />
      </label>
      {can('cluster:write') && (
        <>
          <div class="pair">
            <label>
              {t.fields.min}
              <input name="min" type="number" min="-1" required defaultValue={before.min} />
            </label>
            <label>
              {t.fields.max}
              <input name="max" type="number" min="-1" required defaultValue={before.max} />
            </label>
          </div>
          <p class="hint">{t.everywhereHint}</p>
        </>
      )}
      <label>
        {t.fields.expiry}
        <input name="expiry" type="datetime-local" defaultValue={before.expiry} />
      </label>
      <label>
        {t.fields.metadata}
        <textarea name="metadata" rows={4} defaultValue={before.metadata} spellcheck={false} />
      </label>
      <p class="hint">{t.metadataHint}</p>
    </Dialog>
  )
}

/** Fields that the role cannot edit keep their values. */
function readForm(form: FormData, before: PinForm): PinForm {
  const read = (field: keyof PinForm): string =>
    form.has(field) ? formText(form, field).replaceAll('\r\n', '\n') : before[field]
  return { name: read('name'), min: read('min'), max: read('max'), expiry: read('expiry'), metadata: read('metadata') }
}
