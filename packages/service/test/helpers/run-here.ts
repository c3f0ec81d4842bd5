import { runProgram } from '@ipfs-cluster/cli-kit'
import { inProcess } from '../../../lib/cli-kit/test-suites/replay/in-process.ts'
import { program } from '../../src/program.ts'

/** Runs the program within this process, with its own streams and environment. */
export const runHere = inProcess((argv, io) => runProgram(program, argv, io))
