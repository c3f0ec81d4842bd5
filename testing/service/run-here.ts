import { runProgram } from '@ipfs-cluster/cli-kit'
import { inProcess } from '../../packages/lib/cli-kit/test-suites/replay/in-process.ts'
import { program } from '../../packages/service/src/program.ts'

/** Runs the program within this process, with its own streams and environment. */
export const runHere = inProcess((argv, io) => runProgram(program, argv, io))
