import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { readAlertRules } from '../lib/metrics-page.ts'
import { root } from '../lib/project.ts'

interface Panel {
  readonly title: string
  readonly targets?: readonly { readonly expr: string }[]
}

const DASHBOARD = 'deploy/helm/ipfs-cluster/monitoring/dashboard.json'
const { panels } = JSON.parse(readFileSync(join(root, DASHBOARD), 'utf8')) as { panels: Panel[] }
export const queries = panels.flatMap(({ title, targets = [] }) => targets.map(({ expr }) => [title, expr] as const))
export const rules = readAlertRules()
