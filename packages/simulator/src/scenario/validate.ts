import { formatGoDuration } from '@ipfs-cluster/api'
import { editDistance } from '@ipfs-cluster/api/edit-distance'
import { ConfigError, noticesOf } from '@ipfs-cluster/config'
import { messageOf } from '@ipfs-cluster/runtime'
import type { z } from 'zod'
import { estimateMemory, formatMemory } from './memory.ts'
import type { Scenario } from './scenario.ts'
import { serviceConfigOf } from './service-config.ts'
import { isRequest } from './steps.ts'

const MAX_PROBLEMS = 20

/** Input that is refused before any run. Each line of the message names a key and its limit. */
export class ScenarioError extends Error {
  override readonly name = 'ScenarioError'

  constructor(problems: string | readonly string[]) {
    super([problems].flat().slice(0, MAX_PROBLEMS).join('\n'))
  }
}

/** @throws ScenarioError if the input does not match the schema */
export function parseWith<Schema extends z.ZodObject>(schema: Schema, input: unknown): z.output<Schema> {
  const { data, error } = schema.safeParse(input)
  if (error === undefined) return data
  const problems = error.issues.flatMap((issue) => {
    const { path, message } = issue
    if (issue.code !== 'unrecognized_keys')
      return `${path.join('.') || 'scenario'}: ${message.replace(/^[A-Z][\w ]+[:.] [Ee]xpected/, 'expected')}`
    return issue.keys.map((key) => {
      const similar = Object.keys(schema.shape).find((each) => editDistance(each, key) <= key.length / 3)
      const hint = similar === undefined || path.length > 0 ? '' : `; did you mean ${similar}?`
      return `${[...path, key].join('.')}: unknown key${hint}`
    })
  })
  throw new ScenarioError(problems)
}

/**
 * Checks the limits that depend on several settings.
 *
 * @param memory - bytes that the run may use
 * @throws ScenarioError if a setting, a step or the resulting configuration is invalid
 */
export function validate(scenario: Scenario, memory: number): void {
  const problems = [...settingProblems(scenario, memory), ...stepProblems(scenario)]
  // The configuration includes the replication factors, so it would repeat their problems.
  if (problems.length === 0) problems.push(...configProblems(scenario))
  if (problems.length > 0) throw new ScenarioError(problems)
}

function* settingProblems(scenario: Scenario, memory: number): Generator<string> {
  const { peers, groups, rmin, rmax, erasure, pinSize, storage, pinWindow = 0, duration } = scenario
  yield* factorProblems('', rmin, rmax, peers)
  if (erasure !== undefined) yield* codeProblems('erasure', erasure, peers)
  if (groups > peers) yield `groups: ${groups} exceeds the number of peers (${peers})`
  if (scenario.followers > 0 && scenario.consensus === 'raft') yield 'followers: expected 0 with Raft consensus'
  yield* policyProblems(scenario)
  const capacity = Math.max(...storage.slice(0, peers))
  if (scenario.pins > 0 && erasure === undefined && pinSize > capacity)
    yield `pinSize: ${pinSize} bytes exceed the largest storage (${capacity} bytes)`
  yield* timeProblems('pinWindow', pinWindow, duration)
  const { bytes, key } = estimateMemory(scenario)
  if (bytes > memory) {
    yield (
      `${key}: the run needs about ${formatMemory(bytes)} of memory, but the limit is ${formatMemory(memory)}; ` +
      `reduce ${key} or increase --memory`
    )
  }
}

