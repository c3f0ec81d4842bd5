import { cidToText, tryParseCidOrRootPath } from '@ipfs-cluster/api'
import type { Alias, Denial } from '@ipfs-cluster/api'
import { Ban } from 'lucide-preact'
import type { CID } from 'multiformats/cid'
import { equals } from 'multiformats/hashes/digest'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { Data } from '../../components/data.tsx'
import { Dialog, DialogButton } from '../../components/dialog.tsx'
import { Checkbox, Field } from '../../components/fields.tsx'
import { Identifier } from '../../components/identifier.tsx'
import { Heading, Notes } from '../../components/layout.tsx'
import { removal } from '../../components/lists/bulk-bar.tsx'
import { ListCard } from '../../components/lists/list-card.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { versionsWith } from '../../logic/aliases.ts'
import type { NamedVersion } from '../../logic/aliases.ts'
import { withControls } from '../../logic/controls.ts'
import { formText } from '../../logic/form-text.ts'
import { counted } from '../../logic/format.ts'
import { newestFirst } from '../../logic/newest-first.ts'
import { take } from '../../logic/take.ts'
import { ageInCluster } from '../../state/ages.ts'
import { can, client } from '../../state/api.ts'
import { notify } from '../../state/notices.ts'
import { useLoaded } from '../../state/use-loaded.ts'
import { AliasUses } from '../pins/alias-uses.tsx'

const WRITE = 'cluster:write'

const ACCEPTED = 'The cluster accepts and serves this content again. Removed pins are not restored.'

const REMOVE = removal<Denial>(
  'Remove',
  ACCEPTED,
  ({ cid }) => client.value.denylist.remove(cid),
  (count) => `${counted(count, 'entry', 'entries')} removed.`
)

/** The CIDs that the cluster refuses to pin and to serve. */
export function Denylist(): JSX.Element {
  const loaded = useLoaded(
    async (signal) => newestFirst(await take(client.value.denylist.list({ signal })), ({ created }) => created),
    [client.value]
  )
  return (
    <>
      <Heading
        isSection
        title="Denylist"
        lead="The cluster refuses to pin and to serve these CIDs. Rules from .deny files are not listed."
      >
        {can(WRITE) && <Deny />}
      </Heading>
      <ListCard
        of={loaded}
        icon={Ban}
        empty="No content is denied."
        name="denied CIDs"
        textOf={({ cid, reason }) => `${cidToText(cid)} ${reason}`}
        bulk={can(WRITE) && { noun: ['entry', 'entries'], labelOf: ({ cid }) => cidToText(cid), actions: [REMOVE] }}
        keyOf={({ cid }) => cidToText(cid)}
        columns={[
          ['CID', ({ cid }) => <Identifier text={cidToText(cid)} isShort />],
          ['Reason', ({ reason }) => <Untrusted text={reason} max={300} />, 'name'],
          ['Denied', ({ created }) => ageInCluster(created.toMilliseconds())]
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
              <p>{ACCEPTED}</p>
              <DeniedAliases cid={cid} />
            </DialogButton>
          ))
        }
      />
    </>
  )
}

/** Denies content. If aliases use it, the dialog names them first, and asks again. */
function Deny(): JSX.Element {
  const [opened, setOpened] = useState<{ cid?: CID; versions?: readonly NamedVersion[] }>()
  const submit = async (form: FormData): Promise<string | undefined> => {
    const cid = tryParseCidOrRootPath(formText(form, 'cid').trim())
    if (cid === undefined) throw new Error('This is not a valid CID.')
    const versions = versionsWith(await client.value.aliases.list(), (each) => isSameBlock(each, cid))
    if (versions.length > 0 && !cid.equals(opened?.cid)) return void setOpened({ cid, versions })
    const options = { reason: formText(form, 'reason') || undefined, unpin: form.has('unpin') }
    const { pinned, errors = [] } = await client.value.denylist.add(cid, options)
    if (errors.length > 0) notify(`Some peers still store the content. ${withControls(errors.join('; '))}.`, true)
    return pinned.length === 0 ? 'Content denied.' : 'Content denied. It stays pinned, but is not served.'
  }
  return (
    <>
      <button type="button" class="main" onClick={() => setOpened({})}>
        Deny content
      </button>
      {opened && (
        <Dialog
          title="Deny content"
          action="Deny content"
          isDangerous
          done={(text) => text}
          onSubmit={submit}
          onClose={() => setOpened(undefined)}
        >
          <Field label="CID" name="cid" placeholder="bafy…" isRequired />
          <Field label="Reason" name="reason" hint="Users do not see the reason." />
          <Checkbox label="Also unpin the content, so that the peers can delete it" name="unpin" />
          <div role="status">
            {opened.versions && (
              <>
                <AliasUses versions={opened.versions} />
                <p>
                  An alias that serves it goes offline. If you also unpin the content, the alias stays offline after you
                  remove the denial, until you deploy a version or roll back.
                </p>
              </>
            )}
          </div>
        </Dialog>
      )}
    </>
  )
}

/** Names the aliases that return when a denial ends, and those that stay offline. */
function DeniedAliases({ cid }: { cid: CID }): JSX.Element {
  const loaded = useLoaded((signal) => client.value.aliases.list({ signal }), [client.value])
  const lineOf = ({ name, versions }: Alias): string => {
    const version = versions.find((each) => isSameBlock(each.cid, cid))
    if (version?.state === 'current') return `The alias ${name} is served again.`
    const isOffline = version === versions[0] && version?.state === 'failed'
    return isOffline ? `The alias ${name} has lost this content. Deploy a version, or roll back.` : ''
  }
  return <Data of={loaded}>{(aliases) => <Notes lines={aliases.map(lineOf)} />}</Data>
}

/** A denial covers all CIDs with the same hash. */
function isSameBlock(a: CID, b: CID): boolean {
  return equals(a.multihash, b.multihash)
}
