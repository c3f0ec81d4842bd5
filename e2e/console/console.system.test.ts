import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { readFileSync, utimesSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import type { Locator, Page } from '../../scripts/tools/browser/index.ts'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { ConsolePage } from '../harness/console-page.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { pinset } from '../harness/pins.ts'
import { PrefixProxy } from '../harness/prefix-proxy.ts'
import { NO_REPAIR } from '../harness/safeguards.ts'
import { until } from '../harness/until.ts'

interface Pin {
  cid: string
  allocations: string[]
}

/** An image of one pixel. */
const IMAGE = Buffer.from(
  'iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg==',
  'base64'
)

/** Names that must be shown, and do nothing else. */
const HOSTILE = {
  html: '<img src=x onerror=alert(1)>',
  reordered: 'invoice\u202efdp.exe',
  long: 'long '.repeat(2000)
}

needs('chromium').describe('the web console of three peers, behind the path /a/b/', () => {
  const chromium = pathOf('chromium')
  const cluster = new TestCluster({
    // The screens show pins that stay under-replicated.
    env: { CLUSTER_REPLICATIONFACTORMIN: '2', CLUSTER_REPLICATIONFACTORMAX: '2', ...NO_REPAIR }
  })
  let proxy: PrefixProxy
  let browser: ConsolePage
  let page: Page
  let killed: Peer

  beforeAll(async () => {
    for (let n = 0; n < 3; n++) await cluster.make(OUR_BINS, { ipfsPort: undefined })
    await cluster.joinAll(cluster.peers)
    proxy = await PrefixProxy.open(cluster.at(0).rest, '/a/b')
    browser = await ConsolePage.open(chromium, proxy.url)
    page = browser.page
  })
  afterAll(async () => {
    await browser?.[Symbol.asyncDispose]()
    await proxy?.[Symbol.asyncDispose]()
    await cluster[Symbol.asyncDispose]()
  })

  it('shows an empty state that links to the upload page', async () => {
    await shows('Nothing is pinned yet.')
    await isAccessible()
    await page.getByRole('link', { name: 'Add a file' }).click()
    await shows('Drop files or directories here')
  })

  it('uploads files in the background until they are fully replicated', async () => {
    await page.getByLabel('Choose files').setInputFiles([
      { name: 'holiday.png', mimeType: 'image/png', buffer: IMAGE },
      { name: HOSTILE.html, mimeType: 'text/html', buffer: Buffer.from('<script>alert(1)</script>') }
    ])
    await browser.goTo('Overview')
    await browser.goTo('Add')
    await page.getByRole('cell', { name: '2 of 2' }).nth(1).waitFor()
    await isAccessible()
    await browser.goTo('Overview')
    await shows('2 pins are fully replicated.')
    const lines = await pinset(cluster.at(0))
    for (const [index, { id }] of cluster.peers.entries()) {
      const { length } = lines.filter((line) => (JSON.parse(line) as Pin).allocations.includes(id))
      const verdict = ['no pins at risk', '1 pin would be under-replicated', '2 pins would be under-replicated'][length]
      await page
        .getByRole('row', { name: `peer${index}` })
        .getByRole('cell', { name: verdict! })
        .waitFor()
    }
    await shows('all health checks passed')
    expect(await page.textContent('main')).not.toMatch(/[▲■≥]/)
  })

  it('finds and edits a pin using only the keyboard', async () => {
    await page.keyboard.press('/')
    await page.getByRole('searchbox').and(page.locator(':focus')).waitFor()
    await page.keyboard.type('HOLI')
    await page.keyboard.press('Enter')
    await shows('holiday.png')
    await until(async () => (await page.getByRole('row').count()) === 2)
    expect(await browser.barriers()).toEqual([])
    // Out of the search field, and to the link of the row.
    await press('Tab', 'j', 'Enter')
    await page.locator('.tile', { hasText: 'pinned' }).nth(1).waitFor()
    await isAccessible()
    await page.getByRole('button', { name: 'Edit' }).focus()
    await press('Enter', 'ControlOrMeta+a')
    await page.keyboard.type('summer.png')
    expect(await browser.barriers()).toEqual([])
    await press('Enter')
    await page.getByRole('heading', { name: 'summer.png' }).waitFor()
  })

  it('shows content as an image or as text, never as a page', async () => {
    await until(async () => (await page.evaluate('document.querySelector("main img")?.naturalWidth')) === 1)
    await browser.goTo('Pins')
    await page.getByRole('link', { name: HOSTILE.html }).click()
    await shows('<script>alert(1)</script>')
    await isAccessible()
    const saved = page.waitForEvent('download')
    await page.getByRole('button', { name: 'Download' }).click()
    expect(readFileSync(await (await saved).path(), 'utf8')).toBe('<script>alert(1)</script>')
  })

  it('copies a CID, also where plain HTTP has no Clipboard API', async () => {
    const cid = new URL(page.url()).hash.split('/').at(-1) ?? ''
    await page.context().grantPermissions(['clipboard-read', 'clipboard-write'])
    for (const isSecure of [false, true]) {
      await page.evaluate(`navigator.clipboard.writeText('')`)
      await page.evaluate(
        `void Object.defineProperty(window, 'isSecureContext', { value: ${isSecure}, configurable: true })`
      )
      await page.getByRole('button', { name: `Copy ${cid}` }).click()
      await until(async () => (await page.evaluate('navigator.clipboard.readText()')) === cid)
    }
  })

  it('preserves both concurrent changes and unsaved input', async () => {
    await browser.goTo('Pins')
    await page.getByRole('link', { name: 'summer.png' }).click()
    const cid = new URL(page.url()).hash.split('/').at(-1) ?? ''
    const elsewhere = async (method: string, changes?: object, query = ''): Promise<void> => {
      const url = `${cluster.at(1).rest}/pins/${cid}${query}`
      const response = await fetch(url, { method, ...(changes && { body: JSON.stringify(changes) }) })
      expect([response.status, await response.text()]).toEqual([200, expect.any(String)])
      // The next step in the browser must find the change on its own peer.
      const pinAt = async ({ rest }: Peer): Promise<string> => (await fetch(`${rest}/allocations/${cid}`)).text()
      await until(async () => (await pinAt(cluster.at(0))) === (await pinAt(cluster.at(1))))
    }
    await page.getByRole('button', { name: 'Edit' }).click()
    const dialog = page.getByRole('dialog')
    const name = dialog.getByLabel('Name')
    await name.fill('mine.png')
    await elsewhere('PATCH', { name: 'theirs.png' })
    await until(async () => (await page.getByRole('heading', { name: 'theirs.png' }).count()) === 1)
    await dialog.getByRole('button', { name: 'Save' }).click()
    await dialog.getByText('is now “theirs.png”').waitFor()
    await dialog.getByRole('button', { name: 'Save' }).click()
    await page.getByRole('heading', { name: 'mine.png' }).waitFor()
    await page.getByRole('button', { name: 'Edit' }).click()
    await name.fill('summer.png')
    await elsewhere('DELETE')
    await dialog.getByRole('button', { name: 'Save' }).click()
    await dialog.getByText(/not part of the pinset/).waitFor()
    expect(await name.inputValue()).toBe('summer.png')
    await elsewhere('POST', undefined, '?name=mine.png')
    await dialog.getByRole('button', { name: 'Save' }).click()
    await page.getByRole('heading', { name: 'summer.png' }).waitFor()
  })

  it('shows hostile metadata as text', async () => {
    await page.getByRole('button', { name: 'Edit' }).click()
    const dialog = page.getByRole('dialog')
    await dialog.getByLabel('Metadata').fill(`note=${HOSTILE.long}\nfile=${HOSTILE.reordered}`)
    await dialog.getByRole('button', { name: 'Save' }).click()
    await shows('invoice\\u202efdp.exe')
    await fitsWidth()
  })

  it('takes a peer out of service and returns it to service', async () => {
    await browser.goTo('Peers')
    const peer = rowOf('peer2')
    await peer.getByRole('button', { name: 'Manage' }).click()
    await page.getByRole('radio', { name: 'Drain' }).check()
    await shows(/\d pins? .*will move/)
    await isAccessible()
    await page.getByRole('radio', { name: 'Cordon' }).check()
    await page.getByRole('button', { name: 'Cordon' }).click()
    await peer.getByText('cordoned').waitFor()
    await peer.getByRole('button', { name: 'Manage' }).click()
    await page.getByRole('button', { name: 'Return to service' }).click()
    await peer.getByText('cordoned').waitFor({ state: 'detached' })
    await isAccessible()
  })

  it('shows an empty rebalancing plan', async () => {
    // With only one schedulable peer, the plan does not depend on where the pins are.
    const onOthers = async (...words: string[]): Promise<void> => {
      for (const { id } of cluster.peers.slice(1)) expect((await cluster.at(0).ctl('peers', ...words, id)).code).toBe(0)
    }
    await onOthers('cordon')
    await browser.goTo('Peers')
    await page.getByRole('button', { name: 'Create plan' }).click()
    await shows('There is nothing to move')
    await isAccessible()
    await onOthers('cordon', '--cancel')
  })

  it('shows where a setting comes from, and has a menu on a phone', async () => {
    await browser.goTo('Settings')
    await page.getByLabel('Search').fill('cluster.peername')
    await page.getByRole('row', { name: /peername.*CLUSTER_PEERNAME/ }).waitFor()
    expect(await page.textContent('main')).not.toContain(cluster.secret)
    await page.setViewportSize({ width: 360, height: 740 })
    expect(await page.getByRole('navigation').getByRole('link').count()).toBe(0)
    for (const screen of ['Settings', 'Peers', 'Pins', 'Add', 'Overview']) {
      await browser.goTo(screen)
      await page.getByRole('heading', { level: 1 }).waitFor()
      await fitsWidth()
    }
    await isAccessible()
    await page.setViewportSize({ width: 1200, height: 800 })
  })

  it('shows the log, and changes its levels', async () => {
    await browser.goTo('Logs')
    await page.getByRole('searchbox').fill('restapilog')
    await shows(/PATCH \/pins/)
    await page.locator('summary').click()
    await page.getByRole('combobox', { name: /^Component/ }).selectOption('cluster')
    await page.getByRole('combobox', { name: /^Level/ }).selectOption('debug')
    await page.getByRole('button', { name: 'Set', exact: true }).click()
    await page.getByRole('option', { name: 'cluster: debug' }).waitFor({ state: 'attached' })
    await isAccessible()
  })

  it('shows the problem and the affected pins when a peer is killed', async () => {
    await browser.goTo('Overview')
    const { allocations } = (await (await fetch(`${cluster.at(0).rest}/allocations?limit=1`)).json()) as Pin
    killed = cluster.peers.find((peer) => peer !== cluster.at(0) && allocations.includes(peer.id)) ?? cluster.at(1)
    await killed.kill()
    await shows(/(1 pin is|2 pins are) under-replicated\./)
    await page.getByText('How to fix it').first().click()
    await shows(/restart peer\d/i)
    await shows('Repair is off')
    await page
      .getByRole('cell', { name: /1 of 2 peer\d is unreachable/ })
      .first()
      .waitFor()
    await isAccessible()
  })

  it('removes a pin after confirmation', async () => {
    await browser.goTo('Pins')
    await page.getByRole('link', { name: HOSTILE.html }).click()
    await page.getByRole('button', { name: 'Unpin' }).click()
    await page.getByRole('dialog').getByRole('button', { name: 'Unpin' }).click()
    await page.getByRole('link', { name: HOSTILE.html }).waitFor({ state: 'detached' })
    await shows('summer.png')
  })

  it('shows a login form if the peer requires authentication', async () => {
    killed.env['CLUSTER_RESTAPI_BASICAUTHCREDENTIALS'] = 'ann:secret'
    await killed.start()
    await page.goto(killed.rest)
    await page.getByLabel('Username').fill('ann')
    await page.getByLabel('Password').fill('wrong')
    await page.getByRole('button', { name: 'Log in' }).click()
    await shows('Incorrect username or password.')
    await isAccessible()
    await page.getByLabel('Password').fill('secret')
    await page.getByRole('button', { name: 'Log in' }).click()
    await shows(/peers up/)
    await page.getByRole('button', { name: 'Log out' }).click()
    await page.getByLabel('Username').waitFor()
  })

  it('resumes uploads after the login expires', async () => {
    using directory = temporaryDirectory()
    const [plan, draft] = ['plan.txt', 'draft.txt'].map((name) => join(directory.path, name)) as [string, string]
    for (const path of [plan, draft]) writeFileSync(path, path)
    const token = await login('1h')
    const expired = await login('1s')
    await until(async () => (await version(expired)).status === 401)
    await page.evaluate(`sessionStorage.setItem('ipfs-cluster.token', '${token}')`)
    await page.reload()
    // The login expires with the first upload, however long the browser takes to get there.
    let hasExpired = false
    await page.route('**', async (route) => {
      const request = route.request()
      hasExpired ||= new URL(request.url()).pathname === '/add'
      await route.continue(hasExpired ? { headers: { ...request.headers(), authorization: `Bearer ${expired}` } } : {})
    })
    await browser.goTo('Add')
    await page.getByLabel('Choose files').setInputFiles([plan, draft])
    const dialog = page.getByRole('dialog')
    await dialog.getByText('Your session has expired').waitFor()
    await isAccessible()
    // Changed while it waits.
    writeFileSync(draft, 'another text')
    utimesSync(draft, 1, 1)
    await page.unrouteAll({ behavior: 'wait' })
    await dialog.getByLabel('Username').fill('ann')
    await dialog.getByLabel('Password').fill('secret')
    await dialog.getByRole('button', { name: 'Log in' }).click()
    await shows('draft.txt was not added because it changed after you chose it. Choose it again.')
    expect(await page.getByRole('button', { name: 'Retry draft.txt' }).count()).toBe(0)
    await page
      .getByRole('row', { name: /plan.txt/ })
      .getByText('of 2')
      .waitFor()
    await page.getByLabel('Choose a directory').setInputFiles(directory.path)
    await page.getByRole('link', { name: basename(directory.path) }).click()
    await page.getByRole('link', { name: 'plan.txt' }).click()
    await shows(plan)
  })

  it('reports that its peer is down and reconnects', async () => {
    await browser.goTo('Overview')
    await shows(/peers up/)
    await killed.kill()
    await shows(/Cannot connect to this peer. Restart it, .* Last update: /)
    await isAccessible()
    await killed.start()
    await page.getByText('Cannot connect to this peer').waitFor({ state: 'detached' })
  })

  it("uses the peer's clock when the browser has clock skew", async () => {
    const late = await page.context().newPage()
    await late.addInitScript('{ const now = Date.now; Date.now = () => now() + 3_600_000 }')
    await late.goto(`${proxy.url}console/`)
    await late.getByText('differ by 60 minutes. Synchronize their clocks').waitFor()
    await late.goto(`${proxy.url}console/#/pins`)
    await late
      .getByRole('cell', { name: /^(now|\d+ (sec|min)\. ago)$/ })
      .first()
      .waitFor()
    await late.close()
  })

  it('runs no third-party scripts and sends no cross-origin requests', () => {
    expect(browser.faults).toEqual([])
  })

  async function shows(text: string | RegExp): Promise<void> {
    await page.getByText(text).first().waitFor()
  }

  /** Nothing keeps people from using the screen, be it without a mouse, and nothing is hidden at the side. */
  async function isAccessible(): Promise<void> {
    await fitsWidth()
    expect(await browser.barriers()).toEqual([])
    expect(await browser.unreachable()).toEqual([])
  }

  /** @returns a token of the peer with users. @param lifetime - such as `1s` */
  async function login(lifetime: string): Promise<string> {
    const headers = { authorization: `Basic ${btoa('ann:secret')}` }
    const response = await fetch(`${killed.rest}/token?for=${lifetime}`, { method: 'POST', headers })
    return ((await response.json()) as { token: string }).token
  }

  function version(token: string): Promise<Response> {
    return fetch(`${killed.rest}/version`, { headers: { authorization: `Bearer ${token}` } })
  }

  async function press(...keys: string[]): Promise<void> {
    for (const key of keys) await page.keyboard.press(key)
  }

  function rowOf(name: string): Locator {
    return page.getByRole('row').filter({ hasText: name })
  }

  /** Nothing is hidden at the side, whatever the text. */
  async function fitsWidth(): Promise<void> {
    expect(await page.evaluate('document.documentElement.scrollWidth - innerWidth')).toBeLessThanOrEqual(0)
  }
})
