import { ADDITION_LEGEND, commandEntries } from './entries.ts'
import type { CommandEntry } from './entries.ts'
import type { FlagMap } from './flags.ts'
import { flagRows } from './help.ts'
import type { Row } from './help.ts'
import type { Program } from './program.ts'

/** Generates a Markdown page about all commands and options of a program from their declarations. */
export async function referencePage<G extends FlagMap>(program: Program<G>): Promise<string> {
  const { bin, description, globals, commands } = program
  const entries = await commandEntries(commands, bin)
  const parts = [
    `# ${bin}`,
    '<!-- Generated from the command declarations by `npm run docs`. Do not edit. -->',
    `This reference lists all commands and options of \`${bin}\`. To read the same text in a terminal, add \`--help\` to a command. ${ADDITION_LEGEND}`,
    prose(description),
    '## Global options',
    'Long global options work before or after the command. One-letter forms work only before the command. If a ' +
      'command has its own option with the same name, put the global option before the command.',
    optionTable(flagRows(globals)),
    ...entries.flatMap(entryParts)
  ]
  return `${parts.join('\n\n')}\n`
}

function entryParts({ path, summary, description, usage, options }: CommandEntry): string[] {
  return [
    `## ${path}`,
    summary,
    ...(usage === undefined ? [] : [`\`\`\`text\n${usage}\n\`\`\``]),
    ...(description === undefined ? [] : [prose(description)]),
    ...(options.length === 0 ? [] : [optionTable(options)])
  ]
}

/** Converts help text to Markdown. Indented paragraphs other than lists are examples. */
function prose(text: string): string {
  const paragraphs = text.trim().split(/\n{2,}/)
  return paragraphs
    .map((paragraph) =>
      /^ +[^ -]/.test(paragraph)
        ? `\`\`\`text\n${paragraph.replace(/^ {2}/gm, '')}\n\`\`\``
        : paragraph.replace(/[<*]/g, '\\$&')
    )
    .join('\n\n')
}

function optionTable(rows: readonly Row[]): string {
  const lines = rows.map(([names, text]) => `| \`${names}\` | ${escapeCell(text)} |`)
  return ['| Option | Description |', '|---|---|', ...lines].join('\n')
}

function escapeCell(text: string): string {
  return text.replace(/[|<>*_]/g, '\\$&')
}
