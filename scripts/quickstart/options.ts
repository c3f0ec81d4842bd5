import { join, relative, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { root } from '../lib/project.ts'

/** More would be slow on one machine. */
export const MAX_PEERS = 9

const USAGE = `Usage: npm start -- [--peers N] [--consensus KIND] [--users] [--once] [--directory DIR] [--free-ports] [PATH]

  PATH              file or directory to add (default: the docs directory)
  --peers N         number of peers, 1 to ${MAX_PEERS} (default: 3)
  --consensus KIND  crdt or raft (default: crdt)
  --users           create an administrator with a password, and a token
  --once            exit after the content is replicated and verified
  --directory DIR   where to store the peer directories (default: .quickstart)
  --free-ports      listen on any free ports instead of 9194, 9294 and so on
`

const CONSENSUS = ['crdt', 'raft'] as const

export type ConsensusKind = (typeof CONSENSUS)[number]

/** Parsed command line. */
export interface Options {
  path: string
  peers: number
  consensus: ConsensusKind
  users: boolean
  once: boolean
  directory: string
  freePorts: boolean
}

/**
 * @returns the usage if help was requested
 * @throws Error with a message for the user
 */
export function readOptions(args: readonly string[]): Options | string {
  const from = startedIn()
  try {
    const { values, positionals } = parseArgs({
      args: [...args],
      allowPositionals: true,
      options: {
        peers: { type: 'string', default: '3' },
        consensus: { type: 'string', default: 'crdt' },
        users: { type: 'boolean', default: false },
        once: { type: 'boolean', default: false },
        directory: { type: 'string' },
        'free-ports': { type: 'boolean', default: false },
        help: { type: 'boolean', short: 'h', default: false }
      }
    })
    if (values.help) return USAGE
    if (positionals.length > 1)
      throw new Error('Only one path is supported. To add several files, specify their directory.')
    return {
      path: positionals[0] === undefined ? join(root, 'docs') : resolve(from, positionals[0]),
      peers: readCount(values.peers),
      consensus: readConsensus(values.consensus),
      users: values.users,
      once: values.once,
      directory: values.directory === undefined ? join(root, '.quickstart') : resolve(from, values.directory),
      freePorts: values['free-ports']
    }
  } catch (err) {
    throw new Error(`${err instanceof Error ? err.message : String(err)}\n\n${USAGE}`, { cause: err })
  }
}

/** The path relative to the current directory of the user, if it is inside that. */
export function shown(path: string): string {
  const short = relative(startedIn(), path)
  return short.startsWith('..') ? path : short
}

function readConsensus(text: string): ConsensusKind {
  const kind = CONSENSUS.find((word) => word === text)
  if (kind !== undefined) return kind
  throw new Error(`--consensus must be ${CONSENSUS.join(' or ')}, not ${JSON.stringify(text)}`)
}

function readCount(text: string): number {
  const count = Number(text)
  if (/^\d+$/.test(text) && count >= 1 && count <= MAX_PEERS) return count
  throw new Error(`--peers must be a number from 1 to ${MAX_PEERS}, not ${JSON.stringify(text)}`)
}

/** Current directory of the user. npm changes to the root directory and passes the original one in INIT_CWD. */
function startedIn(): string {
  return process.env.INIT_CWD ?? process.cwd()
}
