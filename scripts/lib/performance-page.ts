/** Generates docs/performance.md and its chart from the recorded run of the benchmarks. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from './project.ts'
import { figureTable, formatNumber as format, median, widthMean, widthTable } from './width-table.ts'
import type { ResultRow } from './width-table.ts'

const WIDTH_RESULTS = 'bench/results/width.json'
const COMMAND_RESULTS = 'bench/results/commands.json'
const CONTENT_RESULTS = 'bench/results/content.json'
const RATE_RESULTS = 'bench/results/pin-rates.json'
const OWN_RESULTS = 'bench/results/own.json'

/** The label, the row of the width table and its size, and the upper limit for our time relative to Go's. */
const COMMANDS: readonly (readonly [label: string, row: string, size: number, target?: number])[] = [
  ['`pin ls`, 30,000 pins', 'ctl pin ls', 10, 0.4],
  ['`status`, 3,000 pins', 'ctl status', 1, 1],
  ['`status`, 30,000 pins', 'ctl status', 10, 0.4],
  ['`recover`, 30,000 pins', 'ctl recover', 10, 0.8],
  ['`pin ls` through the proxy, 30,000 pins', 'proxy POST /pin/ls', 10, 0.5],
  ['Pinning Service API, 1,000 of 3,000 pins', 'pinsvc GET /pins?limit=1000', 1, 0.5],
  ['`list` of a follower, 30,000 pins', 'follow list', 10, 1],
  ['`state import`, 30,000 pins', 'service state import', 10],
  ['Two peers join and pin 30,000', 'service daemon: two peers join and pin all', 10],
  ['`add`, a file of 60 MiB', 'ctl add: file', 10],
  ['`add -r`, 4,000 files', 'ctl add -r: tree', 10],
  ['`get`, a file of 60 MiB', 'ctl get: file', 10, 1.3],
  ['`get`, 4,000 files', 'ctl get: tree', 10, 1],
  ['TAR from the gateway, 4,000 files', 'gateway TAR: tree', 10, 1],
  ['CAR from the gateway, 4,000 files', 'gateway CAR: tree', 10, 1],
  ['`refs -r` through the proxy, 4,000 files', 'proxy POST /refs -r: tree', 10, 1],
  ['`ls`, 8,000 entries', 'ctl ls: flat directory', 10, 1.5],
  ['`pin verify` through the proxy', 'proxy POST /pin/verify', 10, 1],
  ['Start of a lone peer with its node', 'service daemon: second start, until ready', 1],
  ['`id`', 'ctl id', 1]
]

/** Upper limit for the geometric mean of the slow rows of the width table. */
const MEAN_TARGET = 0.75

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

interface Results {
  date: string
  runs: number
  machine: { cpu: string; cores: number; node: string; bun: string; kubo: string }
  rows: ResultRow[]
}

function read(path: string): Results {
  const file = JSON.parse(readFileSync(join(root, path), 'utf8')) as Results
  if ('againstCommit' in file)
    throw new Error(`${path} compares two commits: run its scenarios without --against-commit`)
  return file
}

const { date, runs, machine, rows: width } = read(WIDTH_RESULTS)
const method = runs === 1 ? 'from one run' : `the median of ${runs} runs`

const capitalized = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1)
const times = (ratio: number): string => `${ratio.toFixed(2)}x`

function limitOf(ratio: number, limit: number | undefined): string {
  return limit === undefined ? 'None' : `${limit}x${ratio <= limit ? '' : ', **missed**'}`
}

function finder(all: readonly ResultRow[]): (name: string, size?: number) => ResultRow {
  return (name, size) => {
    const row = all.find(({ ours }) => ours.name === name && ours.size === size)
    if (row === undefined) throw new Error(`bench/results lacks "${name}": run its scenario with --json`)
    return row
  }
}

const everyday = COMMANDS.map(([label, name, size, target]) => {
  const { ours, theirs, ratios } = finder(width)(name, size)
  return { label, ours: ours.value, theirs: theirs?.value ?? NaN, ratio: median(ratios), target }
})

function everydayTable(): string {
  const lines = everyday.map(({ label, ours, theirs, ratio, target }) => [
    label,
    ...[ours, theirs].map((value) => `${format(value / 1000)} s`),
    times(ratio),
    limitOf(ratio, target)
  ])
  return figureTable(['Command', 'This project', 'Go and Kubo', 'Ratio', 'Target'], lines)
}

function meanSentence(): string {
  const { count, slower, mean } = widthMean(width)
  const verdict = mean <= MEAN_TARGET ? 'meets' : '**misses**'
  return `Over the ${count} [slow operations](#all-operations) that both have, the geometric mean is **${times(mean)}**, which ${verdict} the target
of ${MEAN_TARGET}x. This project is slower in ${slower} of them.`
}

