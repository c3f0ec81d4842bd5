import { runProgram } from '@ipfs-cluster/cli-kit'
import { inProcess } from '../../lib/cli-kit/test-suites/replay/in-process.ts'
import { program } from '../src/program.ts'

/** Runs the program in this process. */
export const run = inProcess((argv, io) => runProgram(program, argv, io))

/** Lines of a table, with ` | ` instead of the padding between the cells. */
export function rowsOf(table: string): string[] {
  return table.trimEnd().replaceAll(/ {2,}/g, ' | ').split('\n')
}

/** Parses a stream of indented JSON objects. */
export function objectsOf(text: string): unknown[] {
  return text === '' ? [] : text.split(/^(?=\{)/m).map((each) => JSON.parse(each) as unknown)
}
