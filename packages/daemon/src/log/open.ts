import type { Io } from '@ipfs-cluster/cli-kit'
import type { LogLevels } from './levels.ts'
import { LineLog } from './line-log.ts'
import type { LineLogInit } from './line-log.ts'

/** The formats that the Go release accepts. Colors are not supported. */
const FORMATS = ['', 'color', 'nocolor', 'json']

/** Opens the log of a program on standard error, in the format that `GOLOG_LOG_FMT` names: JSON or text. */
export function openLog(
  levels: LogLevels,
  { env, stderr }: Pick<Io, 'env' | 'stderr'>,
  { rewrite }: Pick<LineLogInit, 'rewrite'> = {}
): LineLog {
  const { GOLOG_LOG_FMT: format = '' } = env
  if (!FORMATS.includes(format)) stderr.write(`ignoring unrecognized log format '${format}'\n`)
  return new LineLog(levels, stderr, { isJson: format === 'json', rewrite })
}
