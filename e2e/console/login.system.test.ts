import { afterAll, afterEach, beforeAll, expect, it } from '@jest/globals'
import { readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ClusterClient } from '@ipfs-cluster/client'
import { browserClient } from '@ipfs-cluster/client/browser'
import type { Page } from '../../scripts/tools/browser/index.ts'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { ConsolePage } from '../harness/console-page.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { Program, runProgram } from '../harness/process.ts'

const CTL = join(OUR_BINS, 'ipfs-cluster-ctl')
const AUDIENCE = 'https://cluster.example.org'
const CLIENT_SECRET = 'only/the peer+has:this'
const RULES = [
  { claims: { sub: 'ci' }, user: 'deploy' },
  { claims: { groups: 'staff' }, user_claim: 'preferred_username', max_bytes: '1MB' }
]

needs('chromium').describe('logins with a real OpenID Connect provider', () => {
  const cluster = new TestCluster({ env: { CLUSTER_RESTAPI_BASICAUTHCREDENTIALS: 'root:secret' } })
  /** Failed requests of the console while it has a session. */
  const failed: string[] = []
  let peer: Peer
  let provider: Program
  let issuer: string
  let root: ClusterClient
  let browser: ConsolePage
  let page: Page

  beforeAll(async () => {
    peer = await cluster.make(OUR_BINS, { ipfsPort: undefined })
    provider = new Program(
      process.execPath,
      [join(import.meta.dirname, '../../scripts/tools/browser/oidc-provider.ts'), `${peer.rest}/console/`],
      { env: { CLIENT_SECRET } }
    )
    await provider.waitFor(/issuer: .*\n/)
    issuer = /issuer: (.*)/.exec(provider.stdout)![1]!
    const file = join(peer.directory, 'peer/service.json')
    const access = {
      oidc: [{ issuer, audience: AUDIENCE, client_id: 'cluster', client_secret: CLIENT_SECRET, rules: RULES }]
    }
    writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(file, 'utf8')), access }))
    await peer.start()
    root = browserClient({ host: new URL(peer.rest), auth: { username: 'root', password: 'secret' } })
    await root.access.addUser('deploy')
    await root.pinPath('/ipfs/bafkqaalb', { name: 'pin of the operator', mode: 'direct' })
    browser = await ConsolePage.open(pathOf('chromium'), `${peer.rest}/`)
    page = browser.page
    page.on('response', (response) => {
      const hasSession = 'authorization' in response.request().headers()
      if (hasSession && response.status() >= 400) failed.push(`${response.status()} ${response.url()}`)
    })
  })
  afterEach(async () => {
    await page.context().clearCookies()
    await page.evaluate('sessionStorage.clear()')
    expect(browser.faults).toEqual([])
  })
  afterAll(async () => {
    await browser?.[Symbol.asyncDispose]()
    await provider?.stop()
    await cluster[Symbol.asyncDispose]()
  })

  it('exchanges the JWT of a job, saves the token for one host, and revokes it at logout', async () => {
    const response = await fetch(`${issuer}/token`, {
      method: 'POST',
      headers: { authorization: `Basic ${btoa('ci:secret')}` },
      body: new URLSearchParams({ grant_type: 'client_credentials', resource: AUDIENCE })
    })
    const { access_token: jwt } = (await response.json()) as { access_token: string }
    const file = join(peer.directory, 'jwt')
    writeFileSync(file, `${jwt}\n`)
    expect(await ctlAsUser(['login', '--jwt-file', file])).toMatchObject({
      code: 0,
      stderr: expect.stringContaining('as deploy')
    })
    const saved = join(peer.directory, '.config/ipfs-cluster-ctl/logins.json')
    expect(statSync(saved).mode & 0o777).toBe(0o600)
    expect(await ctlAsUser(['pin', 'ls'])).toMatchObject({ code: 0, stdout: '' })
    expect((await ctlAsUser(['pin', 'ls'], `${peer.rest},127.0.0.2:1`)).stdout).toContain('no auth provided')
    expect((await ctlAsUser(['login'], 'http://192.0.2.1')).stderr).toContain('unencrypted')
    expect(await ctlAsUser(['logout'])).toMatchObject({ code: 0 })
    expect(await Array.fromAsync(root.access.tokens({ user: 'deploy' }))).toMatchObject([{ revoked: true }])
    expect((await ctlAsUser(['login', '--jwt-file', '-', '--print-only'], peer.rest, jwt)).stdout).toMatch(
      /^ict_\w+\n$/
    )
    expect(readFileSync(saved, 'utf8')).toBe('{}')
    expect(peer.daemon.stderr).not.toContain(jwt)
  })

  it('logs ctl in with the device flow', async () => {
    const login = new Program(CTL, ['--host', peer.rest, 'login'], { env: { HOME: peer.directory } })
    await using _stop = { [Symbol.asyncDispose]: async () => void (await login.stop()) }
    await login.waitFor(/confirm the code/)
    await page.goto(/Open (\S+)/.exec(login.stderr)![1]!)
    await click('Continue')
    await confirmAs('bob.staff')
    expect([await login.exited, login.stderr]).toEqual([0, expect.stringContaining('Logged in as bob+')])
    expect(await ctlAsUser(['pin', 'ls'])).toMatchObject({ code: 0 })
  })

  it('prints the reason of the provider when the person aborts the device flow', async () => {
    const login = new Program(CTL, ['--host', peer.rest, 'login'], { env: { HOME: peer.directory } })
    await using _stop = { [Symbol.asyncDispose]: async () => void (await login.stop()) }
    await login.waitFor(/confirm the code/)
    await page.goto(/Open (\S+)/.exec(login.stderr)![1]!)
    await click(/Abort/)
    expect(await login.exited).not.toBe(0)
    expect(login.stdout + login.stderr).toContain('access_denied: End-User aborted interaction')
  })

  it('shows the reason of the provider in the console', async () => {
    await page.goto(`${peer.rest}/console/`)
    await click(/^Continue with/)
    await page.getByRole('link', { name: /Cancel/ }).click()
    await shows('access_denied: End-User aborted interaction')
  })

  it('does not reveal the client secret, even to an administrator', async () => {
    const headers = { authorization: `Basic ${btoa('root:secret')}` }
    for (const path of ['/config', '/oidc/providers']) {
      const text = await (await fetch(peer.rest + path, { headers })).text()
      expect(text).toContain(issuer)
      expect(text).not.toContain(CLIENT_SECRET)
    }
    expect(peer.daemon.stderr).not.toContain(CLIENT_SECRET)
  })

  it('redeems a code once, and only with its state and verifier', async () => {
    const started = await root.access.oidcAuthorize({ issuer, redirectUri: `${peer.rest}/console/` })
    await page.goto(started.url)
    await confirmAs('bob.staff')
    // The console ignores the code, because it did not start this login.
    await page.getByLabel('Password or token').waitFor()
    const login = { ...started, url: page.url() }
    for (const wrong of [{ state: 'other' }, { codeVerifier: 'x'.repeat(43) }]) {
      await expect(root.access.oidcRedeem({ ...login, ...wrong })).rejects.toMatchObject({ status: 401 })
    }
    await expect(root.access.oidcRedeem({ ...login, codeVerifier: '' })).rejects.toMatchObject({ status: 400 })
    expect((await root.access.oidcRedeem(login)).user).toMatch(/^bob\+/)
    await expect(root.access.oidcRedeem(login)).rejects.toMatchObject({ status: 401 })
  })

  it('shows the reason to a person who matches no rule', async () => {
    await page.goto(`${peer.rest}/console/`)
    await click(/^Continue with/)
    await confirmAs('eve.guests')
    await shows('no rule in access.oidc matches')
  })

  it('shows a user only their own pins and usage, and revokes the session at logout', async () => {
    await page.goto(`${peer.rest}/console/#/add`)
    await click(/^Continue with/)
    await confirmAs('ann.staff')
    await page
      .getByLabel('Choose files')
      .setInputFiles({ name: 'notes.txt', mimeType: 'text/plain', buffer: Buffer.from('my notes') })
    expect(page.url()).toBe(`${peer.rest}/console/#/add`)
    expect(await screens()).toEqual(['Aliases', 'Pins', 'Add', 'Trash', 'Tokens', 'Settings'])
    await page.getByRole('link', { name: 'notes.txt' }).click()
    await shows('my notes')
    await shows(/^[1-9]\d*\sB$/)
    await click('Edit…')
    await page.getByRole('dialog').getByLabel('Name').fill('diary.txt')
    await click('Save')
    await page.getByRole('heading', { name: 'diary.txt' }).waitFor()
    await browser.goTo('Settings')
    await page.goto(`${peer.rest}/console/#/logs`)
    await shows('There are no aliases.')
    await browser.goTo('Pins')
    await page.getByRole('link', { name: 'diary.txt' }).waitFor()
    await page.getByRole('cell', { name: /^[1-9]\d*\sB$/ }).waitFor()
    await shows('1 of 100,000')
    await shows(/^[1-9]\d*\sB of 1\sMB/)
    expect(await page.textContent('main')).not.toContain('operator')
    expect(await browser.barriers()).toEqual([])
    expect(failed).toEqual([])
    const token = await sessionToken()
    await Promise.all([page.waitForResponse(/\/token\/session/), click('Log out')])
    await expect(browserClient({ host: new URL(peer.rest), auth: { token } }).version()).rejects.toThrow('revoked')
  })

  it('offers a viewer no actions, and returns to the login when the token is revoked', async () => {
    await root.access.addUser('vera', { role: 'viewer' })
    const { id, token } = await root.access.createToken({ user: 'vera' })
    await page.goto(`${peer.rest}/console/`)
    failed.length = 0
    await page.getByLabel('Password or token').fill(token)
    await click('Log in')
    await shows(/peers? up.*1 pin of unknown size/)
    expect(await sessionToken()).not.toBe(token)
    expect(await screens()).toEqual(['Overview', 'Pins', 'Aliases', 'Trash', 'Peers', 'Policies', 'Tokens', 'Settings'])
    for (const screen of ['Aliases', 'Policies', 'Trash', 'Peers', 'Settings']) {
      await browser.goTo(screen)
      await hasNoActions(screen)
    }
    await browser.goTo('Peers')
    await click('Create plan')
    await shows('There is nothing to move')
    await browser.goTo('Pins')
    await page.getByRole('row', { name: /pin of the operator.*unknown/ }).waitFor()
    await page.getByRole('link', { name: 'pin of the operator' }).click()
    await hasNoActions('pin of the operator')
    expect(failed).toEqual([])
    await root.access.revokeToken(id)
    await page.getByRole('dialog').getByLabel('Password or token').fill(token)
    await click('Log in')
    await shows('the token was revoked')
    await page.keyboard.press('Escape')
    await page.getByRole('heading', { name: 'Log in' }).waitFor()
  })

  it('creates a token that outlives the session only with the password', async () => {
    await page.goto(`${peer.rest}/console/#/users`)
    await page.reload()
    await page.getByLabel('Username').fill('root')
    await page.getByLabel('Password or token').fill('secret')
    await click('Log in')
    await click('New token deploy')
    await page.getByLabel('Your password or token').fill('wrong')
    await click('Create')
    await shows('Incorrect username or password.')
    await page.getByLabel('Your password or token').fill('secret')
    await click('Create')
    const auth = { token: await page.getByLabel('Secret').inputValue() }
    const { name, token } = await browserClient({ host: new URL(peer.rest), auth }).access.whoami()
    expect([name, token?.expires.isZero]).toEqual(['deploy', true])
  })

  const ctlAsUser = (args: string[], host = peer.rest, stdin = '') =>
    runProgram(CTL, ['--host', host, ...args], { env: { HOME: peer.directory }, stdin })
  const click = (name: string | RegExp) => page.getByRole('button', { name, exact: true }).click()
  const shows = (text: string | RegExp) => page.getByText(text).first().waitFor()
  const screens = () => page.locator('nav.screens a').allTextContents()
  const sessionToken = () => page.evaluate<string>('sessionStorage.getItem("ipfs-cluster.token")')

  async function hasNoActions(heading: string): Promise<void> {
    await page.getByRole('heading', { name: heading, level: 1 }).waitFor()
    await page.locator('p.loading').first().waitFor({ state: 'detached' })
    expect(
      await page
        .locator('main button:not(.copy)')
        .filter({ hasNotText: /^(Create plan|Search)$/ })
        .count()
    ).toBe(0)
  }

  /** Completes the login and consent pages of the provider. */
  async function confirmAs(account: string): Promise<void> {
    await page.locator('[name=login]').fill(account)
    await page.locator('[name=password]').fill('any')
    await click('Sign-in')
    await click('Continue')
  }
})
