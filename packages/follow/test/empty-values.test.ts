import { describeEmptyValues } from '@ipfs-cluster/testing/cli-kit/empty-values.shared'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { afterAll, beforeAll } from '@jest/globals'
import { followProgram } from '../src/program.ts'
import { runHere } from './run-here.ts'

let home: string

beforeAll(async () => {
  home = await temporaryDirectory()
})
afterAll(() => removeDirectory(home))

describeEmptyValues({
  program: followProgram('archive'),
  run: (argv, env) => runHere(argv, { HOME: home, ...env }),
  clearing: []
})