function widthOf(scenario: string): string {
  return widthTable(
    width.filter((row) => row.scenario === scenario),
    'Go'
  )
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
const contentRows = read(CONTENT_RESULTS).rows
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
  const { rows: all } = read(OWN_RESULTS)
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
  ['172 MiB of photos: first run', 'photos, first run', ''],
  ['172 MiB of photos: restore', 'photos, restore', ''],
  ['The photos with one replica: first run', 'photos, first run', '', 'photos'],
  ['The photos with one replica: restore', 'photos, restore', '', 'photos']
]

function snapshotFigure(name: string, scenario?: string): string {
  const rows = read(OWN_RESULTS).rows.filter((row) => scenario === undefined || row.scenario === scenario)
  const { ours } = finder(rows)(name)
  return `${format(ours.value)} ${ours.unit}`
}

function snapshotTable(): string {
  const lines = SNAPSHOT_FIGURES.map(([label, step, suffix, scenario]) => {
    const figures = ['encrypted', 'plain', 'restic'].map((tool) =>
      snapshotFigure(`${step}, ${tool}${suffix}`, scenario)
    )
    return `| ${[label, ...figures].join(' | ')} |`
  })
  return ['| Snapshot | Encrypted | Plain | restic |', '|---|--:|--:|--:|', ...lines].join('\n')
}

export function performancePage(): string {
  return `# Performance

<!-- Generated from bench/results by npm run docs. The text is in scripts/lib/performance-page.ts. -->

Compare this project with the Go release v1.1.6 and Kubo ${machine.kubo} on the operations that users wait for. The peers and their embedded
nodes ran on Node.js ${machine.node.slice(1)}, and \`ipfs-cluster-ctl\` was the executable that Bun ${machine.bun} compiles. Both sides ran in turn on one
machine (${machine.cpu}, ${machine.cores} cores), over loopback, on ${date.slice(0, 10)}.

**A ratio is our time divided by theirs, so lower is better.** Absolute figures vary on a shared machine, so compare the ratios.

## Everyday commands

Both sides have their default settings, and each figure is ${method}. A command is timed from the start of its process
to its end, on three peers. An upload ends when all three IPFS nodes have the pin. The Go release reads no content, so Kubo's \`ipfs get\`
and \`ipfs ls\` stand in for ours.

![Time relative to the Go release, as in the following table](images/performance.svg)

${everydayTable()}

${meanSentence()}

Short commands and single requests take longer than Go's, because the runtime takes longer to start and to compile them. They have no targets.

## Single pins and idle memory

Each of three peers has a real IPFS node. Memory is the proportional set size (PSS) of a program with its node, alone on its host.

${commandTable()}

Go's \`pin add\` sleeps for a second before it reads the status, so \`--no-status\` shows the cost of the request alone. For the follower,
both clusters set \`rebroadcast_interval\` to two seconds. With the default, a Go follower can wait a minute for its first pin.
Each command ran 15 times. From here to [All operations](#all-operations), the figures are from one run, and can vary by 20%.

## Pin rates

These rates are against a mock IPFS node, so they have no targets. They are pins per second, ours and then Go's, until the API has acknowledged them and until all IPFS nodes have them. A new
process is measured for its first 1,000 pins, and a warm one after 5,000. Here and below, Go's CRDT batching was on, so it
acknowledged pins before it had stored them.

${rateTable()}

## Real content

This table compares the default setups on three peers with three replicas: this project with its embedded IPFS node, and the Go
release with Kubo. Each operation ends when all three nodes have the pin. CPU time covers all peers and nodes. Memory is the
PSS of the busiest peer with its node. On one machine, the Go programs share most of their pages, which raises that ratio.

${contentTable()}

The embedded node syncs blocks to disk and checks a checksum on every read, which Kubo does not by default. No node announced
content. TCP relays added the 80 ms between the nodes, and for a single large file also between the peers.

## Tenants

An honest user uploads and reads 300 kB, beside five hostile users and 500 gateway clients that do not read. The attacker shares
the two cores with two peers and their nodes.

${tenantTable()}

## Snapshots

A job adds real content to an alias: ${snapshotFigure('tree')} of scripts and libraries, and a program of ${snapshotFigure('file')}. The cluster keeps
three replicas unless noted, and restic 0.18 one local repository. All share the same cores. Stored bytes are for each replica.

${snapshotTable()}

Over a home line with TLS (40 ms, 20 Mbit/s up, 100 down), the encrypted tree restores in ${snapshotFigure('home line, restore, encrypted')}, and restic's in
${snapshotFigure('home line, restore, restic')}. A job without its cache takes ${snapshotFigure('home line, job without its cache, encrypted')}, and restic's ${snapshotFigure('home line, job without its cache, restic')}.

Plain snapshots are not compressed, so that any IPFS client can read them.
Reading one file of an encrypted directory of a million fetches ${snapshotFigure('get of one file among 1000000: fetched')}.

## All operations

Each feature runs through each interface, at one size and at ten times that size. The worst ratio comes first. _Growth_ is our time at the
large size divided by that at the small one, and † marks the rows of the geometric mean. Empty cells are features that Go and Kubo lack.
Each figure is ${method}, and a run repeats a short operation up to five times.

### Start and short commands

${widthOf('width-start')}

### Pinset

Size 1 is 3,000 pins, on three peers and a follower. Their IPFS nodes are mocks, and \`rebroadcast_interval\` is two seconds.
Go's \`list\` of a stopped follower prints nothing with its default datastore.

${widthOf('width-pinset')}

### Content

Size 1 is a file of 6 MiB, a tree of 400 files of 2 kB, and a flat directory of 800 tiny files, each with three replicas.

${widthOf('width-content')}

### Aliases and snapshots

Size 1 is a site with 40 versions, and a snapshot of 500 files, each with three replicas. rclone reads from \`alias serve\`.

${widthOf('width-aliases')}

## Targets

These tables have the only performance targets. [Decision 29](dev/decisions/0029-dependency-policy.md) explains when speed justifies our own
code instead of a library.

## Run the benchmarks

Download the three programs of the Go release from <https://dist.ipfs.tech> into one directory, \`DIR\`, and set \`IPFS_KUBO_BIN\` to
the path of Kubo. Go peers search the local network for gateways, so use a network namespace that has only a loopback interface.

<!-- not run: needs the Go release, and takes a long time -->

\`\`\`sh
npm run bench -- --against DIR --runs ${runs} --json ${WIDTH_RESULTS} width
npm run bench -- --against DIR --json ${COMMAND_RESULTS} commands follower
batching='--against-env CLUSTER_CRDT_BATCHING_MAXBATCHSIZE=100 --against-env CLUSTER_CRDT_BATCHING_MAXBATCHAGE=500ms'
npm run bench -- --against DIR $batching --json ${RATE_RESULTS} pin-rates
npm run bench -- --against DIR $batching --published --json ${CONTENT_RESULTS} content wan
npm run bench -- --json ${OWN_RESULTS} tenants snapshot photos distance one-file
npm run docs
\`\`\`

To compare every figure with an earlier commit, run \`npm run bench -- --published --against-commit COMMIT\`.
See [bench/README.md](../bench/README.md) for all options and scenarios, and [limits.md](limits.md) for known limits.
`
}

