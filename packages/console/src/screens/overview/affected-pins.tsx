import type { Overview, ReplicationState } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { Data } from '../../components/data.tsx'
import { Card } from '../../components/layout.tsx'
import { counted, formatCount } from '../../logic/format.ts'
import { client } from '../../state/api.ts'
import { linkTo } from '../../state/route.ts'
import { useLoaded } from '../../state/use-loaded.ts'
import { PinTable } from '../pins/pin-table.tsx'
import { CodedAtRisk } from './coded-at-risk.tsx'
import { Failures } from './failures.tsx'

/** The maximum number of pins that are shown for each state. A link leads to the rest. */
const MAX_SHOWN = 5

/** The pins that have failed, or lack replicas or shards, the most urgent first. */
export function AffectedPins({ overview: { pins, erasure, failedPins = 0 } }: { overview: Overview }): JSX.Element {
  const coded = erasure === undefined ? 0 : erasure.lost + erasure.critical + erasure.reduced + erasure.unknown
  const list = (state: ReplicationState, count: number, label: string): JSX.Element | false =>
    count > 0 && <LackingReplicas state={state} count={count} title={`${counted(count, 'pin')} ${label}`} />
  return (
    <>
      {list('unavailable', pins.unavailable, 'unavailable')}
      {list('under_replicated', pins.underReplicated, 'under-replicated')}
      {list('uncertain', pins.uncertain, 'with an unknown replica count')}
      {list('reduced', pins.reduced, 'with fewer replicas than desired')}
      {list('never_stored', pins.neverStored, 'not fetched yet')}
      {coded > 0 && <CodedAtRisk count={coded} />}
      {failedPins > 0 && <Failures count={failedPins} />}
    </>
  )
}

interface LackingReplicasProps {
  readonly state: ReplicationState
  /** The number of pins in this state. A change reloads the list at once. */
  readonly count: number
  readonly title: string
}

function LackingReplicas({ state, count, title }: LackingReplicasProps): JSX.Element {
  const loaded = useLoaded(
    (signal) => client.value.statusPage(0, { signal, replicas: [state], limit: MAX_SHOWN }),
    [client.value, state, count]
  )
  const all = count > MAX_SHOWN && <a href={linkTo('pins', '', { state })}>Show all {formatCount(count)}</a>
  return (
    <Card title={title} actions={all}>
      <Data of={loaded}>{({ items }) => <PinTable pins={items} />}</Data>
    </Card>
  )
}
