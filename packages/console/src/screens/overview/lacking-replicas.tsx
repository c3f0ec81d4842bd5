import type { ReplicationState } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { Data } from '../../components/data.tsx'
import { Card } from '../../components/layout.tsx'
import { client } from '../../state/api.ts'
import { linkTo } from '../../state/route.ts'
import { useLoaded } from '../../state/use-loaded.ts'
import { texts } from '../../texts/index.ts'
import { PinTable } from '../pins/pin-table.tsx'

/** Pins that are shown; a link leads to the others. */
const MAX_SHOWN = 20

interface LackingReplicasProps {
  readonly state: ReplicationState
  /** Number of such pins. Listing them reads the pinset, so the list is loaded again only when it changes. */
  readonly count: number
}

/** The first pins that have lost replicas with peers that are down. */
export function LackingReplicas({ state, count }: LackingReplicasProps): JSX.Element {
  const loaded = useLoaded(
    (signal) => client.value.statusPage(0, { signal, replicas: [state], limit: MAX_SHOWN }),
    [client.value, state, count],
    { isRenewed: false }
  )
  return (
    <Card title={texts.value.lacking[state](count)}>
      <Data of={loaded}>
        {({ items, next }) => (
          <>
            <PinTable pins={items} />
            {next !== undefined && <a href={linkTo('pins', '', { state })}>{texts.value.problems.all(count)}</a>}
          </>
        )}
      </Data>
    </Card>
  )
}
