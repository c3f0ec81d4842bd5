/** Builds the documentation site, which downloads its generator, and uses the result in a browser. */
import { existsSync, globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { chromium } from '../../scripts/tools/browser/index.ts'
import type { Page } from '../../scripts/tools/browser/index.ts'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { root, runNode } from '../../scripts/lib/project.ts'

const SITE = join(root, 'dist/site')
const ORIGIN = 'http://site.test'

const fileOf = ({ pathname }: URL): string => join(SITE, pathname.replace(/\/$/, '/index.html'))

needs('chromium').describe('the documentation site', () => {
  const resources = new AsyncDisposableStack()
  /** HTML by absolute path. */
  const pages = new Map<string, string>()
  let page: Page

  beforeAll(async () => {
    expect(await runNode([join(root, 'scripts/site.ts')])).toBe(0)
    for (const file of globSync(`${SITE}/**/*.html`)) pages.set(file, readFileSync(file, 'utf8'))
    const browser = await chromium.launch({ executablePath: pathOf('chromium') })
    resources.defer(() => browser.close())
    page = await browser.newPage({ baseURL: ORIGIN })
    page.setDefaultTimeout(120_000)
    await page.route('**', (route) => {
      const url = new URL(route.request().url())
      return url.origin === ORIGIN && existsSync(fileOf(url)) ? route.fulfill({ path: fileOf(url) }) : route.abort()
    })
  }, 600_000)

  afterAll(() => resources.disposeAsync())

  it('has no broken links, anchors or images', () => {
    const urls = [...pages].flatMap(([file, html]) =>
      [...html.matchAll(/ (?:href|src)="([^"]+)"/g)].map(([, to = '']) => new URL(to, ORIGIN + file.slice(SITE.length)))
    )
    const exists = (url: URL): boolean | undefined =>
      url.hash === ''
        ? existsSync(fileOf(url))
        : pages.get(fileOf(url))?.includes(`id="${decodeURI(url.hash.slice(1))}"`)
    expect(urls).not.toEqual([])
    expect(urls.filter((url) => url.origin === ORIGIN && !exists(url)).map(String)).toEqual([])
  })

  it('renders every diagram', async () => {
    const withDiagrams = [...pages].filter(([, html]) => html.includes('class="diagram"'))
    expect(withDiagrams).not.toEqual([])
    for (const [file, html] of withDiagrams) {
      await page.goto(file.slice(SITE.length))
      const count = html.split('class="diagram"').length - 1
      await page
        .locator('.diagram > svg')
        .nth(count - 1)
        .waitFor()
    }
  })

  it('finds a guide by a search term', async () => {
    await page.goto('/', { waitUntil: 'networkidle' })
    await page.getByRole('button', { name: 'Search' }).click()
    await page.locator('input[type=search]').fill('recover quorum loss')
    await page.getByRole('option').first().click()
    await page.waitForURL(/\/how-to\/[\w-]+\.html#[\w-]*quorum/)
  })
})
