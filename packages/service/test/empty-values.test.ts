import { describeEmptyValues } from '@ipfs-cluster/testing/cli-kit/empty-values.shared'
import { runHere } from '@ipfs-cluster/testing/service/run-here'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { afterAll, beforeAll } from '@jest/globals'
import { program } from '../src/program.ts'

let home: string

// The commands below "state crdt" and "state raft" run only for a peer with that consensus.
beforeAll(async () => {
  home = await temporaryDirectory()
  for (const consensus of ['crdt', 'raft'])
    await runHere(['--config', `${home}/${consensus}`, 'init', '--consensus', consensus], { HOME: home })
})
afterAll(() => removeDirectory(home))

describeEmptyValues({
  program,
  run: (argv, env) =>
    runHere(['--config', `${home}/${argv.includes('raft') ? 'raft' : 'crdt'}`, ...argv], { HOME: home, ...env }),
  clearing: []
})
