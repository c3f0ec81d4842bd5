import { needs } from '../../scripts/jest/needs.ts'
import { withstandTenants } from './tenants.shared.ts'

needs('linux').it('serves an honest tenant beside five hostile ones and 500 idle visitors', async () => {
  await withstandTenants({ idle: 1000, attack: 15_000 })
})
