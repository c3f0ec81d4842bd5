import { parseTags } from '@ipfs-cluster/api'
import type { Invitation, Overview, PeerOverview } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { DialogButton, SecretDialog } from '../../components/dialog.tsx'
import { Checkbox, Field } from '../../components/fields.tsx'
import { peerLabel } from '../../components/peer-name.tsx'
import { State } from '../../components/state.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { formText, wordsOf } from '../../logic/form-text.ts'
import { client } from '../../state/api.ts'
import { goTo } from '../../state/route.ts'
import { formatTime } from '../../texts/format.ts'
import { texts } from '../../texts/index.ts'

/** Creates an invitation, and shows its command once. */
export function InvitePeer({ allowsFollowers }: { allowsFollowers: boolean }): JSX.Element {
  const t = texts.value.membership
  const [invitation, setInvitation] = useState<Invitation>()
  const invite = async (form: FormData): Promise<void> =>
    setInvitation(await client.value.peerInvite({ tags: tagsIn(form), follower: form.has('follower') }))
  if (invitation !== undefined) {
    return (
      <SecretDialog title={t.invite} secret={invitation.command} onClose={() => setInvitation(undefined)}>
        {[t.runBefore(formatTime(invitation.expires.toMilliseconds())), ...invitation.notes].map((line) => (
          <p key={line}>
            <Untrusted text={line} max={500} />
          </p>
        ))}
      </SecretDialog>
    )
  }
  return (
    <DialogButton
      label={t.invite}
      title={t.invite}
      action={texts.value.create}
      isMain
      done={t.invited}
      onSubmit={invite}
    >
      <Field label={texts.value.peer.tags} name="tags" placeholder="region=eu" />
      {allowsFollowers && <Checkbox label={t.asFollower} name="follower" />}
    </DialogButton>
  )
}

export function TagPeer({ peer }: { peer: PeerOverview }): JSX.Element {
  const t = texts.value.membership
  const old = Object.entries(peer.tags ?? {})
  const save = (form: FormData): Promise<void> => {
    // An empty value removes a tag. Unchanged ones keep following the configuration of the peer.
    const all = { ...Object.fromEntries(old.map(([name]) => [name, ''])), ...tagsIn(form) }
    const changed = Object.entries(all).filter(([name, value]) => peer.tags?.[name] !== value)
    return client.value.peerChange(peer.id, { tags: Object.fromEntries(changed) })
  }
  return (
    <DialogButton
      label={t.tag}
      title={t.tagTitle(nameOf(peer))}
      action={texts.value.pin.save}
      done={t.tagged}
      onSubmit={save}
    >
      <Field
        label={texts.value.peer.tags}
        name="tags"
        value={old.map((pair) => pair.join('=')).join(' ')}
        hint={t.tagHint}
      />
    </DialogButton>
  )
}

export function TrustPeer({ peer }: { peer: PeerOverview }): JSX.Element {
  const t = texts.value.membership
  const trust = (): Promise<void> => client.value.peerChange(peer.id, { trust: true })
  return (
    <DialogButton label={t.trust} title={t.trustTitle(nameOf(peer))} done={t.trusted} isDangerous onSubmit={trust}>
      <p>{t.trustMeaning}</p>
      <p class="cid">{peer.id}</p>
    </DialogButton>
  )
}

export function RemovePeer({ peer, overview }: { peer: PeerOverview; overview: Overview }): JSX.Element {
  const t = texts.value.peer
  const name = nameOf(peer)
  const remove = async (form: FormData): Promise<void> => {
    await client.value.peerRemove(peer.id, { revoke: form.has('revoke') })
    goTo('peers')
  }
  return (
    <DialogButton label={t.remove} title={t.removeTitle(name)} done={t.removed(name)} isDangerous onSubmit={remove}>
      <p>{overview.quorum === undefined ? t.removeFromCrdt : t.removeFromRaft}</p>
      {peer.allocated > 0 && (
        <p>
          <State tone="warn">{t.notDrained(peer.allocated)}</State>
        </p>
      )}
      <Checkbox label={texts.value.membership.revoke} name="revoke" />
    </DialogButton>
  )
}

/** Whether the peer that serves the console trusts another one. */
export function Trust({ peer: { trust } }: { peer: PeerOverview }): JSX.Element {
  const t = texts.value.membership.levels
  if (trust === 'untrusted' || trust === 'revoked') return <State tone="warn">{t[trust]}</State>
  return <>{trust === 'follower' ? t.follower : t.trusted}</>
}

function tagsIn(form: FormData): Record<string, string> {
  return parseTags(wordsOf(formText(form, 'tags')))
}

function nameOf({ id, peername }: PeerOverview): string {
  return peerLabel(id, peername)
}
