import { messageOf } from '@ipfs-cluster/runtime'
import type { Random } from '../../packages/simulator/src/platform/random.ts'
import { processesIn } from '../harness/processes.ts'
import type { History } from './history.ts'
import type { Host } from './testbed.ts'

/** Milliseconds. */
const PAUSE = { min: 4000, max: 12_000 }
const DURATIONS = [3000, 8000, 15_000, 30_000]

const DAY = 86_400_000

interface Fault {
  /** Probability that it hits all hosts at once. */
  readonly everywhere: number
  /** The peers that it ends, by their consensus. They are started again afterward. */
  readonly stops?: 'any' | 'raft'
  begin(host: Host, random: Random): Promise<void> | void
  end?(host: Host): Promise<void> | void
}

const FAULTS = {
  kill: { everywhere: 0.3, stops: 'any', begin: ({ peer }) => peer.killWithNode() },
  'kill-node': {
    everywhere: 0,
    begin: (host) => signal(host, 'SIGKILL', (pid) => pid !== host.peer.daemon.pid)
  },
  pause: { everywhere: 0, begin: (host) => signal(host, 'SIGSTOP'), end: (host) => signal(host, 'SIGCONT') },
  partition: {
    everywhere: 0.3,
    begin: ({ namespace }) => namespace.setCable('down'),
    end: ({ namespace }) => namespace.setCable('up')
  },
  'power-loss': {
    everywhere: 0.5,
    stops: 'any',
    async begin(host) {
      // Without power, programs cannot react to the errors of their disk.
      signal(host, 'SIGSTOP')
      host.disk.losePower()
      await host.peer.killWithNode()
    },
    end: ({ disk }) => disk.restorePower()
  },
  'wrong-clock': {
    everywhere: 0,
    stops: 'any',
    async begin(host, random) {
      await setClock(host, random.pick([-2, 2]) * DAY)
      await host.peer.start('rest')
    },
    end: (host) => setClock(host, 0)
  },
  // A Raft peer exits if it cannot write its log.
  'full-disk': { everywhere: 0, stops: 'raft', begin: ({ disk }) => disk.fill(), end: ({ disk }) => disk.free() }
} satisfies Record<string, Fault>

export type FaultName = keyof typeof FAULTS

export interface FaultOptions {
  /** Minimum milliseconds until the last fault has ended. */
  readonly duration: number
  /** The kinds of fault. Each occurs once before any is repeated. Default: all. */
  readonly faults?: readonly FaultName[]
}

/**
 * Injects one fault after another, and undoes each. It returns when the time is up and every kind has occurred.
 *
 * @throws Error if a peer exits by itself, or does not start again
 */
export async function injectFaults(history: History, options: FaultOptions): Promise<void> {
  // Expiry relies on the clocks of a majority.
  const possible = (Object.keys(FAULTS) as FaultName[]).filter(
    (name) => name !== 'wrong-clock' || history.testbed.hosts.length > 2
  )
  const { duration, faults = possible } = options
  const random = history.random('faults')
  const endsAt = performance.now() + duration
  const durations = DURATIONS.filter((each) => each <= duration / 4)
  for (const name of shuffledRounds(faults, random)) {
    const isComplete = performance.now() > endsAt && faults.every((each) => history.hasSucceeded(each))
    if (isComplete || history.isOver) return
    const { hosts } = history.testbed
    const targets = random.chance(FAULTS[name].everywhere) ? hosts : [random.pick(hosts)]
    await inject(history, name, targets, random.pick(durations))
    await history.pause(random.uniform(PAUSE.min, PAUSE.max))
    checkRunning(hosts)
  }
}

async function inject(history: History, name: FaultName, targets: readonly Host[], duration: number): Promise<void> {
  const { hosts, consensus } = history.testbed
  const fault: Fault = FAULTS[name]
  const stopsPeers = fault.stops === 'any' || fault.stops === consensus
  // Nothing happens while all peers are killed.
  const isOutage = fault.stops === 'any' && targets.length === hosts.length
  const entry = { fault: name, hosts: targets.map((host) => host.name) }
  history.record({ ...entry, phase: 'begin' })
  await Promise.all(
    targets.map(async (host) => fault.begin(host, history.random(`${name} ${history.counts[name]?.acknowledged}`)))
  )
  await history.pause(isOutage ? 0 : duration)
  await Promise.all(targets.map(async (host) => fault.end?.(host)))
  if (stopsPeers) await Promise.all(targets.map((host) => restart(history, host)))
  history.record({ ...entry, phase: 'end' })
  history.count(name, 'acknowledged')
}

async function restart({ testbed, directory }: History, host: Host): Promise<void> {
  await host.peer.killWithNode()
  testbed.saveLog(host, directory)
  await host.peer.start('rest').catch((cause: unknown) => {
    throw new Error(`${host.name} does not start again: ${messageOf(cause)}`)
  })
}

/** Ends a peer, and shifts the clock of its next start. @param offset - milliseconds */
async function setClock({ peer, clock }: Host, offset: number): Promise<void> {
  await peer.killWithNode()
  clock.offset = offset
  const script = `const now = Date.now; Date.now = () => now() + ${offset}`
  peer.env['NODE_OPTIONS'] = offset === 0 ? '' : `--import=data:text/javascript,${encodeURIComponent(script)}`
}

function checkRunning(hosts: readonly Host[]): void {
  const exited = hosts.find(({ peer }) => !peer.running)
  if (exited !== undefined) throw new Error(`${exited.name} has exited:\n${exited.peer.daemon.stderr.slice(-2000)}`)
}

/** Sends a signal to the peer of a host, and to its IPFS node. */
function signal({ peer }: Host, name: NodeJS.Signals, isTarget = (_pid: number): boolean => true): void {
  for (const pid of processesIn(peer.directory).filter(isTarget)) {
    try {
      process.kill(pid, name)
    } catch {
      // It has exited meanwhile.
    }
  }
}

function* shuffledRounds<T>(values: readonly T[], random: Random): Generator<T, never> {
  for (;;) {
    const left = [...values]
    while (left.length > 0) yield* left.splice(random.below(left.length), 1)
  }
}
