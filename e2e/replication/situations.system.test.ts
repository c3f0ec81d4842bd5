import { needs } from '../../scripts/jest/needs.ts'
import { SITUATIONS, testSituations } from './situations.shared.ts'

needs('namespaces').describe('whether a pin is stored, according to', () => {
  testSituations(SITUATIONS.filter(({ holders }) => !holders.includes('go')))
})
