import { inProcess } from '../../lib/cli-kit/test-suites/replay/in-process.ts'
import { runFollow } from '../src/run-follow.ts'

/** Runs the program within this process, with its own streams and environment. */
export const runHere = inProcess(runFollow)
