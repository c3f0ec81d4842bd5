import { ADDITION_LEGEND, commandEntries } from './entries.ts'
import type { CommandEntry } from './entries.ts'
import type { FlagMap } from './flags.ts'
import { flagRows } from './help.ts'
import type { Row } from './help.ts'
import type { Program } from './program.ts'

/**
 * Generates the manual page of a program for section 1, from the declarations of its commands and options.
 *
 * @param date - date of the release, as `YYYY-MM-DD`
 */
export async function manPage<G extends FlagMap>(program: Program<G>, date: string): Promise<string> {
  const {
    bin,
    version,
    summary,
    description,
    globals,
    commands,
    usage = 'command [command options] [arguments...]'
  } = program
  const entries = await commandEntries(commands, bin)
  const lines = [
    `.TH ${bin.toUpperCase()} 1 ${date} "${bin} ${version}"`,
    '.SH NAME',
    `${escape(bin)} \\- ${escape(summary)}`,
    '.SH SYNOPSIS',
    `.B ${escape(bin)}`,
    escape(`[global options] ${usage}`),
    '.SH DESCRIPTION',
    ...prose(description),
    '.SH GLOBAL OPTIONS',
    ...flagRows(globals).flatMap(option),
    '.SH COMMANDS',
    ADDITION_LEGEND,
    ...entries.flatMap(entry)
  ]
  return `${lines.join('\n')}\n`
}

function entry({ path, summary, description, usage, options }: CommandEntry): string[] {
  return [
    `.SS ${escape(path)}`,
    escape(summary),
    ...(usage === undefined ? [] : ['.PP', `.B ${escape(usage)}`]),
    ...(description === undefined ? [] : ['.PP', ...prose(description)]),
    ...options.flatMap(option)
  ]
}

function option([names, text]: Row): string[] {
  return ['.TP', `.B ${escape(names)}`, escape(text)]
}

/** Formats paragraphs. Indented ones keep their line breaks. */
function prose(text: string): string[] {
  const paragraphs = text.replace(/^\n+|\s+$/g, '').split(/\n{2,}/)
  return paragraphs.flatMap((paragraph, index) => {
    const lines = paragraph.split('\n').map((line) => escape(line))
    const block = paragraph.startsWith(' ') ? ['.nf', ...lines, '.fi'] : lines
    return index === 0 ? block : ['.PP', ...block]
  })
}

/** Escapes characters that are special to the man page formatter. */
function escape(text: string): string {
  return text.replaceAll('\\', '\\e').replaceAll('-', '\\-').replace(/^[.']/, '\\&$&')
}
