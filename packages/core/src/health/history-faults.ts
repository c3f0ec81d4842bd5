import type { Histories, HistoryInfo, PeerOverview } from '@ipfs-cluster/api'
import { namesOf } from './names.ts'

interface HistoryFault {
  readonly name: string
  readonly isCritical: boolean
  readonly isPresent: (history: HistoryInfo, set: keyof Histories) => boolean
  /** @param names - peers that have the fault */
  readonly text: (names: string) => string
  readonly advice: (names: string) => string
}

const SHOW = '"ipfs-cluster-ctl health checks --history"'

const COMPACTION: HistoryFault = {
  name: 'compaction',
  isCritical: false,
  isPresent: ({ compactionError }) => compactionError !== '',
  text: (names) => `history compaction is failing on ${names}`,
  advice: (names) => `check the disk and the log of ${names}`
}

/** The faults, the most urgent first. */
const FAULTS: readonly HistoryFault[] = [
  {
    name: 'stranded',
    isCritical: true,
    isPresent: ({ stranded }) => stranded.length > 0,
    text: (names) =>
      `Go peers can have an incomplete pinset, because old changes are deleted on ${names} and no archive is connected`,
    advice: (names) => `start a peer that has the full history, or upgrade the Go peers that ${SHOW} lists on ${names}`
  },
  {
    name: 'join',
    isCritical: true,
    isPresent: ({ joinError }) => joinError !== '',
    text: (names) => `${names} cannot catch up, because fetching or applying the history base of another peer failed`,
    advice: (names) => `read the error with ${SHOW} on ${names}, then check the disks and the connection of both peers`
  },
  {
    name: 'salvaged',
    isCritical: true,
    isPresent: ({ salvaged }) => salvaged > 0,
    text: (names) => `the history base on ${names} was damaged, and no other peer has confirmed the recovered pins`,
    advice: (names) =>
      `start the peers that are down. If there are none, run "ipfs-cluster-ctl state accept-loss --force" on ${names}`
  },
  COMPACTION,
  {
    name: 'held',
    isCritical: false,
    isPresent: ({ heldFor }) => heldFor.length > 0,
    text: (names) => `${names} cannot delete old changes, because other peers need them and no archive has them`,
    advice: (names) => `start a peer with history "all", or drain and stop the peers that ${SHOW} lists on ${names}`
  },
  {
    name: 'pruned',
    isCritical: false,
    // Only Go peers need every change, and they have no records.
    isPresent: ({ keep, pruned }, set) => set === 'pinset' && keep === 'all' && pruned,
    text: (names) => `history is "all" on ${names}, but old changes are missing because no archive has provided them`,
    advice: (names) => `start a peer that has the full history, or set history to a duration on ${names}`
  }
]

/** Values of `PeerOverview.historyFaults`. */
export const HISTORY_FAULTS: readonly string[] = FAULTS.map(({ name }) => name)

/**
 * Returns the faults of the pinset and of the records.
 *
 * @param histories - undefined if the histories cannot be read, which also prevents compaction
 */
export function findHistoryFaults(histories: Histories | undefined): string[] {
  if (histories === undefined) return [COMPACTION.name]
  const { pinset, records } = histories
  const found = FAULTS.filter(
    ({ isPresent }) => (pinset !== undefined && isPresent(pinset, 'pinset')) || isPresent(records, 'records')
  )
  return found.map(({ name }) => name)
}

export function hasCriticalHistoryFault(peers: readonly PeerOverview[]): boolean {
  return byFault(peers).some(([{ isCritical }]) => isCritical)
}

export function describeHistoryFaults(part: 'text' | 'advice', peers: readonly PeerOverview[]): string {
  return byFault(peers)
    .map(([fault, group]) => fault[part](namesOf(group)))
    .join('; ')
}

/** Groups the peers by their most urgent fault. */
function byFault(peers: readonly PeerOverview[]): [HistoryFault, PeerOverview[]][] {
  const worst = ({ historyFaults = [] }: PeerOverview): HistoryFault =>
    FAULTS.find(({ name }) => historyFaults.includes(name)) ?? COMPACTION
  return [...Map.groupBy(peers, worst)].sort(([a], [b]) => FAULTS.indexOf(a) - FAULTS.indexOf(b))
}
