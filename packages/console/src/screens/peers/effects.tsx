import type { PeerOverview } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { Data } from '../../components/data.tsx'
import { Notes } from '../../components/layout.tsx'
import { State } from '../../components/state.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { withControls } from '../../logic/controls.ts'
import { counted, formatBytes } from '../../logic/format.ts'
import { lossWhileDown, UNKNOWN_LOSS } from '../../logic/loss.ts'
import { client } from '../../state/api.ts'
import { loadLosses } from '../../state/losses.ts'
import { useLoaded } from '../../state/use-loaded.ts'

/** Shows the effect of a peer's outage on pins and writes. */
export function LossEffect({ peer: { id, state }, label }: { peer: PeerOverview; label: string }): JSX.Element {
  const loaded = useLoaded(
    async (signal) => {
      // The peer may have gone down since the dialog was opened.
      const { peers } = await client.value.overview({ signal })
      const isUp = (peers.find((each) => each.id === id)?.state ?? state) === 'up'
      const loss = isUp
        ? (await loadLosses([id], signal)).get(id)
        : lossWhileDown(await client.value.safety({ signal }))
      return { isUp, loss: loss ?? UNKNOWN_LOSS }
    },
    [client.value, id]
  )
  return (
    <Data of={loaded}>
      {({ isUp, loss }) => (
        <>
          <p>
            {isUp ? label : 'The peer does not respond'}: <State tone={loss.tone}>{loss.text}</State>
          </p>
          {loss.blockedWrites.map((reason) => (
            <p key={reason}>
              <State tone="warn">
                <Untrusted text={reason} max={500} />
              </State>
            </p>
          ))}
        </>
      )}
    </Data>
  )
}

/** The pins that a drain has to move, and the known obstacles. */
export function DrainEffect({ peer }: { peer: PeerOverview }): JSX.Element {
  const loaded = useLoaded((signal) => client.value.peerDrainProgress(peer.id, { signal }), [client.value, peer.id])
  return (
    <Data of={loaded}>
      {({ left, size, reasons }) => (
        <>
          <p>
            {counted(left, 'pin')} {size && `(${formatBytes(size.bytes)})`} will move. A pin stays until another peer
            can store it.
          </p>
          <Notes lines={reasons.map(withControls)} />
          <LossEffect peer={peer} label="If you stop the peer before the drain finishes" />
        </>
      )}
    </Data>
  )
}
