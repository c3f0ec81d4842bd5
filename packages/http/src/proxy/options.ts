import { addParams } from '../rest/parameters.ts'

/** How the proxy treats an option of a command that the cluster serves. */
export interface OptionRule {
  /** Type of the value. `list` is a string that may be repeated. */
  readonly type: 'bool' | 'int' | 'string' | 'list'
  /** Short name, which Kubo also accepts in a query. */
  readonly alias?: string
  /**
   * - `applied`: The cluster implements the option.
   * - `forwarded`: The node implements the option.
   * - `accepted`: The client implements the option, or the option does not change the result.
   * - `refused`: Any value other than `false` is an error.
   */
  readonly handling: 'applied' | 'forwarded' | 'accepted' | 'refused'
  /** The cause and a suggested fix, for a refused option. */
  readonly advice?: string
}

/** Rules by the long name of the option. */
export type OptionRules = Readonly<Record<string, OptionRule>>

const rule =
  (handling: OptionRule['handling']) =>
  (type: OptionRule['type'], alias?: string): OptionRule => ({ type, handling, ...(alias !== undefined && { alias }) })
const applied = rule('applied')
const forwarded = rule('forwarded')
const accepted = rule('accepted')
const refused = (type: OptionRule['type'], advice: string): OptionRule => ({ type, handling: 'refused', advice })

const GLOBAL: OptionRules = {
  api: accepted('string'),
  'api-auth': accepted('string'),
  'cid-base': applied('string'),
  config: accepted('string', 'c'),
  'config-file': accepted('string'),
  debug: accepted('bool', 'D'),
  encoding: applied('string', 'enc'),
  h: accepted('bool'),
  help: accepted('bool'),
  local: accepted('bool', 'L'),
  offline: accepted('bool'),
  'repo-dir': accepted('string'),
  'stream-channels': accepted('bool'),
  timeout: applied('string'),
  'upgrade-cidv0-in-output': applied('bool')
}

const NO_PROVIDE = refused('bool', 'each IPFS node announces content on its own schedule; omit the option')
const PROVIDE: OptionRules = {
  'fast-provide-dag': NO_PROVIDE,
  'fast-provide-root': NO_PROVIDE,
  'fast-provide-wait': NO_PROVIDE
}

const NO_OFFLINE = refused('bool', 'the allocated peers fetch the content from the network; omit the option')
const FETCHING: OptionRules = { ...GLOBAL, ...PROVIDE, offline: NO_OFFLINE, local: { ...NO_OFFLINE, alias: 'L' } }

const ADD: OptionRules = {
  ...GLOBAL,
  ...PROVIDE,
  ...Object.fromEntries(addParams.parameters.map(({ name }) => [name, applied('string')])),
  'cid-version': applied('int'),
  chunker: applied('string', 's'),
  'dereference-args': accepted('bool'),
  'dereference-symlinks': accepted('bool'),
  'empty-dirs': applied('bool', 'E'),
  fscache: refused('bool', 'the cluster copies all content to its IPFS nodes; omit the option'),
  hidden: accepted('bool', 'H'),
  ignore: accepted('list'),
  'ignore-rules-path': accepted('string'),
  inline: applied('bool'),
  'inline-limit': applied('int'),
  local: applied('bool', 'L'),
  'max-directory-links': applied('int'),
  'max-file-links': applied('int'),
  'max-hamt-fanout': applied('int'),
  mode: applied('int'),
  mtime: applied('int'),
  'mtime-nsecs': applied('int'),
  nocopy: applied('bool'),
  'only-hash': { ...refused('bool', 'send the request to the IPFS node'), alias: 'n' },
  pin: applied('bool'),
  'pin-name': applied('string'),
  'preserve-mode': applied('bool'),
  'preserve-mtime': applied('bool'),
  progress: applied('bool', 'p'),
  quiet: accepted('bool', 'q'),
  quieter: accepted('bool', 'Q'),
  'raw-leaves': applied('bool'),
  recursive: accepted('bool', 'r'),
  silent: applied('bool'),
  'stdin-name': accepted('string'),
  'to-files': refused('string', 'a cluster has no MFS; to name the content, use --pin-name'),
  trickle: applied('bool', 't'),
  'wrap-with-directory': applied('bool', 'w')
}

/** Path of a command that the cluster serves, below `/api/v0/`. */
export type CommandPath =
  | 'add'
  | 'block/put'
  | `dag/${'import' | 'put'}`
  | `pin/${'add' | 'ls' | 'rm' | 'update'}`
  | `repo/${'gc' | 'stat'}`

/** Every option of the commands that the cluster serves. A test compares it with `ipfs commands --flags`. */
export const COMMAND_OPTIONS: Readonly<Record<CommandPath, OptionRules>> = {
  add: ADD,
  'block/put': {
    ...GLOBAL,
    'allow-big-block': forwarded('bool'),
    'cid-codec': forwarded('string'),
    format: forwarded('string', 'f'),
    mhlen: forwarded('string'),
    mhtype: forwarded('string'),
    pin: applied('bool')
  },
  'dag/import': {
    ...GLOBAL,
    ...PROVIDE,
    'allow-big-block': forwarded('bool'),
    'local-only': refused('bool', 'a partial DAG cannot be pinned; set pin-roots=false'),
    'pin-roots': applied('bool'),
    silent: accepted('bool'),
    stats: forwarded('bool')
  },
  'dag/put': {
    ...GLOBAL,
    'allow-big-block': forwarded('bool'),
    hash: forwarded('string'),
    'input-codec': forwarded('string'),
    pin: applied('bool'),
    'store-codec': forwarded('string')
  },
  'pin/add': {
    ...FETCHING,
    name: applied('string', 'n'),
    progress: accepted('bool'),
    recursive: applied('bool', 'r'),
    // This option comes from the Go release.
    type: applied('string')
  },
  'pin/ls': {
    ...GLOBAL,
    name: applied('string', 'n'),
    names: applied('bool'),
    quiet: accepted('bool', 'q'),
    stream: applied('bool', 's'),
    type: applied('string', 't')
  },
  'pin/rm': { ...GLOBAL, recursive: applied('bool', 'r') },
  'pin/update': { ...FETCHING, unpin: applied('bool') },
  'repo/gc': { ...GLOBAL, quiet: accepted('bool', 'q'), silent: applied('bool'), 'stream-errors': applied('bool') },
  'repo/stat': { ...GLOBAL, human: accepted('bool', 'H'), 'size-only': applied('bool', 's') }
}