function* stepProblems({ steps, duration, ...scenario }: Scenario): Generator<string> {
  let peers = scenario.peers + scenario.followers
  const created = new Set<number>()
  for (const [index, step] of [...steps.entries()].sort(([, a], [, b]) => a.at - b.at)) {
    const prefix = `steps.${index}.`
    if (step.do === 'join') peers++
    yield* timeProblems(`${prefix}at`, step.at, duration)
    const named = {
      peer: step.peer,
      target: 'target' in step ? (step.target ?? 0) : 0,
      with: 'with' in step ? Math.max(...step.with) : 0
    }
    for (const [key, peer] of Object.entries(named)) {
      if (peer >= peers) yield `${prefix}${key}: peer ${peer} does not exist at that time; expected 0 to ${peers - 1}`
    }
    if (step.do === 'one-way-cut' && step.target === step.peer)
      yield `${prefix}target: expected a peer other than ${step.peer}, which is the source of the cut`
    if (!isRequest(step)) continue
    if ('code' in step) yield* codeProblems(`${prefix}code`, step.code, peers - scenario.followers)
    if ('rmin' in step || 'rmax' in step) {
      const { rmin = scenario.rmin, rmax = rmin } = step
      yield* factorProblems(prefix, rmin, rmax, peers - scenario.followers)
    }
    if ('from' in step && (step.from === step.pin || (step.from >= scenario.pins && !created.has(step.from))))
      yield `${prefix}from: expected another pin that an earlier step has created`
    if (step.do === 'pin' || 'from' in step || step.do.startsWith('add')) created.add(step.pin)
    if (step.pin >= scenario.pins && !created.has(step.pin))
      yield `${prefix}pin: pin ${step.pin} does not exist; create it in an earlier step`
  }
}

function* policyProblems({ policies, defaultPolicy, policyChanges, steps }: Scenario): Generator<string> {
  const names = new Set<string | undefined>([undefined])
  const check = (key: string, name: string | undefined): string[] =>
    names.has(name) ? [] : [`${key}: the policy "${name}" does not exist; define it first in policies`]
  for (const [index, { name, after }] of policies.entries()) {
    yield* check(`policies.${index}.after.policy`, after?.policy)
    names.add(name)
  }
  yield* check('defaultPolicy', defaultPolicy)
  for (const [index, step] of steps.entries()) {
    if ('policy' in step) yield* check(`steps.${index}.policy`, step.policy)
    if (step.do === 'set-policy') yield* check(`steps.${index}.to.name`, step.to.name)
  }
  if (policyChanges > 0 && policies.length === 0) yield 'policyChanges: define at least one policy in policies'
}

function* factorProblems(prefix: string, rmin: number, rmax: number, peers: number): Generator<string> {
  if (rmin > peers) yield `${prefix}rmin: ${rmin} exceeds the number of peers (${peers})`
  if ((rmin === -1) !== (rmax === -1)) yield `${prefix}rmin: if rmin or rmax is -1, both must be -1`
  else if (rmin > rmax) yield `${prefix}rmin: ${rmin} exceeds rmax (${rmax})`
}

function* codeProblems(key: string, code: NonNullable<Scenario['erasure']>, peers: number): Generator<string> {
  const { data, parity } = code
  if (data + parity > peers) yield `${key}: ${data}+${parity} shards exceed the number of peers (${peers})`
}

function* timeProblems(key: string, time: number, duration: number): Generator<string> {
  if (time > duration) yield `${key}: ${formatGoDuration(time)} exceeds the duration (${formatGoDuration(duration)})`
}

function configProblems(scenario: Scenario): string[] {
  try {
    serviceConfigOf(scenario)
  } catch (error) {
    if (!(error instanceof ConfigError) || error.fault.path.length === 0) return [`config: ${messageOf(error)}`]
    // The error message matches the Go release, which often names no key or a different key.
    const { path, allowed } = error.fault
    return [`config.${path.join('.')}: ${allowed === undefined ? error.message : `expected ${allowed}`}`]
  }
  // A peer only warns about unknown keys, but a study with a misspelled setting would be wrong.
  return noticesOf(JSON.stringify(scenario.config), 'config').map((notice) =>
    notice.replace('config:1: ', 'config.').replace(' is unknown and ignored', ': unknown key')
  )
}
