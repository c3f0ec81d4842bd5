import type { Scenario } from './lib/scenario.ts'
import { adds } from './scenarios/adds.ts'
import { backup } from './scenarios/backup.ts'
import { cluster } from './scenarios/cluster.ts'
import { webConsole } from './scenarios/console.ts'
import { codedAdds } from './scenarios/coded-adds.ts'
import { codedReads, codedRestore } from './scenarios/coded-reads.ts'
import { commands } from './scenarios/commands.ts'
import { aliasReplacement, growth } from './scenarios/growth.ts'
import { crowd } from './scenarios/crowd.ts'
import { ctlStart } from './scenarios/ctl-start.ts'
import { distance } from './scenarios/distance.ts'
import { drain } from './scenarios/drain.ts'
import { gateway } from './scenarios/gateway.ts'
import { history, historyLoad, historyPins } from './scenarios/history.ts'
import { idle } from './scenarios/idle.ts'
import { follower } from './scenarios/follower.ts'
import { joining } from './scenarios/join.ts'
import { neighbours } from './scenarios/neighbours.ts'
import { nightly, oneFile } from './scenarios/nightly.ts'
import { pinRates } from './scenarios/pin-rates.ts'
import { tenants } from './scenarios/tenants.ts'
import { pins } from './scenarios/pins.ts'
import { raft } from './scenarios/raft.ts'
import { recovery } from './scenarios/recovery.ts'
import { repairs } from './scenarios/repairs.ts'
import { largePinset } from './scenarios/scale.ts'
import { soak } from './scenarios/soak.ts'
import { state } from './scenarios/state.ts'
import { status } from './scenarios/status.ts'
import { content } from './scenarios/content.ts'
import { photos, snapshot } from './scenarios/snapshot.ts'
import { replacement } from './scenarios/replacement.ts'
import { totals } from './scenarios/totals.ts'
import { wan } from './scenarios/wan.ts'
import { widthAliases } from './width/aliases.ts'
import { widthContent } from './width/content.ts'
import { widthPinset } from './width/pinset.ts'
import { widthStart } from './width/start.ts'

/** Each feature through each interface. The name `width` selects them all. */
export const WIDTH: readonly Scenario[] = [widthStart, widthPinset, widthContent, widthAliases]

export const SCENARIOS: readonly Scenario[] = [
  commands,
  ctlStart,
  idle,
  neighbours,
  pins,
  pinRates,
  cluster,
  joining,
  follower,
  crowd,
  history,
  historyPins,
  historyLoad,
  raft,
  status,
  state,
  totals,
  backup,
  largePinset,
  recovery,
  adds,
  gateway,
  content,
  wan,
  snapshot,
  photos,
  distance,
  nightly,
  oneFile,
  replacement,
  drain,
  codedAdds,
  codedReads,
  codedRestore,
  repairs,
  growth,
  aliasReplacement,
  soak,
  tenants,
  webConsole,
  ...WIDTH
]

/** The scenarios behind docs/performance.md. */
export const PUBLISHED: readonly Scenario[] = [
  ...WIDTH,
  commands,
  follower,
  pinRates,
  content,
  wan,
  snapshot,
  photos,
  distance,
  oneFile,
  tenants
]
