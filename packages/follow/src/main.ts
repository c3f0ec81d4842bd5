/** The entry point of the program `ipfs-cluster-follow`. */
import process from 'node:process'
import { importWithHome } from '@ipfs-cluster/cli-kit/home'
import { exitProcess } from '@ipfs-cluster/runtime/exit'
import { setCommandLine } from '@ipfs-cluster/runtime/process-name'

setCommandLine('ipfs-cluster-follow', process.argv.slice(2))

// The imports are dynamic, because oclif fails to load for a user without a home directory unless `importWithHome`
// loads it.
const { processIo, sanitize } = await importWithHome(async () => import('@ipfs-cluster/cli-kit'))
const { runFollow } = await import('./run-follow.ts')

const io = processIo()

try {
  await exitProcess(await runFollow(process.argv.slice(2), io))
} catch (err) {
  io.stderr.write(sanitize(`${err instanceof Error ? (err.stack ?? err.message) : String(err)}\n`))
  await exitProcess(1)
}
