/** Generates docs/performance.md and its chart from the recorded run of the benchmarks. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from './project.ts'

const RESULTS = 'bench/results/go.json'
const COMMAND_RESULTS = 'bench/results/commands.json'
const CONTENT_RESULTS = 'bench/results/content.json'
const WAN_RESULTS = 'bench/results/wan.json'
const RATE_RESULTS = 'bench/results/pin-rates.json'
const TENANT_RESULTS = 'bench/results/tenants.json'
const SNAPSHOT_RESULTS = 'bench/results/snapshot.json'

/** A row of the file that `npm run bench -- --json` writes. */
interface Row {
  scenario: string
  ours: { name: string; value: number; unit: string }
  theirs?: { value: number }
  /** Ours divided by Go's, for each run. */
  ratios: number[]
}

/** `rate`: higher is better. `delay`: the ratio is Go's time to ours. `cost`: the target is an upper limit. */
type Kind = 'rate' | 'delay' | 'cost'

const FIGURES: readonly (readonly [label: string, scenario: string, figure: string, kind: Kind, target?: number])[] = [
  ['List 200,000 pins', 'state', '200000 pins: GET /allocations', 'rate', 10],
  [
    'List them while they are being pinned',
    'recovery',
    '200000 pins: GET /allocations once pinning has begun',
    'rate',
    3
  ],
  ['Status of 20,000 pins on three peers', 'status', '20000 pins on 3 peers: GET /pins', 'rate', 4],
  ['Import 200,000 pins', 'state', '200000 pins: import', 'rate', 4],
  ['Export 200,000 pins', 'state', '200000 pins: export', 'rate', 4],
  ['Replicate 1,000 new pins to three peers', 'cluster', '1000 pins on all of 3 peers', 'delay', 20],
  ['Add 512 MiB', 'adds', 'a large file', 'rate', 1.2],
  ['Add 2,000 small files', 'adds', '2000 files of 2 KiB', 'rate', 1],
  ['Peak memory during the adds', 'adds', 'peak memory of the peer', 'cost', 1],
  ['Memory after listing 200,000 pins', 'state', '200000 pins: memory after the lists', 'cost', 1.2],
  ['CPU time of ctl id', 'ctl-start', 'CPU of ctl id', 'cost'],
  ['CPU time of ctl pin add', 'ctl-start', 'CPU of ctl pin add --no-status', 'cost']
]

/** Upper limits for our time, relative to Go's. */
const TIME_TARGETS: Readonly<Record<string, number>> = {
  'pin a file of 128 MiB': 1.5,
  'read a file of 128 MiB 4 times through the gateway': 1.5,
  'add 1000 files of 8 KiB one by one': 1.3,
  'add a file of 32 MiB at 80 ms': 1.3,
  'pin a file of 32 MiB at 80 ms': 0.5
}

/** Upper limit for the latency under attack, relative to that of an idle cluster. */
const TENANT_TARGET = 5

function read(path: string): { date: string; machine: { cpu: string; cores: number }; rows: Row[] } {
  const file = JSON.parse(readFileSync(join(root, path), 'utf8')) as ReturnType<typeof read>
  if ('againstCommit' in file)
    throw new Error(`${path} compares two commits: run its scenarios without --against-commit`)
  return file
}

const median = (values: readonly number[]): number => values.toSorted((a, b) => a - b)[values.length >> 1] ?? NaN

const { date, machine, rows } = read(RESULTS)

const results = FIGURES.map(([label, scenario, figure, kind, target]) => {
  const row = rows.find((each) => each.scenario === scenario && each.ours.name === figure)
  if (row?.theirs === undefined)
    throw new Error(`${RESULTS} lacks "${figure}": run the scenario ${scenario} with --against`)
  const ratios = row.ratios.map((ratio) => (kind === 'delay' ? 1 / ratio : ratio))
  const ratio = median(ratios)
  const isCost = kind === 'cost'
  return {
    ...row,
    theirs: row.theirs,
    label,
    target,
    ratios,
    ratio,
    isCost,
    isMet: target === undefined || (isCost ? ratio <= target : ratio >= target)
  }
})

const format = (value: number): string => value.toLocaleString('en-US', { maximumSignificantDigits: 3 })

