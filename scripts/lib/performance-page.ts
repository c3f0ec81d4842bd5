/** Generates docs/performance.md and its chart from the recorded run of the benchmarks. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from './project.ts'

const RESULTS = 'bench/results/go.json'
const CONTENT_RESULTS = 'bench/results/content.json'
const SNAPSHOT_RESULTS = 'bench/results/snapshot.json'
const NIGHTLY_RESULTS = ['bench/results/nightly.json', 'bench/results/nightly-large.json']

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
  ['Pin with 32 clients: one peer', 'pins', 'pins/s, 32 clients', 'rate', 1.2],
  ['Pin with 32 clients: three peers', 'cluster', 'pins/s into one of 3 peers, 32 clients', 'rate', 1],
  ['Pin with 32 clients: Raft', 'raft', 'Raft pins/s, 32 clients', 'rate', 1],
  ['Replicate 1,000 new pins to three peers', 'cluster', '1000 pins on all of 3 peers', 'delay', 20],
  ['Add 512 MiB', 'adds', 'a large file', 'rate', 1.2],
  ['Add 2,000 small files', 'adds', '2000 files of 2 KiB', 'rate', 1],
  ['Peak memory during the adds', 'adds', 'peak memory of the peer', 'cost', 1],
  ['Memory after listing 200,000 pins', 'state', '200000 pins: memory after the lists', 'cost', 1.2],
  ['CPU time of ctl id', 'ctl-start', 'CPU of ctl id', 'cost'],
  ['CPU time of ctl pin add', 'ctl-start', 'CPU of ctl pin add --no-status', 'cost']
]

const { date, machine, rows } = JSON.parse(readFileSync(join(root, RESULTS), 'utf8')) as {
  date: string
  machine: { cpu: string; cores: number }
  rows: Row[]
}

const results = FIGURES.map(([label, scenario, figure, kind, target]) => {
  const row = rows.find((each) => each.scenario === scenario && each.ours.name === figure)
  if (row?.theirs === undefined)
    throw new Error(`${RESULTS} lacks "${figure}": run the scenario ${scenario} with --against`)
  const ratios = row.ratios.map((ratio) => (kind === 'delay' ? 1 / ratio : ratio))
  const ratio = ratios.toSorted((a, b) => a - b)[Math.floor(ratios.length / 2)] ?? NaN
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

/** Has three rows for each step: its time, its CPU time and its peak memory. */
const content = JSON.parse(readFileSync(join(root, CONTENT_RESULTS), 'utf8')) as { date: string; rows: Row[] }

function contentTable(): string {
  const ratioOf = (name: string): string => {
    const row = content.rows.find(({ ours }) => ours.name === name)
    return `${((row?.ours.value ?? NaN) / (row?.theirs?.value ?? NaN)).toFixed(2)}x`
  }
  const lines = content.rows
    .filter(({ ours }) => !ours.name.includes(':'))
    .map(({ ours: { name, value }, theirs }) => {
      const ratios = ['', ': CPU', ': peak memory'].map((suffix) => ratioOf(name + suffix))
      const label = name.charAt(0).toUpperCase() + name.slice(1)
      return `| ${[label, `${format(value)} s`, `${format(theirs?.value ?? NaN)} s`, ...ratios].join(' | ')} |`
    })
  return [
    '| Operation | This project | Go and Kubo | Time | CPU time | Peak memory |',
    '|---|--:|--:|--:|--:|--:|',
    ...lines
  ].join('\n')
}

const snapshotRows = [SNAPSHOT_RESULTS, ...NIGHTLY_RESULTS].flatMap(
  (path) => (JSON.parse(readFileSync(join(root, path), 'utf8')) as { rows: Row[] }).rows
)

function snapshotFigure(name: string, side: 'ours' | 'theirs' = 'ours'): string {
  const row = snapshotRows.find(({ ours }) => ours.name === name)
  return `${format(row?.[side]?.value ?? NaN)} ${row?.ours.unit ?? ''}`
}

function snapshotTable(): string {
  const line = (label: string, step: string, side?: 'theirs'): string => {
    const names = ['first', 'second'].flatMap((run) => [`${run} ${step}`, `${run} ${step}: sent by the client`])
    return `| ${[label, ...names.map((name) => snapshotFigure(name, side))].join(' | ')} |`
  }
  return [
    '| Client | First run | Sent | Second run | Sent |',
    '|---|--:|--:|--:|--:|',
    line('This project', 'add'),
    line('This project, with `--encrypt`', 'encrypted add'),
    line('Go and Kubo', 'add', 'theirs'),
    line('restic, to one local repository', 'restic backup')
  ].join('\n')
}

