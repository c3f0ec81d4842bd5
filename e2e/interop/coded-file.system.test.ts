import { testCodedFile } from '@ipfs-cluster/testing/core/content/import/erasure/in-nodes.shared'
import { startKubo } from '@ipfs-cluster/testing/core/kubo'
import { needs, pathOf } from '../../scripts/jest/needs.ts'

needs('kubo').describe('an erasure-coded file on six Kubo nodes', () => {
  testCodedFile(async () => startKubo(pathOf('kubo')))
})