function table(ofCosts: boolean): string {
  const lines = results
    .filter(({ isCost }) => isCost === ofCosts)
    .map(({ label, ours, theirs, target, ratio, ratios, isMet }) => {
      const range = `${format(Math.min(...ratios))} to ${format(Math.max(...ratios))}`
      const unit = ours.unit.replace('1/s', 'per second')
      const cells = [label, format(ours.value), format(theirs.value), unit, `${format(ratio)}x`, range]
      return `| ${cells.join(' | ')} | ${target === undefined ? 'None' : `${target}x`}${isMet ? '' : ', **missed**'} |`
    })
  return [
    '| Measurement | This project | Go | Unit | Ratio | Range | Target |',
    '|---|--:|--:|---|--:|---|---|',
    ...lines
  ].join('\n')
}

const capitalized = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1)
const times = (ratio: number): string => `${ratio.toFixed(2)}x`

function limitOf(ratio: number, limit: number | undefined): string {
  return limit === undefined ? 'None' : `${limit}x${ratio <= limit ? '' : ', **missed**'}`
}

/** @param header - the first column is text, and the others are numbers */
function figureTable(header: readonly string[], lines: readonly string[][]): string {
  const rule = header.map((_, i) => (i === 0 ? '---' : '--:'))
  return [header, rule, ...lines].map((cells) => `| ${cells.join(' | ')} |`).join('\n')
}

function finder(all: readonly Row[]): (name: string) => Row {
  return (name) => {
    const row = all.find(({ ours }) => ours.name === name)
    if (row === undefined) throw new Error(`bench/results lacks "${name}": run its scenario with --json`)
    return row
  }
}

const commands = read(COMMAND_RESULTS)

/** The label and the name of each figure. */
const COMMAND_FIGURES = [
  ['`pin add --rmin 2 --rmax 3`', 'pin add --rmin 2 --rmax 3'],
  ['With `--wait`', 'pin add --rmin 2 --rmax 3 --wait'],
  ['With `--no-status`', 'pin add --rmin 2 --rmax 3 --no-status'],
  ['First sync of a follower, 4,000 pins', 'first sync of 4000 pins'],
  ['Memory of that follower when idle', 'memory when idle'],
  ['Memory of one idle peer', 'memory of one idle host']
] as const

function commandTable(): string {
  const lines = COMMAND_FIGURES.map(([label, name]) => {
    const { ours, theirs, ratios } = finder(commands.rows)(name)
    const values = [ours.value, theirs?.value ?? NaN].map((value) => `${format(value)} ${ours.unit}`)
    return [label, ...values, times(median(ratios))]
  })
  return figureTable(['Measurement', 'This project', 'Go and Kubo', 'Ratio'], lines)
}

/** Has three rows for each step: its time, its CPU time and its peak memory. */
const content = read(CONTENT_RESULTS)
const wan = read(WAN_RESULTS)
const contentRows = [...content.rows, ...wan.rows]
const contentRow = finder(contentRows)

function contentTable(): string {
  const lines = contentRows
    .filter(({ ours, theirs }) => theirs !== undefined && !ours.name.includes(':'))
    .map(({ ours: { name, value }, theirs, ratios }) => [
      capitalized(name),
      `${format(value)} s`,
      `${format(theirs?.value ?? NaN)} s`,
      ...['', ': CPU', ': peak memory'].map((suffix) => times(median(contentRow(name + suffix).ratios))),
      limitOf(median(ratios), TIME_TARGETS[name])
    ])
  return figureTable(['Operation', 'This project', 'Go and Kubo', 'Time', 'CPU time', 'Peak memory', 'Target'], lines)
}

function rateTable(): string {
  const { rows: all } = read(RATE_RESULTS)
  const lines = all.flatMap(({ ours }) => {
    const name = /^(.*): pinned$/.exec(ours.name)?.[1]
    if (name === undefined) return []
    const acknowledged = finder(all)(`${name}: acknowledged`)
    const pinned = finder(all)(ours.name)
    const rates = [acknowledged, pinned].map((row) => `${format(row.ours.value)} / ${format(row.theirs?.value ?? NaN)}`)
    return [[capitalized(name), ...rates, times(1 / median(pinned.ratios))]]
  })
  return figureTable(['Setup', 'Acknowledged', 'Pinned', 'Time until pinned'], lines)
}

