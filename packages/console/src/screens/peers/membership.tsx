import { parseTags } from '@ipfs-cluster/api'
import type { Invitation, Overview, PeerOverview } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { Dialog, DialogButton, SecretDialog } from '../../components/dialog.tsx'
import { Checkbox, Field } from '../../components/fields.tsx'
import { Identifier } from '../../components/identifier.tsx'
import { peerLabel } from '../../components/peer-name.tsx'
import { State } from '../../components/state.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { formText, wordsOf } from '../../logic/form-text.ts'
import { counted, formatTime } from '../../logic/format.ts'
import { client } from '../../state/api.ts'
import { goTo } from '../../state/route.ts'
import { LossEffect } from './effects.tsx'
import { ManagePeer } from './manage-peer.tsx'

/** Creates an invitation, and shows its command once. */
export function InvitePeer({ allowsFollowers }: { allowsFollowers: boolean }): JSX.Element {
  const [invitation, setInvitation] = useState<Invitation>()
  const invite = async (form: FormData): Promise<void> =>
    setInvitation(await client.value.peerInvite({ tags: tagsIn(form), follower: form.has('follower') }))
  if (invitation !== undefined) {
    return (
      <SecretDialog title="Invite a peer" secret={invitation.command} onClose={() => setInvitation(undefined)}>
        {[
          `Run this command on the new machine before ${formatTime(invitation.expires.toMilliseconds())}. It contains the cluster secret.`,
          ...invitation.notes
        ].map((line) => (
          <p key={line}>
            <Untrusted text={line} max={500} />
          </p>
        ))}
      </SecretDialog>
    )
  }
  return (
    <DialogButton
      label="Invite a peer"
      title="Invite a peer"
      action="Create"
      isMain
      done="Invitation created."
      onSubmit={invite}
    >
      <Field
        label="Tags"
        name="tags"
        placeholder="region=eu"
        hint="Use the tags that the other peers have. Pins are spread over their values."
      />
      {allowsFollowers && <Checkbox label="As a follower, which cannot change pins" name="follower" />}
    </DialogButton>
  )
}

export function TagPeer({ peer }: { peer: PeerOverview }): JSX.Element {
  const old = Object.entries(peer.tags ?? {})
  const save = (form: FormData): Promise<void> => {
    // An empty value removes a tag. Unchanged tags keep following the configuration of the peer.
    const all = { ...Object.fromEntries(old.map(([name]) => [name, ''])), ...tagsIn(form) }
    const changed = Object.entries(all).filter(([name, value]) => peer.tags?.[name] !== value)
    return client.value.peerChange(peer.id, { tags: Object.fromEntries(changed) })
  }
  return (
    <DialogButton label="Edit tags" title={`Tags of ${nameOf(peer)}`} action="Save" done="Tags saved." onSubmit={save}>
      <Field
        label="Tags"
        name="tags"
        value={tagsOf(peer)}
        hint="Such as region=eu, separated by spaces. A removed tag returns to its value in service.json."
      />
    </DialogButton>
  )
}

export function TrustPeer({ peer }: { peer: PeerOverview }): JSX.Element {
  const trust = (): Promise<void> => client.value.peerChange(peer.id, { trust: true })
  return (
    <DialogButton
      label="Trust peer"
      title={`Trust ${nameOf(peer)}?`}
      done="The peer is now trusted."
      isDangerous
      onSubmit={trust}
    >
      <p>The peer can then change all pins and users. Any peer can claim a name, so verify its ID:</p>
      <Identifier text={peer.id} />
    </DialogButton>
  )
}

export function RemovePeer({ peer, overview }: { peer: PeerOverview; overview: Overview }): JSX.Element {
  const [opened, setOpened] = useState<'remove' | 'drain'>()
  const name = nameOf(peer)
  const close = (): void => setOpened(undefined)
  const remove = async (form: FormData): Promise<void> => {
    await client.value.peerRemove(peer.id, { revoke: form.has('revoke') })
    goTo('peers')
  }
  const isRaft = overview.quorum !== undefined
  const isUp = peer.state === 'up'
  return (
    <>
      <button type="button" onClick={() => setOpened('remove')}>
        Remove peer
      </button>
      {opened === 'drain' && <ManagePeer key="drain" peer={{ ...peer, peername: name }} isDrain onClose={close} />}
      {opened === 'remove' && (
        <Dialog
          title={`Remove ${name} from the cluster?`}
          action="Remove peer"
          done={`${name} was removed.`}
          isDangerous
          onSubmit={remove}
          onClose={close}
        >
          <p>
            {isRaft
              ? 'The peer leaves the Raft cluster and shuts down. It must join again to return.'
              : 'The cluster stops reporting this peer. Stop it first, or else revoke it: a peer that is up would return.'}
          </p>
          <LossEffect peer={peer} label="Without the peer" />
          {isUp && peer.allocated > 0 && (
            <p class="buttons">
              <State tone="warn">
                The peer is not drained, and has {counted(peer.allocated, 'pin')}. Drain it first to keep all replicas.
              </State>
              <button type="button" onClick={() => setOpened('drain')}>
                Drain…
              </button>
            </p>
          )}
          <Checkbox
            label="Never trust this peer again (a production cluster always does that)"
            name="revoke"
            isRequired={!isRaft && isUp}
          />
        </Dialog>
      )}
    </>
  )
}

/** The tags of a peer as they are entered, such as `region=eu disk=ssd`. */
export function tagsOf({ tags = {} }: PeerOverview): string {
  return Object.entries(tags)
    .map((pair) => pair.join('='))
    .join(' ')
}

function tagsIn(form: FormData): Record<string, string> {
  return parseTags(wordsOf(formText(form, 'tags')))
}

function nameOf({ id, peername }: PeerOverview): string {
  return peerLabel(id, peername)
}
