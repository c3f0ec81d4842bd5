import { parseDuration } from '@ipfs-cluster/api'
import type { PeerOverview } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { Dialog } from '../../components/dialog.tsx'
import { Field } from '../../components/fields.tsx'
import { peerLabel } from '../../components/peer-name.tsx'
import { formText } from '../../logic/form-text.ts'
import { can, client } from '../../state/api.ts'
import { texts } from '../../texts/index.ts'
import { DrainEffect, MaintenanceEffect } from './effects.tsx'

const CHOICES = ['maintenance', 'cordon', 'drain', 'uncordon'] as const
type Choice = (typeof CHOICES)[number]

/** Opens the dialog for a peer, if the caller may change it. @param isDrain - preselects a drain */
export function ManageButton({ peer, isDrain = false }: { peer: PeerOverview; isDrain?: boolean }): JSX.Element | null {
  const t = texts.value
  const [opened, setOpened] = useState<PeerOverview>()
  if (!can('cluster:write')) return null
  const peername = peerLabel(peer.id, peer.peername)
  return (
    <>
      <button
        type="button"
        aria-label={isDrain ? undefined : t.peers.manageNamed(peername)}
        onClick={() => setOpened({ ...peer, peername })}
      >
        {isDrain ? t.remedies.drain(peername) : t.peers.manage}
      </button>
      {opened && <ManagePeer peer={opened} isDrain={isDrain} onClose={() => setOpened(undefined)} />}
    </>
  )
}

/** Takes a peer out of service or returns it, and shows the effect first. */
function ManagePeer({
  peer,
  isDrain,
  onClose
}: {
  peer: PeerOverview
  isDrain: boolean
  onClose: () => void
}): JSX.Element {
  const t = texts.value.manage
  const choices = CHOICES.filter((choice) =>
    choice === 'uncordon' ? peer.schedulingState !== '' : choice !== peer.schedulingState
  )
  const [choice, setChoice] = useState<Choice>(
    isDrain ? 'drain' : peer.schedulingState === '' ? 'maintenance' : 'uncordon'
  )
  return (
    <Dialog
      title={t.title(peer.peername)}
      action={t.actions[choice]}
      isDangerous={choice === 'drain'}
      onSubmit={(form) => apply(peer.id, choice, formText(form, 'for').trim())}
      done={t.done[choice](peer.peername)}
      onClose={onClose}
    >
      <fieldset>
        <legend class="hidden">{t.title(peer.peername)}</legend>
        {choices.map((each) => (
          <label key={each} class="choice">
            <input type="radio" name="choice" checked={each === choice} onChange={() => setChoice(each)} />
            <span>
              {t.actions[each]}
              <small>{t.meanings[each](peer.allocated)}</small>
            </span>
          </label>
        ))}
      </fieldset>
      {choice === 'maintenance' && <Field label={t.duration} name="for" format="duration" placeholder="2h" />}
      {choice === 'maintenance' && <MaintenanceEffect peer={peer.id} />}
      {choice === 'drain' && <DrainEffect peer={peer.id} />}
    </Dialog>
  )
}

async function apply(peer: string, choice: Choice, duration: string): Promise<unknown> {
  const api = client.value
  switch (choice) {
    case 'maintenance':
      return api.peerMaintenance(peer, duration === '' ? {} : { for: parseDuration(duration) })
    case 'cordon':
      return api.peerCordon(peer)
    case 'drain':
      return api.peerDrain(peer)
    case 'uncordon':
      return api.peerUncordon(peer)
  }
}
