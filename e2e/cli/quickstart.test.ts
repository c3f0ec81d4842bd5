import { expect, it } from '@jest/globals'
import { root, SOURCE_CONDITION } from '../../scripts/lib/project.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { runProgram } from '../harness/process.ts'

// quickstart.system.test.ts covers the options, and quickstart.long.test.ts the restarts and signals.
it('npm start replicates a directory to three peers, and reads it back from another one', async () => {
  using directory = temporaryDirectory()
  const script = ['--disable-warning=ExperimentalWarning', `--conditions=${SOURCE_CONDITION}`, 'scripts/start.ts']
  const args = [...script, '--once', '--free-ports', '--directory', directory.path]
  const outcome = await runProgram(process.execPath, args, { cwd: root })
  expect(outcome).toMatchObject({ code: 0, stderr: '' })
  expect(outcome.stdout).toContain('Pinned on peer1, peer2 and peer3\n')
  expect(outcome.stdout).toMatch(/Read back through the gateway of peer3: .*, identical to the original/)
  expect(outcome.stdout).toMatch(/^ {4}> peer1 +: PINNED \| /m)
  expect(outcome.stdout).toMatch(/^bafy\w+ +pinned +3\/3 +peer1,peer2,peer3 +docs$/m)
})
