import { cidToText } from '@ipfs-cluster/api'
import type { CodedPinInfo } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { Data } from '../../components/data.tsx'
import { Card, Table } from '../../components/layout.tsx'
import { PinLink } from '../../components/pin-link.tsx'
import { State } from '../../components/state.tsx'
import { counted } from '../../logic/format.ts'
import { take } from '../../logic/take.ts'
import { client } from '../../state/api.ts'
import { useLoaded } from '../../state/use-loaded.ts'
import { useVersions } from '../../state/versions.ts'

const MAX_SHOWN = 100

/**
 * Lists the erasure-coded pins that have lost shards.
 *
 * @param count - the number of these pins. A change reloads the list.
 */
export function CodedAtRisk({ count }: { count: number }): JSX.Element {
  const load = (signal: AbortSignal): Promise<CodedPinInfo[]> =>
    take(client.value.codedPins({ signal, atRisk: true }), MAX_SHOWN)
  const loaded = useLoaded(load, [client.value, count])
  const versionsOf = useVersions(loaded.value ?? [])
  return (
    <Card title={`${counted(count, 'erasure-coded pin')} at risk`}>
      <Data of={loaded}>
        {(pins) => (
          <Table
            rows={pins}
            keyOf={({ cid }) => cidToText(cid)}
            columns={[
              ['Name', (pin) => <PinLink pin={pin} versions={versionsOf(pin.cid)} />, 'name'],
              ['State', (pin) => <CodedState pin={pin} />]
            ]}
          />
        )}
      </Data>
    </Card>
  )
}

/** The remaining redundancy of an erasure-coded pin. */
export function CodedState({
  pin: { state, margin, toleratedPeers, promisedPeers }
}: {
  pin: CodedPinInfo
}): JSX.Element {
  if (state === 'unknown') return <State tone="unknown">unknown</State>
  if (state === 'crowded')
    return (
      <State tone="warn">
        tolerates {toleratedPeers} of {promisedPeers} peer failures
      </State>
    )
  const unhealthyTone = margin < 0 ? 'bad' : 'warn'
  return (
    <State tone={state === 'healthy' ? 'good' : unhealthyTone}>
      {margin < 0 ? 'cannot be read until peers are back up' : `can lose ${counted(margin, 'more shard')}`}
    </State>
  )
}
