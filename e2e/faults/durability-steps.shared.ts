/** Random histories. The seed decides the steps; their interleaving with the work of the peers differs in each run. */
import type { ErasureCode } from '@ipfs-cluster/api'
import { seededRandom } from '../../packages/raft/test/core/simulated-network.ts'
import { PING_INTERVAL } from './durability-peers.shared.ts'

/** Items that are stored before the first fault, and steps after that. */
const FIRST_ITEMS = 5
const STEPS = 25

/** Maximum milliseconds after a step. */
const MAX_PAUSE = 400

/** Further milliseconds after some steps that make peers unreachable, so that a repair begins, and the number of these. */
const OUTAGE_PAUSE = 2.75 * PING_INTERVAL
const MAX_LONG_OUTAGES = 2

/** `peer` is the index of the peer that gets the request or the fault, and `item` counts the items from 0. */
export type Action = { peer: number } & (
  | { kind: 'pin' | 'add' | 'add-sharded' | 'set-factor'; item: number; min: number; max: number }
  | { kind: 'add-coded'; item: number; code: ErasureCode }
  | { kind: 'convert'; item: number; to: 'standard' | 'none' }
  | { kind: 'rename' | 'repin' | 'unpin'; item: number }
  | { kind: 'move'; item: number; target: number }
  | { kind: 'drain' | 'undrain'; target: number }
  | { kind: 'partition'; separated: number[] }
  | { kind: 'rebalance' | 'heal' | 'stop' | 'start' | 'restart' | 'gc' | 'lose-disk' }
)

/** `pause`: milliseconds until the next step. Requests run in the background, and so may overlap. */
export type Step = Action & { pause: number }

export interface History {
  readonly seed: number
  /** Number of peers. */
  readonly peers: number
  /** True if nodes collect garbage after each unpin, not only in the steps `gc`. */
  readonly collectsAtOnce: boolean
  readonly setup: readonly Action[]
  readonly steps: readonly Step[]
}

const WEIGHTS: Record<Exclude<Action['kind'], 'pin' | 'add-sharded' | 'add-coded'>, number> = {
  add: 3,
  rename: 4,
  repin: 2,
  'set-factor': 4,
  move: 3,
  convert: 5,
  unpin: 1,
  drain: 2,
  undrain: 1,
  rebalance: 2,
  partition: 4,
  heal: 3,
  stop: 1,
  start: 2,
  restart: 2,
  gc: 2,
  'lose-disk': 1
}

const KINDS = Object.entries(WEIGHTS).flatMap(([kind, weight]) => Array<string>(weight).fill(kind))

const CODES: readonly ErasureCode[] = [
  { data: 2, parity: 1 },
  { data: 2, parity: 2 },
  { data: 3, parity: 2 }
]

export function historyOf(seed: number): History {
  const random = seededRandom(seed)
  const below = (limit: number): number => Math.floor(random() * limit)
  const oneOf = <T>(values: readonly T[]): T => values[below(values.length)]!
  const factors = (): { min: number; max: number } => {
    const min = oneOf([1, 1, 1, 2, 2, 2, 3, -1])
    return { min, max: min < 0 ? min : min + oneOf([0, 0, 1]) }
  }
  // A fifth peer doubles the CPU time.
  const peers = oneOf([4, 4, 4, 5])
  let items = 0
  let recent = 0
  let stopped: number[] = []
  let drained: number | undefined
  let isPartitioned = false
  let longOutages = 0
  // Conflicts need changes of the same item.
  const anItem = (): number => (recent = random() < 0.5 ? recent : below(items))

  const newItem = (peer: number): Action => {
    const kind = oneOf(['pin', 'pin', 'add', 'add', 'add-sharded', 'add-coded', 'add-coded'] as const)
    const item = items++
    return kind === 'add-coded'
      ? { kind, peer, item, code: oneOf(CODES.filter(({ data, parity }) => data + parity <= peers)) }
      : { kind, peer, item, ...factors() }
  }

  const nextAction = (): Action => {
    const kind = oneOf(KINDS) as keyof typeof WEIGHTS
    const peer = oneOf([...Array(peers).keys()].filter((each) => !stopped.includes(each)))
    switch (kind) {
      case 'add':
        return newItem(peer)
      case 'rename':
      case 'repin':
      case 'unpin':
        return { kind, peer, item: anItem() }
      case 'set-factor':
        return { kind, peer, item: anItem(), ...factors() }
      case 'move':
        return { kind, peer, item: anItem(), target: below(peers) }
      case 'convert':
        return { kind, peer, item: anItem(), to: oneOf(['standard', 'standard', 'none'] as const) }
      case 'drain':
      case 'undrain': {
        // With two drained peers, hardly anything could be allocated.
        const target = drained ?? below(peers)
        drained = drained === undefined ? target : undefined
        return { kind: drained === undefined ? 'undrain' : 'drain', peer, target }
      }
      case 'heal':
        if (!isPartitioned) return nextAction()
        isPartitioned = false
        return { kind, peer }
      case 'partition':
        isPartitioned = true
        return { kind, peer, separated: [...new Set([peer, below(peers)])] }
      case 'stop':
        if (stopped.length === 2) return nextAction()
        stopped = [...stopped, peer]
        return { kind, peer }
      case 'start': {
        const [first, ...others] = stopped
        stopped = others
        return first === undefined ? nextAction() : { kind, peer: first }
      }
      case 'rebalance':
      case 'restart':
      case 'gc':
      case 'lose-disk':
        return { kind, peer }
    }
  }

  const setup = Array.from({ length: FIRST_ITEMS }, () => newItem(below(peers)))
  const steps: Step[] = []
  const shortPause = (): number => Math.floor(random() ** 2 * MAX_PAUSE)
  while (steps.length < STEPS) {
    const action = nextAction()
    const isLong = ['partition', 'stop'].includes(action.kind) && random() < 0.7 && longOutages++ < MAX_LONG_OUTAGES
    steps.push({ ...action, pause: isLong ? OUTAGE_PAUSE : shortPause() })
    // A separated peer now allocates without the peers that have the content, which is the most dangerous change.
    for (let item = 0; isLong && action.kind === 'partition' && item < items; item++) {
      if (random() < 0.5) steps.push({ kind: 'set-factor', peer: action.peer, item, min: 1, max: peers, pause: 0 })
    }
  }
  return { seed, peers, collectsAtOnce: random() < 0.75, setup, steps }
}
