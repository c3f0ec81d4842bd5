import { cidToText } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { ActionButton } from '../../components/action-button.tsx'
import { Data } from '../../components/data.tsx'
import { Card, Table } from '../../components/layout.tsx'
import { PinLink } from '../../components/pin-link.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { groupFailures } from '../../logic/failures.ts'
import type { FailureGroup } from '../../logic/failures.ts'
import { counted, formatCount } from '../../logic/format.ts'
import { settleOrThrow } from '../../logic/settle-all.ts'
import { can, client } from '../../state/api.ts'
import { loadFailures, MAX_FAILURES } from '../../state/failures.ts'
import { useLoaded } from '../../state/use-loaded.ts'
import { useVersions } from '../../state/versions.ts'

/** The maximum number of pins that are shown for each group. */
const MAX_SHOWN = 20

/**
 * Lists the pins that have failed on some peer, by reason.
 *
 * @param count - the number of failures. A change reloads the list.
 */
export function Failures({ count }: { count: number }): JSX.Element {
  const loaded = useLoaded(loadFailures, [client.value, count])
  return (
    <Data of={loaded}>
      {(pins) => (
        <>
          {groupFailures(pins).map((group) => (
            <Group key={group.reason} group={group} />
          ))}
          {pins.length === MAX_FAILURES && (
            <p class="hint">Showing the first {formatCount(MAX_FAILURES)} failed pins.</p>
          )}
        </>
      )}
    </Data>
  )
}

function Group({ group: { reason, pins } }: { group: FailureGroup }): JSX.Element {
  const shown = pins.slice(0, MAX_SHOWN)
  const versionsOf = useVersions(shown)
  return (
    <Card title={`${counted(pins.length, 'pin')} failed`}>
      <p class="buttons">
        <Untrusted text={reason} />
        {can('pins:write') && (
          <ActionButton
            label="Retry"
            action={() => settleOrThrow(pins, ({ cid }) => client.value.recover(cid))}
            done={`${counted(pins.length, 'pin')} will be retried.`}
          />
        )}
      </p>
      <Table
        rows={shown}
        keyOf={({ cid }) => cidToText(cid)}
        columns={[
          ['Name', (pin) => <PinLink pin={pin} versions={versionsOf(pin.cid)} />, 'name'],
          [
            'Failed on',
            ({ peerMap }) => (
              <Untrusted
                text={Object.values(peerMap)
                  .map(({ peername }) => peername)
                  .join(', ')}
              />
            )
          ]
        ]}
      />
      {pins.length > MAX_SHOWN && <p class="muted">and {formatCount(pins.length - MAX_SHOWN)} more</p>}
    </Card>
  )
}