function nightlyTable(): string {
  const lines = snapshotRows.flatMap(({ ours }) => {
    const [, run, files, mode] = /^((\d+) files, (\w+)): first run$/.exec(ours.name) ?? []
    const figures = ['first run', 'one changed', 'peak memory'].map((name) => snapshotFigure(`${run}: ${name}`))
    return run === undefined ? [] : `| ${[format(Number(files)), mode, ...figures].join(' | ')} |`
  })
  return ['| Files | Snapshot | First run | One file changed | Peak memory |', '|--:|---|--:|--:|--:|', ...lines].join(
    '\n'
  )
}

export function performancePage(): string {
  return `# Performance

<!-- Generated from bench/results by npm run docs. The text is in scripts/lib/performance-page.ts. -->

Compare this project with the Go release v1.1.6 on the operations that users wait for. Both ran with their default settings, in
turn, on one machine (${machine.cpu}, ${machine.cores} cores) over loopback, on ${date.slice(0, 10)}. Adds went to Kubo; the other measurements used
a mock IPFS node. Each figure is the median of three runs. Absolute figures vary on a shared machine, so compare the ratios.

## Speed

A higher ratio is better. Go's optional CRDT batching was off. It raises Go's pin rate and shortens its replication time, but
acknowledges pins before they are stored.

![Speed relative to the Go release, as in the following table](images/performance.svg)

${table(false)}

## Resource use

A lower ratio is better, and the target is an upper limit.

${table(true)}

## Real content

This table compares the default setups on three peers with three replicas: this project with its embedded IPFS node, and the Go
release with Kubo. A lower ratio is better. Each operation ends when all three nodes have the pin. CPU time covers all peers and
nodes, and peak memory covers the busiest peer with its node.

${contentTable()}

The figures are from ${content.rows[0]?.ratios.length === 1 ? 'a single run' : 'several runs'} on ${content.date.slice(0, 10)}, on two shared cores with SHA instructions, and can vary by 20%.
The embedded node syncs blocks to disk and verifies them on every read, which Kubo does not by default. Go's CRDT batching was
on, and no node announced content. A TCP relay between the nodes added the 80 ms.

Small adds are slower because each takes three HTTP calls on every holder, which cost more in Node.js than in Go. The source of a
large pin hashes each block for every replica. In an earlier run without SHA instructions, both took twice as long as with Go.
Two Node.js processes take about 250 MiB even when idle.

## Snapshots

A client at 100 Mbit/s adds a tree of ${snapshotFigure('tree')} in ${snapshotFigure('tree: files')} with three replicas, and again after one small file has
changed. The figures are from a single run.

${snapshotTable()}

restic compresses and keeps one replica. Without an alias, \`ipfs-cluster-ctl\` has no cache, and reads every file.

A nightly job adds a home directory of small files to an alias, with three replicas over loopback:

${nightlyTable()}

A first run is slower than restic's, because each file is a block on three nodes, and an age file of its own if it is encrypted.
Reading one file of an encrypted directory of a million fetches ${snapshotFigure('get of one file among 1000000: fetched')}.

## Targets

The first two tables have the only performance targets. [Decision 29](dev/decisions/0029-dependency-policy.md) explains when speed justifies our own
code instead of a library.

## Run the benchmarks

Download the three programs of the Go release from <https://dist.ipfs.tech> into one directory, \`DIR\`, and set \`IPFS_KUBO_BIN\` to
the path of Kubo. Go peers search the local network for gateways, so use a network namespace that has only a loopback interface.

<!-- not run: needs the Go release, and takes a long time -->

\`\`\`sh
npm run bench -- --against DIR --runs 3 --json ${RESULTS} \\
  ${[...new Set(results.map(({ scenario }) => scenario))].join(' ')}
npm run bench -- --against DIR --json ${CONTENT_RESULTS} \\
  --against-env CLUSTER_CRDT_BATCHING_MAXBATCHSIZE=100 \\
  --against-env CLUSTER_CRDT_BATCHING_MAXBATCHAGE=500ms content
npm run bench -- --against DIR --json ${SNAPSHOT_RESULTS} snapshot
npm run bench -- --json ${NIGHTLY_RESULTS[0]} nightly one-file
npm run bench -- --large --json ${NIGHTLY_RESULTS[1]} nightly
npm run docs
\`\`\`

See [bench/README.md](../bench/README.md) for all options and scenarios, and [limits.md](limits.md) for known limits.
`
}

/** Bars of the speed ratios as SVG. The scale is logarithmic, since they span two orders of magnitude. */
export function performanceChart(): string {
  const speeds = results.filter(({ isCost }) => !isCost).sort((a, b) => b.ratio - a.ratio)
  const [top, rowHeight, origin, decade] = [48, 26, 330, 160]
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
