import { cidToText } from '@ipfs-cluster/api'
import type { PeerId, RebalancePlanInfo } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { Bar } from '../../components/bar.tsx'
import { Data } from '../../components/data.tsx'
import { Card, Heading } from '../../components/layout.tsx'
import { PeerName } from '../../components/peer-name.tsx'
import { can, client } from '../../state/api.ts'
import { usePeerNames } from '../../state/names.ts'
import { perform } from '../../state/notices.ts'
import { linkTo } from '../../state/route.ts'
import { useLoaded } from '../../state/use-loaded.ts'
import { formatBytes } from '../../texts/format.ts'
import { texts } from '../../texts/index.ts'
import { Drains } from './drains.tsx'

/** Moves of a plan that are shown. */
const MAX_SHOWN = 100

type Names = ReadonlyMap<PeerId, string>

/** Moves of pins between peers: drains, and rebalancing with its plan. */
export function RebalancingScreen(): JSX.Element {
  const t = texts.value
  const progress = useLoaded((signal) => client.value.rebalanceProgress({ signal }), [client.value])
  const [plan, setPlan] = useState<RebalancePlanInfo>()
  const names = usePeerNames()
  const apply = async (): Promise<void> => {
    if (await perform(() => client.value.rebalance(plan), t.rebalancing.started)) setPlan(undefined)
  }
  const makePlan = (): Promise<boolean> =>
    perform(async () => setPlan(await client.value.rebalancePlan()), t.rebalancing.planned)
  return (
    <>
      <Heading title={t.screens.rebalancing} lead={t.rebalancing.lead} />
      <Card title={t.rebalancing.rebalance}>
        <Data of={progress}>
          {({ state, done, total, failed }) =>
            state === 'idle' ? (
              <p class="buttons">
                {total > 0 && <span>{t.rebalancing.last(done, total, failed)}</span>}
                <button type="button" onClick={() => void makePlan()}>
                  {t.rebalancing.plan}
                </button>
              </p>
            ) : (
              <p class="buttons">
                <Bar used={done} total={total} isProgress /> {t.work.rebalance(done, total)}
                {can('cluster:write') && (
                  <button
                    type="button"
                    onClick={() => void perform(() => client.value.rebalanceStop(), t.rebalancing.stopped)}
                  >
                    {t.rebalancing.stop}
                  </button>
                )}
              </p>
            )
          }
        </Data>
        {plan && <Plan plan={plan} names={names} onApply={() => void apply()} />}
      </Card>
      <Drains names={names} />
    </>
  )
}

interface PlanProps {
  readonly plan: RebalancePlanInfo
  readonly names: Names
  readonly onApply: () => void
}

function Plan({ plan, names, onApply }: PlanProps): JSX.Element {
  const t = texts.value.rebalancing
  const { moves, before, after, capacity = {}, blocked = 0 } = plan
  if (moves.length === 0) return <p>{blocked > 0 ? t.blocked(blocked) : t.balanced}</p>
  return (
    <>
      {blocked > 0 && <p>{t.blocked(blocked)}</p>}
      <table>
        <thead>
          <tr>
            <th>{texts.value.peers.name}</th>
            <th>{t.before}</th>
            <th>{t.after}</th>
          </tr>
        </thead>
        <tbody>
          {Object.keys(before)
            .sort((a, b) => (names.get(a) ?? '').localeCompare(names.get(b) ?? ''))
            .map((peer) => (
              <tr key={peer}>
                <td>
                  <PeerName id={peer} name={names.get(peer) ?? ''} />
                </td>
                {[before, after].map((used, index) => (
                  <td key={index} data-label={index === 0 ? t.before : t.after}>
                    <Bar used={used[peer] ?? 0} total={capacity[peer] ?? 0} />
                    {formatBytes(used[peer] ?? 0)}
                  </td>
                ))}
              </tr>
            ))}
        </tbody>
      </table>
      <p class="buttons">
        {t.moveCount(moves.length)}
        {can('cluster:write') && (
          <button type="button" class="main" onClick={onApply}>
            {t.apply}
          </button>
        )}
      </p>
      <details>
        <summary>{t.shown(Math.min(moves.length, MAX_SHOWN))}</summary>
        <table>
          <tbody>
            {moves.slice(0, MAX_SHOWN).map(({ cid, from, to, policy }) => (
              <tr key={cidToText(cid) + from + to}>
                <td class="cid">
                  <a href={linkTo('pin', cidToText(cid))}>{cidToText(cid)}</a>
                </td>
                <td>
                  <Move from={from} to={to} names={names} />
                  {policy !== undefined && ` (${t.policy(policy)})`}
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      </details>
    </>
  )
}

/** A policy can also add or remove a replica, or change only the replication factors. */
function Move({ from, to, names }: Readonly<{ from: PeerId; to: PeerId; names: Names }>): JSX.Element {
  const t = texts.value.rebalancing
  const peer = (id: PeerId): JSX.Element => <PeerName id={id} name={names.get(id) ?? ''} />
  if (from === '' && to === '') return <span>{t.setFactors}</span>
  if (from === '' || to === '')
    return (
      <>
        {from === '' ? t.addReplica : t.removeReplica} {peer(from || to)}
      </>
    )
  return (
    <>
      {peer(from)} → {peer(to)}
    </>
  )
}
