import type { Overview } from '@ipfs-cluster/api'
import { ListChecks } from 'lucide-preact'
import type { JSX } from 'preact'
import { Data } from '../../components/data.tsx'
import { Card, Empty, Heading } from '../../components/layout.tsx'
import { verdictOf } from '../../logic/verdict.ts'
import { client } from '../../state/api.ts'
import { useLoaded } from '../../state/use-loaded.ts'
import { texts } from '../../texts/index.ts'
import { Checks } from './checks.tsx'
import { CodedAtRisk } from './coded-at-risk.tsx'
import { Failures } from './failures.tsx'
import { LackingReplicas } from './lacking-replicas.tsx'

/** All that is wrong, with the pins concerned: the most urgent first. */
export function ProblemsScreen(): JSX.Element {
  const loaded = useLoaded((signal) => client.value.overview({ signal }), [client.value])
  return (
    <>
      <Heading title={texts.value.screens.problems} />
      <Data of={loaded}>{(overview) => <Problems overview={overview} />}</Data>
    </>
  )
}

function Problems({ overview }: { overview: Overview }): JSX.Element {
  const { pins, erasure, peers } = overview
  const failed = peers.reduce((sum, peer) => sum + (peer.failed ?? 0), 0)
  const coded = erasure === undefined ? 0 : erasure.lost + erasure.critical + erasure.reduced + erasure.unknown
  const isSafe = ['safe', 'empty'].includes(verdictOf(overview).kind)
  return (
    <>
      <Checks peers={peers} />
      {isSafe && failed === 0 && (
        <Card>
          <Empty icon={ListChecks}>{texts.value.problems.none}</Empty>
        </Card>
      )}
      {pins.unavailable > 0 && <LackingReplicas state="unavailable" count={pins.unavailable} />}
      {pins.underReplicated > 0 && <LackingReplicas state="under_replicated" count={pins.underReplicated} />}
      {pins.uncertain > 0 && <LackingReplicas state="uncertain" count={pins.uncertain} />}
      {pins.reduced > 0 && <LackingReplicas state="reduced" count={pins.reduced} />}
      {coded > 0 && <CodedAtRisk count={coded} />}
      {failed > 0 && <Failures count={failed} />}
    </>
  )
}
