import type { z } from 'zod'
import { EXEMPTIONS, INVARIANTS, MEASUREMENTS, SERIES } from '../result.ts'
import { BATCH, flagOf, SETTINGS } from '../scenario/file.ts'
import { STEP } from '../scenario/steps.ts'
import type { Step } from '../scenario/steps.ts'
import { fieldsOf, OPTIONS } from './arguments.ts'

const STEPS: Record<Step['do'], string> = {
  pin: 'Pins content from a provider outside the cluster. The provider leaves once the pin has its minimum of replicas.',
  add: 'Uploads a small file with replicas.',
  'add-sharded': 'Uploads a small file in shards.',
  'add-coded': 'Uploads a small file with an erasure code, such as `4+2`.',
  'set-replicas': 'Changes the replication factors of a pin.',
  unpin: 'Removes a pin.',
  rename: 'Changes the name of a pin.',
  move: 'Requests that a pin is allocated to the peer `target`.',
  convert: 'Converts content to erasure coding (`standard`) or to replicas (`none`).',
  'select-policy': 'Gives a pin a placement policy.',
  update: 'Like `pin`, but copies the options of the pin `from`.',
  replace: 'Like `update`, but removes the pin `from` once the new pin has its replicas, as `pin update --unpin` does.',
  'random-moves': 'Starts rebalancing with a plan that moves one replica of each unsharded pin to a random peer.',
  'set-policy': 'Replaces a placement policy with the document `to`.',
  'random-plan': 'Starts rebalancing with random moves, as a hostile client can.',
  partition: 'Separates the peer, and those in the list `with`, from all others.',
  'one-way-cut': 'Drops the packets from the peer to the peer `target`.',
  delay: 'Delays the packets of the peer by a duration.',
  'ipfs-slow': 'Delays the responses of the IPFS node by a duration.',
  'clock-skew': 'Shifts the wall clock by a duration, which can be negative.',
  stop: 'Shuts the peer down gracefully. Its IPFS node keeps running.',
  kill: 'Ends the peer as SIGKILL does. Its IPFS node keeps running.',
  'power-loss': 'Stops the machine, which can lose unsynced writes. After the reboot, it resets its old connections.',
  'silent-power-loss': 'Like `power-loss`, but the old connections are never reset.',
  'disk-loss':
    'Like `power-loss`, but also erases the data of the peer and its IPFS node. The peer keeps its identity.',
  'disk-rollback':
    'Takes a snapshot of the datastore and the IPFS node, and reboots from it at the end. With Raft, acts as `disk-loss`.',
  'late-network': 'Reboots the machine without a network. Until the network is up, its clock is wrong by a duration.',
  'block-loss': 'Stops the IPFS node, which returns with its pins but without their blocks.',
  'last-copy-rot':
    'Corrupts the only copy of one block of each pin on the IPFS node, and verifies all pins. At its end, the operator supplies the blocks again.',
  'block-rot':
    'Corrupts one block of each pin on the IPFS node, which first caches the pins that it lacks. Spares the last intact copy.',
  'disk-full': 'Fills the disk of the peer directory.',
  'ipfs-full': 'Fills the disk of the IPFS node.',
  'ipfs-disk-dead': 'Makes all reads and writes of blocks fail. The IPFS node keeps running, and lists its pins.',
  'ipfs-disk-read-only': 'Makes all writes of blocks fail.',
  'fetches-fail': 'Makes the downloads of the IPFS node fail at once, while it passes every probe.',
  'shared-outage':
    'Acts on all machines at once: as `ipfs-disk-dead` if `of` is `disks`, or as `ipfs-down` if it is `nodes`. They return within 3 seconds of each other.',
  'pins-hang': 'Makes all pin commands of the IPFS node hang, also those that list pins.',
  'pins-locked': 'Makes pins, unpins and uploads hang, as Kubo does while a garbage collection waits.',
  'pins-fail': 'Makes pins, unpins and uploads fail at once.',
  'ipfs-down': 'Stops the IPFS node.',
  drain: 'Drains the peer, and uncordons it at the end.',
  'ipfs-empty': 'Erases all content of the IPFS node.',
  'ipfs-gc': 'Collects garbage on the IPFS node.',
  destroy:
    'Removes the machine and its data permanently. Runs `peers rm`: at once with Raft, and when all faults end with CRDT.',
  join: 'Adds a machine, which gets the next peer number.',
  rebalance: 'Starts to correct policy violations and to balance storage across peers.'
}

/** Returns the reference page of the simulator in Markdown. */
export function simulatorPage(): string {
  const steps = STEP.options.flatMap(({ shape: { do: kinds, at: _at, peer: _peer, ...keys } }) =>
    [...kinds.values].map((kind) => [kind, Object.keys(keys).map(code).join(', '), STEPS[kind]])
  )
  return `# Simulator

<!-- Generated from packages/simulator/src by npm run docs. Do not edit. -->

This reference lists the input and output of \`npm run simulate\`. For an introduction, see
[Simulate a cluster](../dev/simulator.md).

## Settings

Each setting is a key of a scenario file and also a flag. For example, \`--pin-size\` overrides \`pinSize\`. Write durations
as \`90s\` or \`1h30m\`, and sizes as \`10GB\` or \`1MiB\`.

${keyTable(SETTINGS)}

## Batch keys

Of these keys, only \`seeds\` and \`variant\` have flags.

${keyTable(BATCH.omit({ seed: true }))}

Each entry of \`plots\` has these keys:

${keyTable(BATCH.shape.plots.unwrap().element)}

## Other flags

${keyTable(OPTIONS, flagOf)}

## Steps

Each step has a kind (\`do\`), a time since the end of the warmup (\`at\`) and a \`peer\`, which defaults to 0. Peers and pins
are numbered from 0. If the peer of a request is down, the client uses the next running peer.

For pins and uploads, \`target\` names a preferred peer, as \`--allocations\` does.

The key \`for\` sets the length of a fault. Without it, the fault lasts until the end of the scenario's \`duration\`.

${table(['Kind', 'Other keys', 'Effect'], steps)}

## Invariants

${table(['Name', 'Rule'], Object.entries(INVARIANTS))}

## Exemptions

Each run counts its checks by invariant, and the checks that it skips or relaxes by reason (\`exempted\`) and by
invariant (\`skipped\`). The final state counts once.

${table(['Reason', 'Condition'], Object.entries(EXEMPTIONS))}

## Measurements

All times are virtual. A measurement is absent if the run had no such event. Latencies cover only successful requests.

${quantityTable(MEASUREMENTS)}

## Time series

${quantityTable(SERIES)}
`
}

function keyTable(schema: z.ZodObject, nameOf = (key: string) => key): string {
  const rows = fieldsOf(schema).map(({ key, type, description }) => [
    nameOf(key),
    type,
    description.replace(/\{.*\}/, code)
  ])
  return table(['Name', 'Type', 'Description'], rows)
}

function quantityTable(quantities: Record<string, readonly string[]>): string {
  const rows = Object.entries(quantities).map((entry) => entry.flat())
  return table(['Name', 'Description', 'Unit'], rows)
}

function table(header: string[], rows: string[][]): string {
  return [header, header.map(() => '---'), ...rows.map(([name = '', ...rest]) => [code(name), ...rest])]
    .map((cells) => `| ${cells.join(' | ')} |`)
    .join('\n')
}

function code(text: string): string {
  return `\`${text}\``
}
