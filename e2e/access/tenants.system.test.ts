import { needs } from '../../scripts/jest/needs.ts'
import { withstandTenants } from './tenants.shared.ts'

/** Milliseconds. If another test takes most of the CPU time, one read during the attack can take minutes. */
const TIMEOUT = 600_000

needs('linux').it(
  'serves an honest tenant beside five hostile ones and 500 idle visitors',
  async () => {
    await withstandTenants({ idle: 1000, attack: 15_000 })
  },
  TIMEOUT
)
