import type { Command } from '@oclif/core'
import type { FlagMap, GoFlag } from './flags.ts'
import { flagNames } from './parse.ts'
import { isGroup } from './program.ts'
import type { CommandClass, CommandNode, Program } from './program.ts'

/** Columns of the help without its indentation, so that it fits a terminal with 80. */
const WIDTH = 77

/** A longer label gets a line of its own. */
const MAX_LABEL = 27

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
  readonly details?: string | undefined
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
  if (isGroup(node)) return groupHelp(path, node.summary, await summaries(node.commands), node.note)
  return commandHelp(path, await node.load())
}

function programHelp<G extends FlagMap>(program: Program<G>, commands: readonly Row[]): string {
  const { bin, version, summary, description, globals, usage = GROUP_USAGE } = program
  return sections([
    ['NAME', wrap(`${bin} - ${summary}`, WIDTH)],
    ['USAGE', wrap(`${bin} [global options] ${usage}`, WIDTH)],
    ['VERSION', [version]],
    ['DESCRIPTION', reflow(description)],
    ['COMMANDS', commandList(commands, program.sections)],
    ['GLOBAL OPTIONS', table([...flagRows(globals), HELP_LINE, VERSION_LINE])]
  ])
}

/**
 * @param path - program and group, separated by spaces
 * @param commands - names and summaries of the commands in the group
 */
export function groupHelp(path: string, summary: string, commands: readonly Row[], note = ''): string {
  return sections([
    ['NAME', wrap(`${path} - ${summary}`, WIDTH)],
    ['USAGE', wrap(`${path} ${GROUP_USAGE}`, WIDTH)],
    ['DESCRIPTION', reflow(note)],
    ['COMMANDS', table([...commands, HELP_COMMAND])],
    ['OPTIONS', table([HELP_LINE])]
  ])
}

/** @param path - program and command, separated by spaces */
export function commandHelp(path: string, command: DescribedCommand): string {
  const groups = Map.groupBy(Object.entries(command.flags), ([, { helpGroup = '' }]) => helpGroup)
  const titles = groups.size === 0 ? [''] : [...groups.keys()]
  const options = titles.map((title, i) => {
    const rows = flagRows(Object.fromEntries(groups.get(title) ?? []))
    return [`${title} OPTIONS`.toUpperCase().trim(), table(i === 0 ? [...rows, HELP_LINE] : rows)] as const
  })
  return sections([
    ['NAME', wrap(`${path} - ${command.summary}`, WIDTH)],
    ['USAGE', wrap(commandUsage(path, command), WIDTH)],
    ['DESCRIPTION', reflow(command.description ?? '')],
    ...options,
    ['DETAILS', reflow(command.details ?? '')]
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
  const empty = 'go' in flag && flag.empty !== undefined ? ` ("" ${flag.empty})` : ''
  return `${flag.summary ?? ''}${empty}${initial}${env}`.trim()
}

function commandList(commands: readonly Row[], sections: Program['sections']): string[] {
  if (sections === undefined) return table([...commands, HELP_COMMAND])
  const left = labelWidth(commands)
  const rowsOf = (names: readonly string[]): Row[] =>
    names.flatMap((name) => commands.filter(([each]) => each === name))
  const lists = Object.entries(sections).flatMap(([title, names]) => [`${title}:`, ...table(rowsOf(names), left), ''])
  return [...lists, ...table([HELP_COMMAND], left)]
}

function labelWidth(rows: readonly Row[]): number {
  return Math.max(...rows.map(([{ length }]) => (length > MAX_LABEL ? 0 : length)), HELP_LINE[0].length) + 2
}

/** Formats two columns, and wraps the second one. */
function table(rows: readonly Row[], left = labelWidth(rows)): string[] {
  return rows.flatMap(([label, text]) => {
    const lines = wrap(text, WIDTH - left).map((line) => ' '.repeat(left) + line)
    if (label.length > MAX_LABEL) return [label, ...lines]
    return lines.with(0, (label + (lines[0] ?? '').slice(label.length)).trimEnd())
  })
}

/**
 * Wraps the paragraphs and list items of a description. Other indented paragraphs are examples, which stay as they are.
 */
function reflow(description: string): string[] {
  if (description === '') return []
  const paragraphs = description.trim().split(/\n{2,}/)
  const itemLines = (item: string): string[] =>
    wrap(item.trim(), WIDTH - 4).map((line, i) => (i === 0 ? '  - ' : '    ') + line)
  return paragraphs.flatMap((paragraph, i) => {
    const gap = i === 0 ? [] : ['']
    if (paragraph.startsWith('  - '))
      return [
        ...gap,
        ...paragraph
          .split(/^ {2}- /m)
          .slice(1)
          .flatMap(itemLines)
      ]
    return [...gap, ...(paragraph.startsWith(' ') ? paragraph.split('\n') : wrap(paragraph, WIDTH))]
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

/** Formats titles with indented lines, and omits titles without lines. */
function sections(parts: readonly (readonly [title: string, lines: readonly string[]])[]): string {
  return parts
    .filter(([, lines]) => lines.length > 0)
    .map(([title, lines]) => `${title}:\n${lines.map((line) => (line === '' ? '' : `   ${line}`)).join('\n')}\n`)
    .join('\n')
}
