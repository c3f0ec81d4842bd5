import { withstandTenants } from '../../e2e/access/tenants.shared.ts'
import { OUR_BINS } from '../../e2e/harness/peer.ts'
import type { Figure, Scenario } from '../lib/scenario.ts'
import { median } from '../lib/statistics.ts'

/** The latency of an honest tenant, alone and beside five hostile ones. The Go release has no tenants. */
export const tenants: Scenario = {
  name: 'tenants',
  async run({ bins, scale }) {
    if (bins !== OUR_BINS) return []
    const { idle, attacked } = await withstandTenants(
      scale === 'small' ? { idle: 1000, attack: 3000 } : { idle: 8000, attack: 30_000 }
    )
    return Object.keys(idle[0] ?? {}).flatMap((step): Figure[] => {
      const [alone = NaN, shared = NaN] = [idle, attacked].map((rounds) =>
        median(rounds.map((round) => round[step]?.time ?? NaN))
      )
      return [
        { name: `${step}, idle`, value: alone, unit: 'ms' },
        { name: `${step}, under attack`, value: shared, unit: 'ms' }
      ]
    })
  }
}
