import { parseDuration, SCHEDULING_ACTIONS } from '@ipfs-cluster/api'
import type { PeerOverview } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { Dialog } from '../../components/dialog.tsx'
import { Checkbox, Field } from '../../components/fields.tsx'
import { peerLabel } from '../../components/peer-name.tsx'
import { formText } from '../../logic/form-text.ts'
import { can, client } from '../../state/api.ts'
import { DrainEffect, LossEffect } from './effects.tsx'

const CHOICES = [...SCHEDULING_ACTIONS, 'uncordon'] as const
type Choice = (typeof CHOICES)[number]

const LABELS: Readonly<Record<Choice, readonly [action: string, meaning: string, result: string]>> = {
  maintenance: ['Start maintenance', 'While the peer is down, its pins are not reallocated.', 'under maintenance'],
  cordon: ['Cordon', 'The peer keeps its pins, but receives no new ones.', 'cordoned'],
  drain: ['Drain', 'Moves the pins to other peers, so that you can remove this peer.', 'being drained'],
  uncordon: ['Return to service', 'The peer receives new pins again. Moved pins do not move back.', 'back in service']
}

/**
 * Opens the dialog for a peer, if the caller may change it.
 *
 * @param isDrain - preselects a drain
 */
export function ManageButton({ peer, isDrain = false }: { peer: PeerOverview; isDrain?: boolean }): JSX.Element | null {
  const [opened, setOpened] = useState<PeerOverview>()
  if (!can('cluster:write')) return null
  const peername = peerLabel(peer.id, peer.peername)
  return (
    <>
      <button
        type="button"
        aria-label={isDrain ? undefined : `Manage ${peername}`}
        onClick={() => setOpened({ ...peer, peername })}
      >
        {isDrain ? `Drain ${peername}…` : 'Manage'}
      </button>
      {opened && <ManagePeer peer={opened} isDrain={isDrain} onClose={() => setOpened(undefined)} />}
    </>
  )
}

/** Takes a peer out of service or returns it, and shows the effect first. */
export function ManagePeer({
  peer,
  isDrain,
  onClose
}: {
  peer: PeerOverview
  isDrain: boolean
  onClose: () => void
}): JSX.Element {
  // A drain that has stalled is repeated to allow the minimum of replicas.
  const choices = CHOICES.filter((choice) =>
    choice === 'uncordon' ? peer.schedulingState !== '' : choice === 'drain' || choice !== peer.schedulingState
  )
  const defaultChoice = peer.schedulingState === '' ? 'maintenance' : 'uncordon'
  const [choice, setChoice] = useState<Choice>(isDrain ? 'drain' : defaultChoice)
  const [action, , result] = LABELS[choice]
  return (
    <Dialog
      title={`Manage ${peer.peername}`}
      action={action}
      isDangerous={choice === 'drain'}
      onSubmit={(form) => apply(peer, choice, form)}
      done={`${peer.peername} is ${result}.`}
      onClose={onClose}
    >
      <fieldset>
        <legend class="hidden">Manage {peer.peername}</legend>
        {choices.map((each) => (
          <label key={each} class="choice">
            <input type="radio" name="choice" checked={each === choice} onChange={() => setChoice(each)} />
            <span>
              {LABELS[each][0]}
              <small>{LABELS[each][1]}</small>
            </span>
          </label>
        ))}
      </fieldset>
      {choice === 'maintenance' && (
        <Field label="Duration (optional), such as 2h or 3d" name="for" format="duration" placeholder="2h" />
      )}
      {choice === 'maintenance' && <LossEffect peer={peer} label="While the peer is down" />}
      {choice === 'drain' && (
        <Checkbox name="to-minimum" label="Let pins drop to their minimum of replicas if too few peers remain" />
      )}
      {choice === 'drain' && <DrainEffect peer={peer} />}
    </Dialog>
  )
}

async function apply({ id: peer, schedulingState }: PeerOverview, choice: Choice, form: FormData): Promise<unknown> {
  const api = client.value
  const duration = formText(form, 'for').trim()
  switch (choice) {
    case 'maintenance':
      return api.peerMaintenance(peer, duration === '' ? {} : { for: parseDuration(duration) })
    case 'cordon':
      return api.peerCordon(peer)
    case 'drain':
      return api.peerDrain(peer, { toMinimum: form.has('to-minimum') })
    case 'uncordon':
      return api.peerUncordon(peer, SCHEDULING_ACTIONS.find((each) => each === schedulingState) ?? 'drain')
  }
}
