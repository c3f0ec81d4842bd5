import type { PeerId } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { Data } from '../../components/data.tsx'
import { Notes } from '../../components/layout.tsx'
import { State } from '../../components/state.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { counted, formatBytes } from '../../logic/format.ts'
import { client } from '../../state/api.ts'
import { loadLosses } from '../../state/losses.ts'
import { useLoaded } from '../../state/use-loaded.ts'

/** Shows the effect of a peer's outage on pins and writes. */
export function LossEffect({ peer, label }: { peer: PeerId; label: string }): JSX.Element {
  const loaded = useLoaded(async (signal) => (await loadLosses([peer], signal)).get(peer), [client.value, peer])
  return (
    <Data of={loaded}>
      {(loss) => (
        <>
          <p>
            {label}: <State tone={loss?.tone ?? 'unknown'}>{loss?.text}</State>
          </p>
          {loss?.blockedWrites.map((reason) => (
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
export function DrainEffect({ peer }: { peer: PeerId }): JSX.Element {
  // Counting the pins of the peer reads the pinset, so the count is not refreshed.
  const loaded = useLoaded((signal) => client.value.peerDrainProgress(peer, { signal }), [client.value, peer], {
    isRenewed: false
  })
  return (
    <Data of={loaded}>
      {({ left, size, reasons }) => (
        <>
          <p>
            {counted(left, 'pin')} {size && `(${formatBytes(size.bytes)})`} will move. A pin stays until another peer
            can store it.
          </p>
          <Notes lines={reasons} />
          <LossEffect peer={peer} label="If you stop the peer before the drain finishes" />
        </>
      )}
    </Data>
  )
}
