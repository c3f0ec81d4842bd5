import { FAMILIES } from '@ipfs-cluster/metrics/families'
import { describe, expect, it } from '@jest/globals'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../lib/project.ts'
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

describe('the runbook', () => {
  const path = 'docs/how-to/runbook.md'
  const [, ...entries] = readFileSync(join(root, path), 'utf8').split(/^### /m)

  it('has exactly one entry for each alert', () => {
    expect(entries.map((entry) => entry.replace(/\n.*/s, '')).sort()).toEqual(rules.map(({ alert }) => alert).sort())
  })

  it.each(rules)('has a complete entry that $alert points to', ({ alert, annotations }) => {
    expect(annotations.runbook).toBe(`${path}#${alert.toLowerCase()}`)
    expect(entries.find((entry) => entry.startsWith(`${alert}\n`))).toMatch(
      /Meaning:.+Impact:.+Diagnosis:.+```sh.+Mitigation:/s
    )
  })
})
