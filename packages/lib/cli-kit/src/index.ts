/**
 * @packageDocumentation
 *
 * Runs programs whose commands are oclif classes with the command-line syntax of the Go release v1.1.6: Go's flags,
 * messages and exit statuses, and help at every level.
 *
 * @example
 * const program: Program = {
 *   bin: 'greet',
 *   version: '1.0.0',
 *   summary: 'says hello',
 *   description: 'Says hello to a name.',
 *   globals: { debug: bool({ char: 'd', summary: 'log more' }) },
 *   commands: [{ name: 'hello', load: async () => (await import('./hello.ts')).Hello }],
 *   exits: { noCommand: 0, unknownCommand: 'message' }
 * }
 * process.exitCode = await runProgram(program, process.argv.slice(2), processIo())
 */
export { GoCommand } from './command.ts'
export { completionScript, SHELLS } from './completion.ts'
export { ExitError, FlagValueError, HelpRequest, UsageError } from './errors.ts'
export { arg, bool, duration, helpGroup, int, string, strings, uint } from './flags.ts'
export { processIo, writeOut } from './io.ts'
export { isWatched, LiveLine } from './live-line.ts'
export { manPage } from './man.ts'
export { parseGo } from './oclif/parse.ts'
export { isGroup } from './program.ts'
export { Prompt } from './prompt.ts'
export { referencePage } from './reference.ts'
export { runProgram } from './run.ts'
export { splitGlobals } from './split-globals.ts'
export { formatTable } from './table.ts'
export { isAnsiTerminal, sanitize, sharesTerminal, writeColored, writeControl } from './terminal.ts'
export type { Shell } from './completion.ts'
export type {
  ArgMap,
  ArgValues,
  Choices,
  FlagMap,
  FlagOptions,
  FlagValues,
  GoArg,
  GoFlag,
  GoValue,
  ValueFlagOptions
} from './flags.ts'
export type { Io, TextSink } from './io.ts'
export type { FlagDefaults, Parsed, ParseOptions } from './parse.ts'
export type { CommandClass, CommandContext, CommandNode, Group, Leaf, Program } from './program.ts'
export type { SplitLine } from './split-globals.ts'
export { shellWord } from '@ipfs-cluster/api'
