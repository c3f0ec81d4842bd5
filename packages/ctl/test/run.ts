import { runProgram } from '@ipfs-cluster/cli-kit'
import { inProcess } from '../../lib/cli-kit/test-suites/replay/in-process.ts'
import type { Terminal } from '../../lib/cli-kit/test-suites/replay/in-process.ts'
import { program } from '../src/program.ts'

/** Runs the program in this process. */
export const run = inProcess((argv, io) => runProgram(program, argv, io))

const ADMIN_LOGIN = ['--force-http', '--basic-auth', 'root:secret']

interface CtlOptions {
  /** The flags that log in. Default: the password of the administrator, over plain HTTP. */
  readonly login?: readonly string[] | undefined
  readonly env?: Readonly<Record<string, string>>
  readonly terminal?: Terminal | undefined
}

/** Runs a command line against the REST API of a peer. The line is split at each space. */
export function ctlAt(
  peer: { readonly restAddress: string },
  line: string,
  { login = ADMIN_LOGIN, env, terminal }: CtlOptions = {}
): ReturnType<typeof run> {
  return run(['--host', peer.restAddress, ...login, ...line.split(' ')], env, terminal)
}

/** Lines of a table, with ` | ` instead of the padding between the cells. */
export function rowsOf(table: string): string[] {
  return table.trimEnd().replaceAll(/ {2,}/g, ' | ').split('\n')
}

/** Parses a stream of indented JSON objects. */
export function objectsOf(text: string): unknown[] {
  return text === '' ? [] : text.split(/^(?=\{)/m).map((each) => JSON.parse(each) as unknown)
}
