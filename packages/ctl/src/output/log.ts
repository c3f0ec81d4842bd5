import { LogLine } from '@ipfs-cluster/api'
import type { Printer } from './printer.ts'
import { oneLine } from './text/sanitize.ts'

export const logLinePrinter: Printer<LogLine> = {
  text: ({ time, level, component, message }) =>
    `${time} ${level.toUpperCase().padEnd(5)} ${component}: ${oneLine(message)}\n`,
  json: LogLine.toJSON,
  table: {
    head: ['TIME', 'LEVEL', 'COMPONENT', 'MESSAGE'],
    rows: ({ time, level, component, message }) => [[time, level, component, message]]
  }
}

/** Prints log levels by component. */
export const logLevelPrinter: Printer<Record<string, string>> = {
  text: (levels) =>
    Object.entries(levels)
      .map(([component, level]) => `${component}: ${level}\n`)
      .join(''),
  json: (levels) => levels,
  table: { head: ['COMPONENT', 'LEVEL'], rows: (levels) => Object.entries(levels) }
}
