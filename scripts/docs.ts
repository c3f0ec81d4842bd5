/**
 * `npm run docs`: writes the generated pages, then checks links, navigation and terminology. With `--check`, reports
 * outdated pages instead of writing them.
 */
import { referencePage } from '@ipfs-cluster/cli-kit'
import { simulatorPage } from '@ipfs-cluster/simulator/reference'
import { program as ctl } from 'ipfs-cluster-ctl'
import { followProgram } from 'ipfs-cluster-follow'
import { program as service } from 'ipfs-cluster-service'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { configurationPage } from './lib/configuration-page.ts'
import { errorsPage } from './lib/errors-page.ts'
import { DocFiles } from './lib/docs/files.ts'
import { brokenLinks } from './lib/docs/links.ts'
import { retiredPhrases } from './lib/docs/retired-phrases.ts'
import { HOME, unlistedPages } from './lib/docs/site.ts'
import { siteOnlyPages } from './lib/docs/site-only.ts'
import { healthChecksPage } from './lib/health-checks-page.ts'
import { limitsPage } from './lib/limits-page.ts'
import { metricsPage } from './lib/metrics-page.ts'
import { performanceChart, performancePage } from './lib/performance-page.ts'
import { root } from './lib/project.ts'
import { schemaDescriptions } from './lib/schema-descriptions.ts'

const PAGES: Readonly<Record<string, () => string | Promise<string>>> = {
  'docs/reference/errors.md': errorsPage,
  'docs/reference/health-checks.md': healthChecksPage,
  'docs/performance.md': performancePage,
  'docs/images/performance.svg': performanceChart,
  'docs/reference/configuration.md': configurationPage,
  'docs/reference/ipfs-cluster-ctl.md': async () => referencePage(ctl),
  'docs/reference/ipfs-cluster-follow.md': async () => referencePage(followProgram('NAME')),
  'docs/reference/ipfs-cluster-service.md': async () => referencePage(service),
  'docs/reference/limits.md': limitsPage,
  'docs/reference/metrics.md': metricsPage,
  'docs/reference/simulator.md': simulatorPage,
  'packages/http/src/rest/openapi/descriptions.generated.ts': schemaDescriptions
}

const check = process.argv.includes('--check')
for (const [path, page] of Object.entries(PAGES)) {
  const file = join(root, path)
  const text = await page()
  if (!check) {
    mkdirSync(dirname(file), { recursive: true })
    writeFileSync(file, text)
  } else if (readText(file) !== text) {
    process.stderr.write(`${path} is out of date: run npm run docs\n`)
    process.exitCode = 1
  }
}
// Loads the schema descriptions, so it must follow them.
const files = new DocFiles(root, await siteOnlyPages())
const problems = [
  ...brokenLinks(files).map((link) => `${link} is a broken link; point it to an existing file and heading`),
  ...unlistedPages(files).map((page) => `${page} is missing from the navigation; list it in ${HOME}`),
  ...retiredPhrases(files)
]
for (const problem of problems) {
  process.stderr.write(`${problem}\n`)
  process.exitCode = 1
}

function readText(file: string): string {
  try {
    return readFileSync(file, 'utf8')
  } catch {
    return ''
  }
}
