/** The libraries of the browser tests. Tests import them through this file, since only it can resolve them. */
import { createRequire } from 'node:module'

export type { AxeResults } from 'axe-core'
export type { Browser, Locator, Page } from 'playwright-core'
export { chromium } from 'playwright-core'

/** Path of the accessibility checker that tests inject into a page. */
export const AXE_PATH: string = createRequire(import.meta.url).resolve('axe-core/axe.min.js')
