/**
 * The entry of the program `ipfs-cluster-ctl`. Modules that every run loads import no module of Node: a run takes some
 * ten milliseconds, of which Bun needs half a millisecond for `node:process` or `node:path`, and one for `node:fs`.
 */
import { runProgram, sanitize } from '@ipfs-cluster/cli-kit'
import { openIo } from './io.ts'
import { program } from './program.ts'

const io = openIo()

async function end(status: number): Promise<void> {
  await io.stdout.end()
  await io.stderr.end()
  // An open connection must not keep the program running.
  process.exit(status)
}

try {
  await end(await runProgram(program, process.argv.slice(2), io))
} catch (error) {
  io.stderr.write(sanitize(`${error instanceof Error ? (error.stack ?? error.message) : String(error)}\n`))
  await end(1)
}
