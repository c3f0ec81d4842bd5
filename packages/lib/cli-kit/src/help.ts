import type { Command } from '@oclif/core'
import type { FlagMap, GoFlag } from './flags.ts'
import { flagNames } from './parse.ts'
import { isGroup } from './program.ts'
import type { CommandClass, CommandNode, Program } from './program.ts'

const WIDTH = 120

/** Usage after the name of a program or group. */
const GROUP_USAGE = 'command [command options] [arguments...]'

/** A row with two columns. */
export type Row = readonly [left: string, right: string]

const HELP_LINE: Row = ['--help, -h', 'show help']
const HELP_COMMAND: Row = ['help, h', 'Shows a list of commands or help for one command']
const VERSION_LINE: Row = ['--version, -v', 'print the version']

/** A flag as declared, or as in oclif's manifest, where `default` is the text for the help. */
type DescribedFlag = GoFlag | Command.Flag.Cached

/** A command as declared, or as in oclif's manifest. */
export interface DescribedCommand {
  readonly summary?: string | undefined
  readonly description?: string | undefined
  /** Arguments in the usage line. */
  readonly usage?: string | undefined
  readonly flags: Readonly<Record<string, DescribedFlag>>
  readonly args: CommandClass['args'] | Command.Loadable['args']
}

/** Formats the help of a command or group, or of the program if they are absent, in the layout of the Go release. */
export async function helpText<G extends FlagMap>(
  program: Program<G>,
  place?: { readonly id: string; readonly node: CommandNode<G> }
): Promise<string> {
  if (place === undefined) return programHelp(program, await summaries(program.commands))
  const { id, node } = place
  const path = `${program.bin} ${id}`
  if (isGroup(node)) return groupHelp(path, node.summary, await summaries(node.commands))
  return commandHelp(path, await node.load())
}

function programHelp<G extends FlagMap>(program: Program<G>, commands: readonly Row[]): string {
  const { bin, version, summary, description, globals, usage = GROUP_USAGE } = program
  return sections([
    ['NAME', [`${bin} - ${summary}`]],
    ['USAGE', [`${bin} [global options] ${usage}`]],
    ['VERSION', [version]],
    ['DESCRIPTION', description.trim().split('\n')],
    ['COMMANDS', table([...commands, HELP_COMMAND])],
    ['GLOBAL OPTIONS', table([...flagRows(globals), HELP_LINE, VERSION_LINE])]
  ])
}

/**
 * @param path - program and group, separated by spaces
 * @param commands - names and summaries of the commands in the group
 */
export function groupHelp(path: string, summary: string, commands: readonly Row[]): string {
  return sections([
    ['NAME', [`${path} - ${summary}`]],
    ['USAGE', [`${path} ${GROUP_USAGE}`]],
    ['COMMANDS', table([...commands, HELP_COMMAND])],
    ['OPTIONS', table([HELP_LINE])]
  ])
}

/** @param path - program and command, separated by spaces */
export function commandHelp(path: string, command: DescribedCommand): string {
  return sections([
    ['NAME', [`${path} - ${command.summary}`]],
    ['USAGE', [commandUsage(path, command)]],
    ['DESCRIPTION', command.description?.trim().split('\n') ?? []],
    ['OPTIONS', table([...flagRows(command.flags), HELP_LINE])]
  ])
}

/** Names and summaries of the visible commands and groups. */
async function summaries<G extends FlagMap>(nodes: readonly CommandNode<G>[]): Promise<Row[]> {
  const rows = await Promise.all(
    nodes.map(async (node): Promise<Row[]> => {
      if (isGroup(node)) return [[node.name, node.summary]]
      const { summary, hidden } = await node.load()
      return hidden ? [] : [[node.name, summary]]
    })
  )
  return rows.flat()
}

/** Usage line of a command. */
export function commandUsage(path: string, { flags, args, usage }: DescribedCommand): string {
  const options = flagRows(flags).length > 0 ? ['[command options]'] : []
  const names = Object.entries(args).map(([name, { required }]) => (required === true ? `<${name}>` : `[${name}]`))
  return [path, ...options, usage ?? names.join(' ')].join(' ').trimEnd()
}

/** Names and descriptions of the visible flags. */
export function flagRows(flags: Readonly<Record<string, DescribedFlag>>): Row[] {
  return Object.entries(flags)
    .filter(([, flag]) => flag.hidden !== true)
    .map(([key, flag]) => [flagLabel(key, flag), flagText(flag)])
}

function flagLabel(key: string, flag: DescribedFlag): string {
  const value = flag.type === 'option' ? ` ${String(flag.helpValue ?? 'value')}` : ''
  return flagNames(key, flag)
    .map((name) => `${name.length === 1 ? '-' : '--'}${name}${value}`)
    .join(', ')
}

function flagText(flag: DescribedFlag): string {
  const shown = 'go' in flag ? flag.go.shown : (flag.default as string | undefined)
  const initial = shown === undefined ? '' : ` (default: ${shown})`
  const env = flag.env === undefined ? '' : ` [$${flag.env}]`
  return `${flag.summary ?? ''}${initial}${env}`.trim()
}

/** Formats two columns, and wraps the second one. */
function table(rows: readonly Row[]): string[] {
  const left = Math.max(...rows.map(([label]) => label.length)) + 2
  return rows.flatMap(([label, text]) => {
    const [first = '', ...rest] = wrap(text, Math.max(20, WIDTH - 3 - left))
    return [(label.padEnd(left) + first).trimEnd(), ...rest.map((line) => ' '.repeat(left) + line)]
  })
}

function wrap(text: string, width: number): string[] {
  const lines: string[] = []
  let line = ''
  for (const word of text.split(/\s+/)) {
    if (line !== '' && line.length + 1 + word.length > width) {
      lines.push(line)
      line = word
    } else line = line === '' ? word : `${line} ${word}`
  }
  return [...lines, line]
}

/** Formats titles with indented lines; leaves out those without lines. */
function sections(parts: readonly (readonly [title: string, lines: readonly string[]])[]): string {
  return parts
    .filter(([, lines]) => lines.length > 0)
    .map(([title, lines]) => `${title}:\n${lines.map((line) => (line === '' ? '' : `   ${line}`)).join('\n')}\n`)
    .join('\n')
}
