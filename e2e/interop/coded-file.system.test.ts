import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { startKubo } from '../../packages/core/test/helpers/kubo.ts'
import { testCodedFile } from '../../packages/core/test/adder/erasure/in-nodes.shared.ts'

needs('kubo').describe('a coded file in six Kubos', () => {
  testCodedFile(async () => startKubo(pathOf('kubo')))
})
