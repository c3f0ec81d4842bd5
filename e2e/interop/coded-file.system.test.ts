import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { startKubo } from '../../packages/core/test/helpers/kubo.ts'
import { testCodedFile } from '../../packages/core/test/content/import/erasure/in-nodes.shared.ts'

needs('kubo').describe('an erasure-coded file on six Kubo nodes', () => {
  testCodedFile(async () => startKubo(pathOf('kubo')))
})
