import { FAMILIES } from '@ipfs-cluster/metrics/families'
import { describe, expect, it } from '@jest/globals'
import { queries, rules } from './monitoring.shared.ts'

/** Labels that Prometheus adds, and that of the buckets of a histogram. */
const COMMON_LABELS = ['job', 'instance', 'le']

describe('the alert rules and the dashboard', () => {
  it.each([...rules.map(({ alert, expr }) => [alert, expr] as const), ...queries])(
    'name only metrics and labels that exist: %s',
    (_title, expr) => {
      for (const [, name = '', selector = ''] of expr.matchAll(
        /\b((?:ipfscluster|process|nodejs)_\w+)(?:\{([^}]*)\})?/g
      )) {
        const family = FAMILIES.get(name) ?? FAMILIES.get(name.replace(/_(bucket|sum|count)$/, ''))
        expect([name, family?.type]).toEqual([name, name.endsWith('_bucket') ? 'histogram' : expect.any(String)])
        const labels = [...selector.matchAll(/(\w+)=/g)].map(([, label]) => label)
        expect([...COMMON_LABELS, ...(family?.labels ?? [])]).toEqual(expect.arrayContaining(labels))
      }
    }
  )
})
