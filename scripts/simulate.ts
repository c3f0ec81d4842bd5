/** `npm run simulate`: runs clusters on virtual time (docs/dev/simulator.md). */
import { processIo } from '@ipfs-cluster/cli-kit'
import { main } from '@ipfs-cluster/simulator/cli'

process.chdir(process.env.INIT_CWD ?? '.')

const interruption = new AbortController()
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => interruption.abort())
process.exitCode = await main(process.argv.slice(2), processIo(), interruption.signal)