function tenantTable(): string {
  const { rows: all } = read(TENANT_RESULTS)
  const lines = all.flatMap(({ ours: { name, value: idle } }) => {
    const step = /^(.*), idle$/.exec(name)?.[1]
    if (step === undefined) return []
    const attacked = finder(all)(`${step}, under attack`).ours.value
    const latencies = [idle, attacked].map((value) => `${format(value)} ms`)
    return [[capitalized(step), ...latencies, times(attacked / idle), limitOf(attacked / idle, TENANT_TARGET)]]
  })
  return figureTable(['Request', 'Idle', 'Under attack', 'Ratio', 'Target'], lines)
}

const SNAPSHOT_FIGURES = [
  ['20,000 files: first run', 'tree, first run', ''],
  ['20,000 files: stored', 'tree, first run', ': stored'],
  ['20,000 files: restore', 'tree, restore', ''],
  ['One file changed', 'tree, one changed', ''],
  ['A hundred files changed: stored', 'tree, a hundred changed', ': stored'],
  ['SQLite database, 40 rows changed: stored', 'database, second run', ': stored'],
  ['TAR archive, one file grown: stored', 'tar, second run', ': stored'],
  ['Large program: first run', 'file, first run', ''],
  ['Large program: restore', 'file, restore', ''],
  ['172 MiB of photos: first run', 'photos, first run', '']
]

function snapshotFigure(name: string): string {
  const row = read(SNAPSHOT_RESULTS).rows.find(({ ours }) => ours.name === name)
  if (row === undefined) throw new Error(`${SNAPSHOT_RESULTS} has no figure "${name}"`)
  return `${format(row.ours.value)} ${row.ours.unit}`
}

function snapshotTable(): string {
  const lines = SNAPSHOT_FIGURES.map(([label, step, suffix]) => {
    const figures = ['encrypted', 'plain', 'restic'].map((tool) => snapshotFigure(`${step}, ${tool}${suffix}`))
    return `| ${[label, ...figures].join(' | ')} |`
  })
  return ['| Snapshot | Encrypted | Plain | restic |', '|---|--:|--:|--:|', ...lines].join('\n')
}

