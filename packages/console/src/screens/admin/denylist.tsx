import { cidToText, tryParseCid } from '@ipfs-cluster/api'
import { Ban } from 'lucide-preact'
import type { JSX } from 'preact'
import { DialogButton } from '../../components/dialog.tsx'
import { Checkbox, Field } from '../../components/fields.tsx'
import { Heading } from '../../components/layout.tsx'
import { ListCard } from '../../components/list-card.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { formText } from '../../logic/form-text.ts'
import { take } from '../../logic/take.ts'
import { ageInCluster } from '../../state/ages.ts'
import { can, client } from '../../state/api.ts'
import { notify } from '../../state/notices.ts'
import { useLoaded } from '../../state/use-loaded.ts'
import { texts } from '../../texts/index.ts'

const WRITE = 'cluster:write'

/** The CIDs that the cluster refuses to pin and to serve. */
export function DenylistScreen(): JSX.Element {
  const t = texts.value
  const loaded = useLoaded((signal) => take(client.value.denylist.list({ signal })), [client.value])
  return (
    <>
      <Heading title={t.screens.denylist} lead={t.denylist.lead}>
        {can(WRITE) && (
          <DialogButton
            label={t.denylist.add}
            title={t.denylist.add}
            isMain
            isDangerous
            done={t.denylist.added}
            onSubmit={deny}
          >
            <Field label={t.pins.cid} name="cid" placeholder="bafy…" isRequired />
            <Field label={t.pin.why} name="reason" hint={t.denylist.reasonHint} />
            <Checkbox label={t.denylist.unpin} name="unpin" />
          </DialogButton>
        )}
      </Heading>
      <ListCard
        of={loaded}
        icon={Ban}
        empty={t.denylist.none}
        command="denylist ls"
        keyOf={({ cid }) => cidToText(cid)}
        columns={[
          [t.pins.cid, ({ cid }) => cidToText(cid), 'cid'],
          [t.pin.why, ({ reason }) => <Untrusted text={reason} max={300} />, 'name'],
          [t.pin.created, ({ created }) => ageInCluster(created.toMilliseconds())]
        ]}
        actions={
          can(WRITE) &&
          (({ cid }) => (
            <DialogButton
              label={t.remove}
              subject={cidToText(cid)}
              title={t.removeNamed(cidToText(cid))}
              isDangerous
              done={t.denylist.removed}
              onSubmit={() => client.value.denylist.remove(cid)}
            >
              <p>{t.denylist.removeMeaning}</p>
            </DialogButton>
          ))
        }
      />
    </>
  )
}

async function deny(form: FormData): Promise<void> {
  const t = texts.value
  const cid = tryParseCid(formText(form, 'cid').trim())
  if (cid === undefined) throw new Error(t.pin.badCid)
  const { pinned } = await client.value.denylist.add(cid, {
    reason: formText(form, 'reason') || undefined,
    unpin: form.has('unpin')
  })
  if (pinned.length > 0) notify(t.denylist.stillPinned(pinned.length), true)
}