/** Bars of the time ratios as SVG. The scale is logarithmic, so that half and twice the time look alike. */
export function performanceChart(): string {
  const commands = everyday.toSorted((a, b) => a.ratio - b.ratio)
  const top = 48
  const rowHeight = 26
  const origin = 570
  const decade = 180
  const bottom = top + commands.length * rowHeight
  const xOf = (ratio: number): number => Math.round(origin + decade * Math.log10(ratio))
  const grid = [0.1, 0.25, 0.5, 1, 2, 4].flatMap((ratio) => [
    `<path d="M${xOf(ratio)} ${top - 6}V${bottom}" stroke="#d0d7de"/>`,
    `<text x="${xOf(ratio)}" y="${bottom + 18}" text-anchor="middle">${ratio === 1 ? 'Go' : `${ratio}x`}</text>`
  ])
  const bars = commands.flatMap(({ label, ratio }, index) => {
    const y = top + index * rowHeight
    return [
      `<text x="16" y="${y + 14}">${label.replaceAll('`', '')}</text>`,
      `<path d="M${origin} ${y}H${xOf(ratio)}v18H${origin}z" fill="${ratio > 1 ? '#bc4c00' : '#0b7285'}"/>`,
      `<text x="${Math.max(origin, xOf(ratio)) + 6}" y="${y + 14}">${times(ratio)}</text>`
    ]
  })
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="760" height="${bottom + 32}" viewBox="0 0 760 ${bottom + 32}" font-family="sans-serif" font-size="13" fill="#1f2328">`,
    '<rect width="100%" height="100%" rx="6" fill="#fff"/>',
    '<text x="16" y="26" font-weight="bold">Time relative to Go with Kubo (logarithmic scale, lower is better)</text>',
    ...grid,
    ...bars,
    '</svg>\n'
  ].join('\n')
}
