import { cidToText, displayName } from '@ipfs-cluster/api'
import type { BlockingPinInfo, DrainProgressInfo, PeerId } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { ActionButton } from '../../components/action-button.tsx'
import { Bar } from '../../components/bar.tsx'
import { Data } from '../../components/data.tsx'
import { DialogButton } from '../../components/dialog.tsx'
import { Card, Notes } from '../../components/layout.tsx'
import { peerLabel, PeerName } from '../../components/peer-name.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { withControls } from '../../logic/controls.ts'
import { counted } from '../../logic/format.ts'
import { can, client } from '../../state/api.ts'
import { linkTo } from '../../state/route.ts'
import { useLoaded } from '../../state/use-loaded.ts'

/** Lists the peers that are being drained, with their progress. */
export function Drains({ names, only }: { names: ReadonlyMap<PeerId, string>; only?: PeerId }): JSX.Element | null {
  const loaded = useLoaded(loadDrains, [client.value])
  const drains = loaded.value?.filter(({ peer }) => only === undefined || peer === only) ?? []
  if (drains.length === 0 && loaded.error === undefined) return null
  return (
    <Card title="Drains">
      <Data of={loaded}>
        {() => drains.map((drain) => <Drain key={drain.peer} drain={drain} name={names.get(drain.peer) ?? ''} />)}
      </Data>
    </Card>
  )
}

function Drain({ drain, name }: { drain: DrainProgressInfo; name: string }): JSX.Element {
  const { peer, total, left, reasons, blocking } = drain
  const lacksPeers = [...reasons, ...blocking.map(({ reason }) => reason)].some((text) => text.includes('--to-minimum'))
  return (
    <div>
      <div class="buttons">
        <PeerName id={peer} name={name} /> <Bar used={total - left} total={total} isProgress />
        {left === 0 ? (
          'drained, safe to remove'
        ) : (
          <a href={linkTo('pins', '', { peer })}>{counted(left, 'pin')} left</a>
        )}
        {can('cluster:write') && lacksPeers && (
          <DialogButton
            label="Allow the minimum of replicas"
            title={`Drain ${peerLabel(peer, name)} with fewer replicas?`}
            isDangerous
            done="The drain continues."
            onSubmit={() => client.value.peerDrain(peer, { toMinimum: true })}
          >
            <p>A pin that no other peer can take loses this replica, as long as it keeps its minimum.</p>
          </DialogButton>
        )}
        {can('cluster:write') && (
          <ActionButton
            label="Cancel drain"
            action={() => client.value.peerUncordon(peer, 'drain')}
            done="Drain canceled."
          />
        )}
      </div>
      <Notes
        lines={reasons.filter((text) => !blocking.some(({ cid }) => text.includes(cidToText(cid)))).map(withControls)}
      />
      {blocking.map((pin) => (
        <BlockingPin key={cidToText(pin.cid)} pin={pin} />
      ))}
    </div>
  )
}

function BlockingPin({ pin: { cid, reason } }: { pin: BlockingPinInfo }): JSX.Element {
  const { value } = useLoaded((signal) => client.value.allocation(cid, { owners: true, signal }), [client.value], {
    pause: Infinity
  })
  return (
    <div class="note">
      <a href={linkTo('pin', cidToText(cid))}>
        <Untrusted text={(value && displayName(value)) || cidToText(cid)} max={80} />
      </a>
      : <Untrusted text={withControls(reason)} max={500} />
    </div>
  )
}

export async function loadDrains(signal: AbortSignal): Promise<readonly DrainProgressInfo[]> {
  const schedulingStates = await client.value.schedulingStates({ signal })
  const drained = schedulingStates.filter(({ kind }) => kind === 'drain')
  return Promise.all(drained.map(({ peer }) => client.value.peerDrainProgress(peer, { signal })))
}