export function performancePage(): string {
  return `# Performance

<!-- Generated from bench/results by npm run docs. The text is in scripts/lib/performance-page.ts. -->

Compare this project with the Go release v1.1.6 on the operations that users wait for. Both ran with their default settings, in
turn, on one machine (${machine.cpu}, ${machine.cores} cores) over loopback. Unless noted, each figure is the median of three runs.
Absolute figures vary on a shared machine, so compare the ratios.

## Everyday commands

Each peer has a real IPFS node: the embedded one, or Kubo for the Go release. The commands run on three peers, from the start of the
process to its end. Memory is the proportional set size (PSS) of a program with its node, alone on its host. A lower ratio is better.

${commandTable()}

Go's \`pin add\` sleeps for a second before it reads the status, so \`--no-status\` shows the cost of the request alone. For the follower,
both clusters set \`rebroadcast_interval\` to two seconds. With the default, a Go follower can wait a minute for its first pin. The
figures are from one run on ${commands.date.slice(0, 10)}, which repeated each command 15 times.

## Speed

Here and in the next section, adds went to Kubo, and the other measurements used a mock IPFS node, on ${date.slice(0, 10)}.
A higher ratio is better. Go's optional CRDT batching was off. It raises Go's pin rate and shortens its replication time, but
acknowledges pins before they are stored.

![Speed relative to the Go release, as in the following table](images/performance.svg)

${table(false)}

## Resource use

A lower ratio is better, and the target is an upper limit.

${table(true)}

## Pin rates

These rates are against a mock IPFS node, so they have no targets. They are pins per second, ours and then Go's, until the API has acknowledged them and until all IPFS nodes have them. A new
process is measured for its first 1,000 pins, and a warm one after 5,000. Here and below, Go's CRDT batching was on, so it
acknowledged pins before it had stored them. A lower ratio is better.

${rateTable()}

## Real content

This table compares the default setups on three peers with three replicas: this project with its embedded IPFS node, and the Go
release with Kubo. Each operation ends when all three nodes have the pin. CPU time covers all peers and nodes. Memory is the
PSS of the busiest peer with its node. On one machine, the Go programs share most of their pages, which raises that ratio.

${contentTable()}

The figures are medians of three runs on ${content.date.slice(0, 10)}, or on ${wan.date.slice(0, 10)} for the file at 80 ms. They are from two shared cores without SHA instructions, and can vary by 20%.
The embedded node syncs blocks to disk and checks a checksum on every read, which Kubo does not by default. No node announced
content. TCP relays added the 80 ms between the nodes, and for a single large file also between the peers.

## Tenants

An honest user uploads and reads 300 kB, beside five hostile users and 500 gateway clients that do not read. The attacker shares
the two cores with two peers and their nodes.

${tenantTable()}

## Snapshots

A job adds real content to an alias: ${snapshotFigure('tree')} of scripts and libraries, and a program of ${snapshotFigure('file')}. The cluster keeps
three replicas, and restic 0.18 one local repository. All share the same cores. Stored bytes are for each replica.

${snapshotTable()}

Over a home line with TLS (40 ms, 20 Mbit/s up, 100 down), the encrypted tree restores in ${snapshotFigure('home line, restore, encrypted')}, and restic's in
${snapshotFigure('home line, restore, restic')}. A job without its cache takes ${snapshotFigure('home line, job without its cache, encrypted')}, and restic's ${snapshotFigure('home line, job without its cache, restic')}.

Plain snapshots are not compressed, so that any IPFS client can read them.
Reading one file of an encrypted directory of a million fetches ${snapshotFigure('get of one file among 1000000: fetched')}.

## Targets

These tables have the only performance targets. [Decision 29](dev/decisions/0029-dependency-policy.md) explains when speed justifies our own
code instead of a library.

## Run the benchmarks

Download the three programs of the Go release from <https://dist.ipfs.tech> into one directory, \`DIR\`, and set \`IPFS_KUBO_BIN\` to
the path of Kubo. Go peers search the local network for gateways, so use a network namespace that has only a loopback interface.

<!-- not run: needs the Go release, and takes a long time -->

\`\`\`sh
npm run bench -- --against DIR --json ${COMMAND_RESULTS} commands follower
npm run bench -- --against DIR --runs 3 --json ${RESULTS} \\
  ${[...new Set(results.map(({ scenario }) => scenario))].join(' ')}
for scenario in pin-rates content wan; do
  npm run bench -- --against DIR --runs 3 --json bench/results/$scenario.json \\
    --against-env CLUSTER_CRDT_BATCHING_MAXBATCHSIZE=100 \\
    --against-env CLUSTER_CRDT_BATCHING_MAXBATCHAGE=500ms $scenario
done
npm run bench -- --runs 3 --json ${TENANT_RESULTS} tenants
npm run bench -- --runs 3 --json ${SNAPSHOT_RESULTS} snapshot distance one-file
npm run docs
\`\`\`

To compare every figure with an earlier commit, run \`npm run bench -- --published --against-commit COMMIT\`.
See [bench/README.md](../bench/README.md) for all options and scenarios, and [limits.md](limits.md) for known limits.
`
}

/** Bars of the speed ratios as SVG. The scale is logarithmic, since they span two orders of magnitude. */
export function performanceChart(): string {
  const speeds = results.filter(({ isCost }) => !isCost).sort((a, b) => b.ratio - a.ratio)
  const top = 48
  const rowHeight = 26
  const origin = 330
  const decade = 160
  const bottom = top + speeds.length * rowHeight
  const xOf = (ratio: number): number => Math.round(origin + decade * Math.log10(ratio))
  const grid = [1, 10, 100].flatMap((ratio) => [
    `<path d="M${xOf(ratio)} ${top - 6}V${bottom}" stroke="#d0d7de"/>`,
    `<text x="${xOf(ratio)}" y="${bottom + 18}" text-anchor="middle">${ratio === 1 ? 'Go' : `${ratio}x`}</text>`
  ])
  const bars = speeds.flatMap(({ label, ratio }, index) => {
    const y = top + index * rowHeight
    return [
      `<text x="16" y="${y + 14}">${label}</text>`,
      `<path d="M${origin} ${y}H${xOf(ratio)}v18H${origin}z" fill="${ratio < 1 ? '#bc4c00' : '#0b7285'}"/>`,
      `<text x="${Math.max(origin, xOf(ratio)) + 6}" y="${y + 14}">${format(ratio)}x</text>`
    ]
  })
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="760" height="${bottom + 32}" viewBox="0 0 760 ${bottom + 32}" font-family="sans-serif" font-size="13" fill="#1f2328">`,
    '<rect width="100%" height="100%" rx="6" fill="#fff"/>',
    '<text x="16" y="26" font-weight="bold">Speed relative to the Go release (logarithmic scale)</text>',
    ...grid,
    ...bars,
    '</svg>\n'
  ].join('\n')
}
