import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { parseDuration } from '@ipfs-cluster/api/duration'
import type { PeerOverview } from '@ipfs-cluster/api'
import { formText } from '../logic/form-text.ts'
import { Dialog } from '../components/dialog.tsx'
import { client } from '../state/api.ts'
import { texts } from '../texts/index.ts'
import { DrainEffect, MaintenanceEffect } from './effects.tsx'

const CHOICES = ['maintenance', 'cordon', 'drain', 'uncordon'] as const
type Choice = (typeof CHOICES)[number]

/** Takes a peer out of service, or back, after saying what that means. */
export function ManagePeer({ peer, onClose }: { peer: PeerOverview; onClose: () => void }): JSX.Element {
  const t = texts.value.manage
  const choices = CHOICES.filter((choice) =>
    choice === 'uncordon' ? peer.schedulingState !== '' : choice !== peer.schedulingState
  )
  const [choice, setChoice] = useState<Choice>(peer.schedulingState === '' ? 'maintenance' : 'uncordon')
  return (
    <Dialog
      title={t.title(peer.peername)}
      action={t.actions[choice]}
      isDangerous={choice === 'drain'}
      onSubmit={(form) => apply(peer.id, choice, formText(form, 'for'))}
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
      {choice === 'maintenance' && (
        <label>
          {t.duration}
          <input name="for" placeholder="2h" pattern="(\d+(\.\d+)?[smhdw])+" />
        </label>
      )}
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
