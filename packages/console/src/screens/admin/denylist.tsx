import { cidToText, tryParseCidOrRootPath } from '@ipfs-cluster/api'
import { Ban } from 'lucide-preact'
import type { JSX } from 'preact'
import { DialogButton } from '../../components/dialog.tsx'
import { Checkbox, Field } from '../../components/fields.tsx'
import { Identifier } from '../../components/identifier.tsx'
import { Heading } from '../../components/layout.tsx'
import { ListCard } from '../../components/list-card.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { formText } from '../../logic/form-text.ts'
import { counted } from '../../logic/format.ts'
import { take } from '../../logic/take.ts'
import { ageInCluster } from '../../state/ages.ts'
import { can, client } from '../../state/api.ts'
import { notify } from '../../state/notices.ts'
import { useLoaded } from '../../state/use-loaded.ts'

const WRITE = 'cluster:write'

/** The CIDs that the cluster refuses to pin and to serve. */
export function Denylist(): JSX.Element {
  const loaded = useLoaded((signal) => take(client.value.denylist.list({ signal })), [client.value])
  return (
    <>
      <Heading
        isSection
        title="Denylist"
        lead="The cluster refuses to pin and to serve these CIDs. Rules from .deny files are not listed."
      >
        {can(WRITE) && (
          <DialogButton
            label="Deny content"
            title="Deny content"
            isMain
            isDangerous
            done="Content denied."
            onSubmit={deny}
          >
            <Field label="CID" name="cid" placeholder="bafy…" isRequired />
            <Field label="Reason" name="reason" hint="Users do not see the reason." />
            <Checkbox label="Also unpin the content, so that the peers can delete it" name="unpin" />
          </DialogButton>
        )}
      </Heading>
      <ListCard
        of={loaded}
        icon={Ban}
        empty="No content is denied."
        command="denylist ls"
        keyOf={({ cid }) => cidToText(cid)}
        columns={[
          ['CID', ({ cid }) => <Identifier text={cidToText(cid)} isShort />],
          ['Reason', ({ reason }) => <Untrusted text={reason} max={300} />, 'name'],
          ['Added', ({ created }) => ageInCluster(created.toMilliseconds())]
        ]}
        actions={
          can(WRITE) &&
          (({ cid }) => (
            <DialogButton
              label="Remove"
              subject={cidToText(cid)}
              title={`Remove ${cidToText(cid)}?`}
              isDangerous
              done="Entry removed."
              onSubmit={() => client.value.denylist.remove(cid)}
            >
              <p>The cluster accepts and serves this content again. Removed pins are not restored.</p>
            </DialogButton>
          ))
        }
      />
    </>
  )
}

async function deny(form: FormData): Promise<void> {
  const cid = tryParseCidOrRootPath(formText(form, 'cid').trim())
  if (cid === undefined) throw new Error('This is not a valid CID.')
  const { pinned } = await client.value.denylist.add(cid, {
    reason: formText(form, 'reason') || undefined,
    unpin: form.has('unpin')
  })
  if (pinned.length > 0)
    notify(
      `The content is denied, but still stored: ${counted(pinned.length, 'pin is', 'pins are')} not removed.`,
      true
    )
}
