import { cidToText } from '@ipfs-cluster/api'
import type { CodedPinInfo } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { Data } from '../../components/data.tsx'
import { Card, Table } from '../../components/layout.tsx'
import { PinLink } from '../../components/pin-link.tsx'
import { State } from '../../components/state.tsx'
import { take } from '../../logic/take.ts'
import { client } from '../../state/api.ts'
import { useLoaded } from '../../state/use-loaded.ts'
import { texts } from '../../texts/index.ts'

const MAX_SHOWN = 100

/** Erasure-coded items that have lost shards. @param count - when it changes, they are listed again */
export function CodedAtRisk({ count }: { count: number }): JSX.Element {
  const t = texts.value
  const load = (signal: AbortSignal): Promise<CodedPinInfo[]> =>
    take(client.value.codedItems({ signal, atRisk: true }), MAX_SHOWN)
  const loaded = useLoaded(load, [client.value, count], { isRenewed: false })
  return (
    <Card title={t.coded.title(count)}>
      <Data of={loaded}>
        {(items) => (
          <Table
            rows={items}
            keyOf={({ cid }) => cidToText(cid)}
            columns={[
              [t.pins.name, (item) => <PinLink pin={item} />, 'name'],
              [t.peers.state, (item) => <CodedState item={item} />]
            ]}
          />
        )}
      </Data>
    </Card>
  )
}

/** The remaining redundancy of an erasure-coded pin. */
export function CodedState({
  item: { state, margin, toleratedPeers, promisedPeers }
}: {
  item: CodedPinInfo
}): JSX.Element {
  const t = texts.value
  if (state === 'unknown') return <State tone="unknown">{t.losses.unknown}</State>
  if (state === 'crowded') return <State tone="warn">{t.coded.crowded(toleratedPeers, promisedPeers)}</State>
  return <State tone={state === 'healthy' ? 'good' : margin < 0 ? 'bad' : 'warn'}>{t.coded.margin(margin)}</State>
}
