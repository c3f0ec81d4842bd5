import { cidToText } from '@ipfs-cluster/api'
import type { PeerId, RebalancePlanInfo } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { ActionButton } from '../../components/action-button.tsx'
import { Bar } from '../../components/bar.tsx'
import { Data } from '../../components/data.tsx'
import { Card, Notes, Table } from '../../components/layout.tsx'
import { PeerName } from '../../components/peer-name.tsx'
import { counted, formatBytes, formatCount } from '../../logic/format.ts'
import { can, client } from '../../state/api.ts'
import { linkTo } from '../../state/route.ts'
import { useLoaded } from '../../state/use-loaded.ts'

/** The maximum number of planned moves that are shown. */
const MAX_SHOWN = 100

type Names = ReadonlyMap<PeerId, string>

/** Plans, starts and follows a rebalancing run. */
export function Rebalancing({ names }: { names: Names }): JSX.Element {
  const progress = useLoaded((signal) => client.value.rebalanceProgress({ signal }), [client.value])
  const [plan, setPlan] = useState<RebalancePlanInfo>()
  const apply = async (): Promise<void> => {
    await client.value.rebalance(plan)
    setPlan(undefined)
  }
  return (
    <Card title="Rebalancing">
      <p class="muted">
        Move pins to balance storage, spread replicas over groups, and correct policy violations. You review the plan
        first.
      </p>
      <Data of={progress}>
        {({ state, done, total, failed, isPartial }) =>
          state === 'idle' ? (
            <p class="buttons">
              {total > 0 && (
                <span>
                  Last run: {done} of {total} moved, {failed} failed.
                  {isPartial && ' Its plan did not cover the whole cluster, so rebalance again.'}
                </span>
              )}
              <ActionButton
                label="Create plan"
                action={async () => setPlan(await client.value.rebalancePlan())}
                done="Review the plan. No pins have moved yet."
              />
            </p>
          ) : (
            <p class="buttons">
              <Bar used={done} total={total} isProgress /> Rebalancing: {formatCount(done)} of {formatCount(total)} pins
              moved
              {can('cluster:write') && (
                <ActionButton
                  label="Cancel rebalancing"
                  action={() => client.value.rebalanceStop()}
                  done="Rebalancing canceled."
                />
              )}
            </p>
          )
        }
      </Data>
      {plan && <Plan plan={plan} names={names} onApply={apply} />}
    </Card>
  )
}

interface PlanProps {
  readonly plan: RebalancePlanInfo
  readonly names: Names
  readonly onApply: () => Promise<void>
}

function Plan({ plan, names, onApply }: PlanProps): JSX.Element {
  const { moves, before, after, capacity = {} } = plan
  const space = (used: typeof before, peer: PeerId): JSX.Element => (
    <>
      <Bar used={used[peer] ?? 0} total={capacity[peer] ?? 0} />
      {formatBytes(used[peer] ?? 0)}
    </>
  )
  const omissions = omissionsOf(plan, names).map((text) => <p key={text}>{text}</p>)
  const withoutPins = Object.entries(plan.getsNothing ?? {})
    .map(([peer, reason]) => `${names.get(peer) || peer} gets no pins: ${reason}.`)
    .sort()
  if (moves.length === 0)
    return (
      <>
        {omissions.length > 0 ? omissions : <p>There is nothing to move.</p>}
        <Notes lines={withoutPins} />
      </>
    )
  return (
    <>
      {omissions}
      <Table
        rows={Object.keys(before).sort((a, b) => (names.get(a) ?? '').localeCompare(names.get(b) ?? ''))}
        keyOf={(peer) => peer}
        columns={[
          ['Peer', (peer) => <PeerName id={peer} name={names.get(peer) ?? ''} />],
          ['Now', (peer) => space(before, peer)],
          ['After', (peer) => space(after, peer)]
        ]}
      />
      <Notes lines={withoutPins} />
      <p class="buttons">
        {counted(moves.length, 'pin')} to move. Each old replica is kept until the new replica is pinned.
        {can('cluster:write') && (
          <ActionButton label="Start rebalancing" isMain action={onApply} done="Rebalancing started." />
        )}
      </p>
      <details>
        <summary>Show {counted(Math.min(moves.length, MAX_SHOWN), 'move')}</summary>
        <table>
          <tbody>
            {moves.slice(0, MAX_SHOWN).map(({ cid, from, to, policy, isSpread }) => (
              <tr key={cidToText(cid) + from + to}>
                <td class="cid">
                  <a href={linkTo('pin', cidToText(cid))}>{cidToText(cid)}</a>
                </td>
                <td>
                  <Move from={from} to={to} names={names} />
                  {policy !== undefined && ` (policy ${policy})`}
                  {isSpread === true && ' (spread over groups)'}
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      </details>
    </>
  )
}

/** Sentences about the work that remains after a plan. */
function omissionsOf({ blocked = 0, excluded = [], isComplete }: RebalancePlanInfo, names: Names): string[] {
  return [
    blocked > 0 &&
      `${counted(blocked, 'policy violation')} cannot be corrected. Add eligible peers, or change the policy.`,
    ...excluded.map((peer) => `The plan leaves out ${names.get(peer) || peer}, which did not report its storage.`),
    !isComplete && 'This plan has reached its size limit. Rebalance again after it completes.'
  ].filter((text) => text !== false)
}

/** Describes one move. A policy can also add or remove a replica, or change only the replication factors. */
function Move({ from, to, names }: Readonly<{ from: PeerId; to: PeerId; names: Names }>): JSX.Element {
  const peer = (id: PeerId): JSX.Element => <PeerName id={id} name={names.get(id) ?? ''} />
  if (from === '' && to === '') return <span>Change the replication factors</span>
  if (from === '' || to === '')
    return (
      <>
        {from === '' ? 'Add a replica on' : 'Remove the replica on'} {peer(from || to)}
      </>
    )
  return (
    <>
      {peer(from)} → {peer(to)}
    </>
  )
}
