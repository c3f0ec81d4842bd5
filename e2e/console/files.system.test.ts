/** The files of aliases, as a user finds them in the console. Set `SCREENSHOTS` to a directory to see each screen. */
import { afterAll, afterEach, beforeAll, expect, it } from '@jest/globals'
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ClusterClient } from '@ipfs-cluster/client'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import type { Locator, Page } from '../../scripts/tools/browser/index.ts'
import { shell } from '../cli/encryption.shared.ts'
import { clientOf } from '../harness/client.ts'
import { TestCluster } from '../harness/cluster.ts'
import { ConsolePage } from '../harness/console-page.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { PrefixProxy } from '../harness/prefix-proxy.ts'
import { until } from '../harness/until.ts'

const LAST_WEEK = `--import=data:text/javascript,${encodeURIComponent('const now = Date.now; Date.now = () => now() - 7 * 864e5')}`
const VIEWPORTS = { phone: { width: 360, height: 740 }, desktop: { width: 1200, height: 800 } }
const REPORT = 'report #1 & 50%.pdf'
const OLD_REPORT = randomBytes(3_000_000)
const NEW_REPORT = randomBytes(1000)
const PAGE = '<script>alert(sessionStorage.getItem("ipfs-cluster.token"))</script>'

needs('chromium', 'bash', 'tar').describe('the files of a user in the console', () => {
  const cluster = new TestCluster()
  const tokens = { ann: '', bob: '' }
  const urls: string[] = []
  let peer: Peer
  let ann: ClusterClient
  let proxy: PrefixProxy
  let browser: ConsolePage
  let page: Page

  beforeAll(async () => {
    peer = await cluster.add(OUR_BINS, { ipfsPort: undefined, env: { NODE_OPTIONS: LAST_WEEK } })
    for (const user of ['ann', 'bob'] as const) {
      await clientOf(peer).access.addUser(user)
      tokens[user] = (await clientOf(peer).access.createToken({ user })).token
    }
    await deploy('ann', 'home', { [`work/${REPORT}`]: OLD_REPORT, 'notes.txt': 'old notes', 'page.html': PAGE })
    await peer.stop()
    delete peer.env['NODE_OPTIONS']
    peer.env['CLUSTER_RESTAPI_BASICAUTHCREDENTIALS'] = 'root:secret'
    await peer.start()
    ann = clientOf(peer, tokens.ann)
    await deploy('ann', 'home', { [`work/${REPORT}`]: NEW_REPORT, 'notes.txt': 'notes', 'page.html': PAGE })
    const photos = Array.from({ length: 201 }, (_, n) => [`photo-${100 + n}`, 'pixels'])
    for (const name of ['photos', 'team']) {
      await deploy('bob', name, name === 'team' ? { plan: 'a plan' } : Object.fromEntries(photos))
      await clientOf(peer, tokens.bob).aliases.share(name, 'ann', { write: name === 'team' })
    }
    const add = 'echo $RANDOM > diary/today; $CTL add -r -Q --wait --encrypt --alias diary diary'
    await shell(peer, `mkdir diary; $CTL key add; ${add}; ${add}`, {
      CLUSTER_TOKEN: tokens.ann,
      CLUSTER_KEY_FILE: 'key.txt',
      CTL: `ipfs-cluster-ctl --host ${peer.rest}`
    })
    proxy = await PrefixProxy.open(peer.rest, '/a/b')
    browser = await ConsolePage.open(pathOf('chromium'), proxy.url)
    page = browser.page
    page.context().on('request', (request) => urls.push(request.url()))
    await page.getByLabel('Password or token').fill(tokens.ann)
    await button('Log in').click()
  })
  afterEach(() => expect(browser.faults).toEqual([]))
  afterAll(async () => {
    await browser?.[Symbol.asyncDispose]()
    await proxy?.[Symbol.asyncDispose]()
    await cluster[Symbol.asyncDispose]()
  })

  it('starts with their own and shared aliases', async () => {
    await link('ann:home').waitFor()
    await page.getByRole('row', { name: /bob:photos Shared with you, read-only/ }).waitFor()
    await looksRight('start')
  })

  it("downloads a file and a directory of last week's version, without a token in a URL", async () => {
    await link('ann:home').click()
    await button('Upload').waitFor()
    await page
      .getByRole('row', { name: /7 days ago/ })
      .getByRole('link', { name: /UTC$/ })
      .click()
    await shows('This is an earlier version.')
    await link('work').click()
    const file = await save(button(`Download ${REPORT}`))
    expect([file.name, readFileSync(file.path).equals(OLD_REPORT)]).toEqual([REPORT, true])
    expect(await page.getByRole('button', { name: /^(Upload|Move|Remove directory)$/ }).count()).toBe(0)
    await looksRight('last-week')
    await link('Root').click()
    await link('notes.txt').waitFor()
    const archive = await save(button('Download as tar'))
    expect(archive.name).toMatch(/^ann-home@1-\w+\.tar$/)
    const [root] = execFileSync('tar', ['-tf', archive.path], { encoding: 'utf8' }).split('\n')
    expect(root).toMatch(/^ann-home@1-\w+\/?$/)
    expect(execFileSync('tar', ['-xOf', archive.path, join(root!, 'notes.txt')], { encoding: 'utf8' })).toBe(
      'old notes'
    )
    expect(readFileSync((await save(button('Download page.html'))).path, 'utf8')).toBe(PAGE)
    expect(urls.filter((url) => url.includes('ict_'))).toEqual([])
  })

  it('replaces a file of the newest version', async () => {
    await link('Open the newest one').click()
    await link('notes.txt').click()
    await button('Replace').click()
    await page.getByLabel('New file').setInputFiles(fileOf('draft.txt', 'new notes'))
    await looksRight('replace')
    await submit('Replace')
    await shows('new notes')
    expect(await stored('home', 'notes.txt')).toEqual(Buffer.from('new notes'))
    expect(await stored('home', `work/${REPORT}`)).toEqual(NEW_REPORT)
    await page.getByRole('row', { name: /3-\w+ edit put notes.txt.*current/ }).waitFor()
    await looksRight('replaced')
  })

  it('moves and removes a path, and shows why it cannot', async () => {
    await button('Move').click()
    await page.getByLabel('New path').fill('page.html/notes.txt')
    await submit('Move')
    await page.getByRole('alert').getByText('not a directory').waitFor()
    await page.getByLabel('New path').fill('archive/2026.txt')
    await submit('Move')
    await link('archive').waitFor()
    expect(await stored('home', 'archive/2026.txt')).toEqual(Buffer.from('new notes'))
    await link('work').click()
    await button('Remove directory').click()
    await submit('Remove')
    await page.getByRole('row', { name: /edit remove work/ }).waitFor()
    await until(async () => (await page.locator('.files a').allTextContents()).join() === 'archive,page.html')
  })

  it('offers only the changes that a share permits', async () => {
    await open('bob:photos')
    await button('Show more').click()
    expect(readFileSync((await save(button('Download photo-300'))).path, 'utf8')).toBe('pixels')
    expect(await page.locator('main button:not(.copy)').allTextContents()).toEqual(['Download as tar'])
    await open('bob:team')
    await button('Upload').click()
    await page.getByLabel('Files', { exact: true }).setInputFiles([fileOf('a', 'first'), fileOf('b', 'second')])
    await submit('Upload')
    await link('b').waitFor()
    expect(await stored('bob:team', 'a')).toEqual(Buffer.from('first'))
    expect(await page.getByRole('button', { name: /^(Remove|Retention)/ }).count()).toBe(0)
  })

  it('removes a symbolic link', async () => {
    await ann.aliases.put('bob:team', 'latest', [{ type: 'symlink', name: 'latest', target: 'plan' }])
    await link('latest').click()
    await button('Remove file').click()
    await submit('Remove')
    await page.getByRole('row', { name: /edit remove latest/ }).waitFor()
  })

  it('shows the command for encrypted content, and labels pins by alias and date', async () => {
    await open('ann:diary')
    await shows(/alias serve ann:diary$/)
    await looksRight('encrypted')
    await page.getByRole('link', { name: /UTC$/ }).last().click()
    await shows(/alias serve ann:diary@1-\w+$/)
    await browser.goTo('Pins')
    const version = page.getByRole('link', { name: /^ann:diary, [\d-]+ [\d:]+ UTC$/ }).first()
    await version.waitFor()
    expect(await page.textContent('main')).not.toContain('unnamed')
    await looksRight('pins')
    await version.click()
    await shows(/alias serve ann:diary$/)
    expect(await page.textContent('main')).not.toMatch(/[0-9a-f]{32}|visitors|Download/)
  })

  it('marks a fork, and explains how to resolve it', async () => {
    // A real fork needs a partition (../publishing/edits.system.test.ts).
    await page.route('**/aliases/ann*home', async (route) => {
      const json = (await (await route.fetch()).json()) as { versions: object[] }
      await route.fulfill({ json: { ...json, versions: json.versions.with(1, { ...json.versions[1], fork: true }) } })
    })
    await open('ann:home')
    await shows(/Repeat the edits that you need.*alias diff ann:home 4-/)
    await page
      .getByRole('row', { name: /4-\w+ fork/ })
      .getByRole('button', { name: /^Remove/ })
      .waitFor()
    await looksRight('fork')
    await page.unrouteAll({ behavior: 'wait' })
  })

  const button = (name: string): Locator => page.getByRole('button', { name, exact: true })
  const link = (name: string): Locator => page.getByRole('main').getByRole('link', { name, exact: true })
  const submit = (name: string) => page.getByRole('dialog').getByRole('button', { name, exact: true }).click()
  const shows = (text: string | RegExp) => page.getByText(text).first().waitFor()

  async function open(alias: string): Promise<void> {
    await browser.goTo('Aliases')
    await link(alias).click()
  }

  async function save(trigger: Locator): Promise<{ name: string; path: string }> {
    const [download] = await Promise.all([page.waitForEvent('download'), trigger.click()])
    return { name: download.suggestedFilename(), path: await download.path() }
  }

  /** Reads a file of the newest version from the IPFS node. */
  async function stored(alias: string, path: string): Promise<Buffer> {
    const [newest] = (await ann.aliases.get(alias)).versions
    const response = await peer.callNode(`cat?arg=${encodeURIComponent(`${String(newest?.cid)}/${path}`)}`)
    return Buffer.from(await response.arrayBuffer())
  }

  async function deploy(user: 'ann' | 'bob', name: string, files: Record<string, Buffer | string>): Promise<void> {
    const client = clientOf(peer, tokens[user])
    const entries = Object.entries(files).map(
      ([path, content]) => ({ type: 'file', name: `root/${path}`, content: Buffer.from(content) }) as const
    )
    await Array.fromAsync(client.add(entries, { alias: { name } }))
    await until(async () => (await client.aliases.get(name)).versions[0]?.state === 'current')
  }

  /** Checks that the screen fits a phone and a desktop, and is accessible. */
  async function looksRight(name: string): Promise<void> {
    await page.locator('p.loading').first().waitFor({ state: 'detached' })
    expect(await browser.barriers()).toEqual([])
    await page.emulateMedia({ colorScheme: 'light' })
    for (const [device, size] of Object.entries(VIEWPORTS)) {
      await page.setViewportSize(size)
      expect(await page.evaluate('document.documentElement.scrollWidth - innerWidth')).toBeLessThanOrEqual(0)
      const directory = process.env['SCREENSHOTS']
      if (directory !== undefined)
        await page.screenshot({ path: join(directory, `${name}-${device}.png`), fullPage: true })
    }
  }
})

function fileOf(name: string, text: string): { name: string; mimeType: string; buffer: Buffer } {
  return { name, mimeType: 'text/plain', buffer: Buffer.from(text) }
}
