import { escapeControls, LogLine } from '@ipfs-cluster/api'
import type { Printer } from './printer.ts'

export const logLinePrinter: Printer<LogLine> = {
  text: ({ time, level, component, message }) =>
    `${escapeControls(`${time} ${level.toUpperCase().padEnd(5)} ${component}: ${message}`)}\n`,
  json: LogLine.toJSON
}

/** Prints log levels by component. */
export const logLevelPrinter: Printer<Record<string, string>> = {
  json: (levels) => levels,
  view: (levels) => [{ columns: { COMPONENT: 'text', LEVEL: 'fixed' }, rows: Object.entries(levels) }]
}
