import { peerIdFromBytes } from '@ipfs-cluster/api'
import { readFileSync } from 'node:fs'
import { AXE_PATH, chromium } from '../../scripts/tools/browser/index.ts'
import type { AxeResults, Browser, Locator, Page } from '../../scripts/tools/browser/index.ts'
import { rawCid } from './cids.ts'

const AXE = readFileSync(AXE_PATH, 'utf8')

/** Collects what has to be reached, and returns how often Tab has to be pressed. Of radio buttons, only one is a stop, and a date has several. */
const OBSERVE_FOCUS = `
  scope = [...document.querySelectorAll('dialog[open]')].at(-1) ?? document
  unreached = [...scope.querySelectorAll('a[href], button, input:not([type=radio]), select, textarea, summary')]
    .filter((element) => element.checkVisibility())
  addEventListener('focusin', ({ target }) => (unreached = unreached.filter((element) => element !== target)))
  unreached.length + 12
`

/** A person's browser at the web console of a peer. Collects what must not happen. */
export class ConsolePage implements AsyncDisposable {
  readonly page: Page
  /** Errors of scripts, violations of the security policy, and requests to other origins. */
  readonly faults: string[] = []
  readonly #browser: Browser

  private constructor(browser: Browser, page: Page) {
    this.#browser = browser
    this.page = page
  }

  /** @param url - URL of the API */
  static async open(executablePath: string, url: string): Promise<ConsolePage> {
    const args = process.getuid?.() === 0 ? ['--no-sandbox'] : []
    // Chromium does not start with the library of faketime.
    const browser = await chromium.launch({ executablePath, args, env: { ...process.env, LD_PRELOAD: '' } })
    const context = await browser.newContext({ locale: 'en-US', viewport: { width: 1200, height: 800 } })
    context.setDefaultTimeout(120_000)
    const page = await context.newPage()
    // A busy machine shows frames late; nothing a person does may depend on them.
    await page.addInitScript('requestAnimationFrame = (callback) => setTimeout(callback, 300)')
    const opened = new ConsolePage(browser, page)
    opened.#collectFaults()
    await page.goto(`${url}console/`)
    return opened
  }

  /** Opens a screen by its link in the navigation, or in the menu of a phone. */
  async goTo(screen: string): Promise<void> {
    const menu = this.page.getByRole('button', { name: 'Menu', expanded: false })
    if (await menu.isVisible()) await menu.click()
    await this.page
      .getByRole('navigation', { name: 'IPFS Cluster' })
      .getByRole('link', { name: screen, exact: true })
      .click()
  }

  /** Drags files or directories from the disk onto an element, with the events of a real drop. */
  async drop(paths: string[], target: Locator): Promise<void> {
    await target.scrollIntoViewIfNeeded()
    const { x, y, width, height } = (await target.boundingBox()) ?? { x: 0, y: 0, width: 0, height: 0 }
    const session = await this.page.context().newCDPSession(this.page)
    const drag = { x: x + width / 2, y: y + height / 2, data: { items: [], files: paths, dragOperationsMask: 1 } }
    for (const type of ['dragEnter', 'dragOver', 'drop'] as const)
      await session.send('Input.dispatchDragEvent', { type, ...drag })
    await session.detach()
  }

  /** Barriers that axe finds on the current screen, in the light and in the dark theme. */
  async barriers(): Promise<string[]> {
    const found: string[] = []
    for (const colorScheme of ['light', 'dark'] as const) {
      await this.page.emulateMedia({ colorScheme })
      await this.page.evaluate(AXE)
      const { violations } = await this.page.evaluate<AxeResults>('axe.run()')
      found.push(...violations.map(({ id, nodes }) => `${colorScheme} ${id}: ${nodes.map(({ html }) => html).join()}`))
    }
    return found
  }

  /** Elements of the current screen, or of its dialog, that the Tab key does not reach. */
  async unreachable(): Promise<string[]> {
    const count = await this.page.evaluate<number>(OBSERVE_FOCUS)
    for (let n = 0; n < count; n++) await this.page.keyboard.press('Tab')
    return this.page.evaluate<string[]>(
      'unreached.filter((element) => element.isConnected).map((element) => element.outerHTML)'
    )
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#browser.close()
  }

  #collectFaults(): void {
    this.page.on('pageerror', ({ message }) => this.faults.push(message))
    this.page.on('dialog', (dialog) => {
      this.faults.push(`a script opened a dialog: ${dialog.message()}`)
      void dialog.dismiss()
    })
    this.page.on('console', (message) => {
      // Failed requests are reported here as well; the page shows them.
      const text = message.text()
      if (message.type() === 'error' && !text.startsWith('Failed to load resource')) this.faults.push(text)
    })
    this.page.on('request', (request) => {
      if (request.isNavigationRequest()) return
      const { origin } = new URL(request.url())
      if (origin !== new URL(this.page.url()).origin) this.faults.push(`request to ${request.url()}`)
    })
  }
}

/**
 * Makes a page see a cluster of many peers in five regions, which no test machine can run. Peers 13 and 42 are down, peer 27
 * is cordoned, and peer 7 is not connected to the peers 20 to 22.
 */
export async function simulatePeers(page: Page, count: number): Promise<void> {
  const ids = Array.from({ length: count }, (_, n) => peerIdFromBytes(rawCid(`peer ${n}`).multihash.bytes))
  const regions = ['ap-south', 'eu-central', 'eu-west', 'us-east', 'us-west']
  const peers = ids.map((id, n) => ({
    id,
    peername: `node-${String(n).padStart(3, '0')}`,
    trust: 'trusted',
    tags: { region: regions[n % regions.length] },
    allocated: 30_000 + 37 * n,
    ...([13, 42].includes(n)
      ? { state: 'down' }
      : { state: 'up', repo_size: (30 + ((n * 37) % 65)) * 8e10, storage_max: 8e12, in_progress: 0, failed: 0 }),
    ...(n === 27 && { scheduling_state: 'cordon' })
  }))
  const isCut = (a: number, b: number): boolean => a === 7 && b >= 20 && b <= 22
  const links = ids.map((id, a) => [id, ids.filter((_, b) => !isCut(a, b) && !isCut(b, a))])
  await page.route('**/overview', (route) => route.fulfill({ json: { peers } }))
  await page.route('**/health/graph', (route) => route.fulfill({ json: { cluster_links: Object.fromEntries(links) } }))
}
