import {
  BoundedCache,
  controlKey,
  leavingPeersOf,
  POLICY_KEY,
  PolicyUsage,
  quote,
  stayingPeersOf,
  UNDEFINED_CID
} from '@ipfs-cluster/api'
import type { PeerId, Pin, Policy, PolicyCompliance, PolicyInfo } from '@ipfs-cluster/api'
import { abortable, messageOf, withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { isReplicated } from '../../state/coded-pins.ts'
import { byPlacement, listViews, mayBeMoving, policyNameOf } from '../../state/index.ts'
import type { PinState, PinView } from '../../state/index.ts'
import type { PeerProfiles } from './interface.ts'
import type { Policies } from './policies.ts'
import { isUnchecked, raisedFor, shortfallOf, violationOf, whyUnsatisfiable } from './rules.ts'
import type { PlacedPin } from './rules.ts'

const MAX_EXAMPLES = 3

/** The number of decoded metadata objects that a scan caches, because many pins have identical metadata. */
const MAX_CACHED = 1000

/** Milliseconds that a caller waits for a scan. After that, it gets the previous result. */
const MAX_WAIT = 2000

/** The result of a slow scan is reused for this many times its duration, which limits scans to 1% of the time. */
const REUSE_FACTOR = 100

/** Number of pins up to which a scan is fast enough for every request. */
const SMALL_PINSET = 2000

/** Milliseconds after the timestamp of a pin from which an unfinished move counts as a violation. */
const MOVE_TIMEOUT = 60 * 60_000

/** A pin that names a policy. Read its CID from the view. */
export interface PolicyPin extends PlacedPin {
  readonly policy: string
  readonly view: PinView
}

/**
 * Returns a function that selects the pins and shards that name a policy. The function fully decodes only the pins that
 * are moving or raised.
 */
export function policyPins(): (views: readonly PinView[]) => PolicyPin[] {
  const placementOf = byPlacement((placement) => placement)
  const decoded = new BoundedCache<string, Record<string, string>>(MAX_CACHED)
  return (views) =>
    views.flatMap((view) => {
      if (view.type === 'clusterdag-pin' || !view.metadata.includes(`"${POLICY_KEY}":`)) return []
      let metadata = decoded.get(view.metadata)
      if (metadata === undefined) {
        metadata = JSON.parse(view.metadata) as Record<string, string>
        decoded.set(view.metadata, metadata)
      }
      const policy = policyNameOf({ metadata })
      if (policy === undefined) return []
      if (mayBeMoving(view) || controlKey('raised') in metadata) return { ...view.decode(), policy, view }
      return { ...placementOf(view), cid: UNDEFINED_CID, pinUpdate: null, type: view.type, metadata, policy, view }
    })
}

/** True if a pin with this timestamp in Unix seconds is old enough for the next policy. */
export function isDue({ after }: Policy, seconds: number): boolean {
  return after !== undefined && Date.now() - seconds * 1000 >= after.age
}

/** Returns the reason why a pin violates a policy. Unlike {@link violationOf}, does not count peers that are down. */
function problemOf(
  policy: Policy,
  peers: PeerProfiles,
  pin: PlacedPin,
  nameOf?: (peer: PeerId) => string
): string | undefined {
  const violation = violationOf(policy, peers, pin, nameOf)
  if (violation !== undefined || !isReplicated(pin)) return violation
  return shortfallOf(
    policy,
    peers,
    stayingPeersOf(pin).filter((peer) => peers.get(peer)?.isDown !== true),
    'available'
  )
}

function overdueMoveOf(pin: PolicyPin, nameOf: (peer: PeerId) => string = String): string | undefined {
  const [peer] = leavingPeersOf(pin)
  return peer !== undefined && Date.now() - pin.view.seconds * 1000 >= MOVE_TIMEOUT
    ? stillMoving(nameOf(peer))
    : undefined
}

function stillMoving(peername: string): string {
  return `the content is still moving away from ${peername}`
}

interface SurveySources {
  state: Pick<PinState, 'listLines'>
  find: (name: string) => Policy | undefined
  peers: PeerProfiles
  nameOf: (peer: PeerId) => string
}

/** Scans the pinset. @returns the usage by policy name. The empty name counts the pins of all unknown policies */
async function surveyPins(
  { state, find, peers, nameOf }: SurveySources,
  options: AbortOptions = {}
): Promise<Map<string, PolicyUsage>> {
  const usages = new Map<string, PolicyUsage>()
  const count = (pin: PolicyPin, policy: Policy | undefined): void => {
    const usage = usages.get(policy?.name ?? '') ?? PolicyUsage.zero()
    usages.set(policy?.name ?? '', usage)
    if (pin.type !== 'shard-pin') {
      usage.pins++
      if (policy !== undefined && isDue(policy, pin.view.seconds)) usage.due++
    }
    if (policy !== undefined && isUnchecked(policy, peers, pin)) {
      usage.unchecked++
      return
    }
    const isViolation = policy === undefined || (problemOf(policy, peers, pin) ?? overdueMoveOf(pin)) !== undefined
    if (!isViolation) return
    usage.violations++
    if (usage.violations <= MAX_EXAMPLES) {
      const reason =
        policy === undefined
          ? `the policy ${quote(pin.policy.slice(0, 100))} does not exist`
          : (problemOf(policy, peers, pin, nameOf) ?? overdueMoveOf(pin, nameOf))
      usage.examples.push(`${pin.view.cid}: ${reason}`)
    }
  }
  const select = policyPins()
  for await (const views of listViews(state, options))
    for (const pin of select(views)) count(pin, raisedFor(find(pin.policy), pin))
  return usages
}

/** The policies of a cluster with the result of the latest scan. */
export interface PolicyReport {
  readonly policies: PolicyInfo[]
  /** The pins that name an unknown policy. Undefined until the pinset has been scanned. */
  readonly unknown: PolicyUsage | undefined
}

interface PolicySurveyComponents extends Pick<SurveySources, 'nameOf'> {
  policies: Policies
  state: Pick<PinState, 'listLines' | 'count'>
  /** The shards of a pin; empty for any other pin. */
  shardsOf: (rootPin: Pin, options: AbortOptions) => AsyncIterable<Pin>
}

/** Counts the pins and violations of each policy on demand. Concurrent callers share one scan. */
export class PolicySurvey {
  readonly #components: PolicySurveyComponents
  readonly #stopping = new AbortController()
  #last: { usages: Map<string, PolicyUsage>; generation: number; validUntil: number } | undefined
  #scanning: Promise<void> | undefined

  constructor(components: PolicySurveyComponents) {
    this.#components = components
  }

  async stop(): Promise<void> {
    this.#stopping.abort()
    await this.#scanning?.catch(() => {})
  }

  async report({ signal }: AbortOptions = {}): Promise<PolicyReport> {
    const { policies } = this.#components
    if (!policies.isEnabled) return { policies: [], unknown: PolicyUsage.zero() }
    if (this.#last?.generation !== policies.generation || performance.now() >= this.#last.validUntil) {
      const scanning = (this.#scanning ??= this.#scan().finally(() => (this.#scanning = undefined)))
      // A failed scan leaves the usage unknown, which the health check reports.
      const ended = scanning.catch(() => (this.#last = undefined))
      await withDeadline(MAX_WAIT, signal, (each) => abortable(ended, { signal: each })).catch(() =>
        signal?.throwIfAborted()
      )
    }
    const usages = this.#last?.generation === policies.generation ? this.#last.usages : undefined
    const usageOf = (name: string): PolicyUsage | undefined => usages && (usages.get(name) ?? PolicyUsage.zero())
    const peers = policies.peers()
    const listed = policies.all().filter(({ policy, removed }) => !removed || usages?.has(policy.name))
    return {
      policies: listed.map((stored) => ({ ...policies.describe(stored, peers), usage: usageOf(stored.policy.name) })),
      unknown: usageOf('')
    }
  }

  /** Scans the pinset for the usage of one policy, which does not need to be stored yet. */
  async usageOf(policy: Policy, options?: AbortOptions): Promise<PolicyUsage> {
    const find = (name: string): Policy | undefined => (name === policy.name ? policy : undefined)
    const usages = await surveyPins({ ...this.#components, find, peers: this.#components.policies.peers() }, options)
    return usages.get(policy.name) ?? PolicyUsage.zero()
  }

  /** Checks one pin and its shards against their policy. Returns undefined if the pin names no policy. */
  async explain(pin: Pin | undefined, options: AbortOptions = {}): Promise<PolicyCompliance | undefined> {
    const { policies, shardsOf, nameOf } = this.#components
    const name = policyNameOf(pin)
    if (pin === undefined || name === undefined || !policies.isEnabled) return undefined
    const policy = policies.findFor(pin)
    const peers = policies.peers()
    if (policy === undefined)
      return { name, problems: ['the policy does not exist, so the pin cannot be repaired or moved'] }
    const unsatisfiable = whyUnsatisfiable(policy, peers)
    const problems = new Set(unsatisfiable === undefined ? [] : [`the policy cannot be satisfied: ${unsatisfiable}`])
    const check = (each: Pin): void => {
      const violation = problemOf(policy, peers, each, nameOf)
      if (violation !== undefined) problems.add(violation)
      for (const peer of leavingPeersOf(each)) problems.add(stillMoving(nameOf(peer)))
    }
    check(pin)
    try {
      await withDeadline(MAX_WAIT, options.signal, async (signal) => {
        for await (const shard of shardsOf(pin, { signal })) check(shard)
      })
    } catch (err) {
      problems.add(`cannot check all shards: ${messageOf(err)}`)
    }
    return { name, problems: [...problems] }
  }

  async #scan(): Promise<void> {
    const { policies, state } = this.#components
    const { signal } = this.#stopping
    do {
      const { generation } = policies
      const start = performance.now()
      const usages = await surveyPins(
        { ...this.#components, find: (name) => policies.find(name), peers: policies.peers() },
        { signal }
      )
      const reuse = (await state.count()) > SMALL_PINSET ? REUSE_FACTOR * (performance.now() - start) : 0
      this.#last = { usages, generation, validUntil: start + reuse }
    } while (this.#last.generation !== policies.generation)
  }
}
