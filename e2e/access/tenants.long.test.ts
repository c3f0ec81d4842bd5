import { needs } from '../../scripts/jest/needs.ts'
import { withstandTenants } from './tenants.shared.ts'

needs('linux').it(
  'serves an honest tenant for ten minutes beside five hostile ones and 500 idle visitors',
  async () => {
    await withstandTenants({ idle: 30_000, attack: 600_000 })
  },
  900_000
)
