/**
 * The table of system tests, `scripts/system-tests.tsv`. It puts each file into a tier, and has the times by which the files
 * are scheduled and split into shards (docs/dev/decisions/0046-test-suites.md).
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../project.ts'

/** Path of the table, relative to the repository. */
export const TABLE = 'scripts/system-tests.tsv'

const HEADER = 'tier\twall_s\tcpu_s\tfile'

/** The machine that the times were recorded on, and that the estimates apply to. */
const REFERENCE = { cores: 2, workers: 3 }

/** `test:gate` runs the tier `gate`. `test:system` runs both. */
export type Tier = 'gate' | 'full'

/** Seconds that a test file has taken, beside other files. The CPU time includes all programs that it starts. */
export interface Times {
  readonly wall: number
  readonly cpu: number
}

export interface Row extends Times {
  readonly tier: Tier
}

/** Rows by the path of the test file, relative to the repository. */
export type Table = ReadonlyMap<string, Row>

/** @throws Error if a line is malformed, or repeats a file */
export function parseTable(text: string): Table {
  const table = new Map<string, Row>()
  const [, ...lines] = text.trimEnd().split('\n')
  for (const [index, line] of lines.entries()) {
    const place = `${TABLE}:${index + 2}`
    const [, tier, wall, cpu, file] = /^(gate|full)\t(\d+)\t(\d+)\t(\S+)$/.exec(line) ?? []
    if (file === undefined) throw new Error(`${place}: expected 'gate' or 'full', two integers and a path, with tabs`)
    if (table.has(file)) throw new Error(`${place}: ${file} is listed twice. Remove one of the lines.`)
    table.set(file, { tier: tier as Tier, wall: Number(wall), cpu: Number(cpu) })
  }
  return table
}

/** @throws Error as {@link parseTable} does */
export function readTable(): Table {
  return parseTable(readFileSync(join(root, TABLE), 'utf8'))
}

/** Writes new times to the table. A file that it lacks joins the tier `full`. */
export function recordTimes(times: ReadonlyMap<string, Times>): void {
  const table = new Map(readTable())
  for (const [file, { wall, cpu }] of times) {
    table.set(file, { tier: table.get(file)?.tier ?? 'full', wall: Math.ceil(wall), cpu: Math.ceil(cpu) })
  }
  const lines = [...table]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([file, { tier, wall, cpu }]) => [tier, wall, cpu, file].join('\t'))
  writeFileSync(join(root, TABLE), `${[HEADER, ...lines].join('\n')}\n`)
}

/**
 * Compares the table with the files on disk. A renamed file must not drop out of the gate unnoticed.
 *
 * @param files - all system tests
 * @returns each difference with its fix
 */
export function findDifferences(table: Table, files: readonly string[]): string[] {
  const unlisted = files.filter((file) => !table.has(file))
  const absent = [...table.keys()].filter((file) => !files.includes(file))
  const adviceFor = (file: string): string =>
    `If it has moved, change the path in its line, so that it stays in the tier '${table.get(file)?.tier}'.`
  return [
    ...unlisted.map((file) => `${file} is in no tier. To add it to ${TABLE}: npm run test:system -- --record ${file}`),
    ...absent.map((file) => `${TABLE} lists ${file}, which is not a system test. ${adviceFor(file)}`)
  ]
}

/** Seconds that files take together on two cores. Either the cores, the workers or the slowest file set the pace. */
export function estimate(files: readonly Times[]): number {
  const sum = (key: keyof Times): number => files.reduce((total, times) => total + times[key], 0)
  return Math.max(sum('cpu') / REFERENCE.cores, sum('wall') / REFERENCE.workers, ...files.map(({ wall }) => wall))
}

/** Sorts files so that the slowest starts first. A file without a row may be slow, and precedes all others. */
export function slowestFirst(files: readonly string[], table: Table): string[] {
  const wallOf = (file: string): number => table.get(file)?.wall ?? Number.MAX_SAFE_INTEGER
  return files.toSorted().sort((a, b) => wallOf(b) - wallOf(a))
}

/** Splits files into shards of about equal duration. The result does not depend on the order of the files. */
export function splitIntoShards(files: readonly string[], table: Table, count: number): string[][] {
  const shards = Array.from({ length: count }, () => ({ files: [] as string[], seconds: 0 }))
  for (const file of slowestFirst(files, table)) {
    const shortest = shards.reduce((a, b) => (b.seconds < a.seconds ? b : a))
    shortest.files.push(file)
    shortest.seconds += Math.max(1, table.get(file)?.wall ?? 0)
  }
  return shards.map((shard) => shard.files)
}
