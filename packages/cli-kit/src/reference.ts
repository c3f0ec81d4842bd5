import { commandEntries } from './entries.ts'
import type { CommandEntry } from './entries.ts'
import type { FlagMap } from './flags.ts'
import { flagRows } from './help.ts'
import type { Row } from './help.ts'
import type { Program } from './program.ts'

/** Generates a Markdown page about all commands and options of a program from their declarations. */
export async function referencePage<G extends FlagMap>(program: Program<G>): Promise<string> {
  const { bin, summary, description, globals, commands } = program
  const entries = await commandEntries(commands, bin)
  const parts = [
    `# ${bin}`,
    `Generated from the declarations of the commands by \`npm run docs\`. \`${bin} help <command>\` tells the same.`,
    `${bin} - ${summary}`,
    description.trim(),
    '## Options before the command',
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
    ...(description === undefined ? [] : [description]),
    ...(options.length === 0 ? [] : [optionTable(options)])
  ]
}

function optionTable(rows: readonly Row[]): string {
  const lines = rows.map(([names, text]) => `| \`${names}\` | ${escapeCell(text)} |`)
  return ['| option | meaning |', '|---|---|', ...lines].join('\n')
}

function escapeCell(text: string): string {
  return text.replace(/[|<>*_]/g, '\\$&')
}
