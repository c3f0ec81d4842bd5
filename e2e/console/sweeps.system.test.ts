/** Every screen, dialog and action of the console under faults. Set `SCREENSHOTS` to a directory to see each one. */
import { afterAll, afterEach, beforeAll, describe, expect, it } from '@jest/globals'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { cidToText, parseCid } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import { needs } from '../../scripts/jest/needs.ts'
import type { Locator } from '../../scripts/tools/browser/index.ts'
import { until } from '../harness/until.ts'
import { Site } from './site.shared.ts'

/** A name with markup, other scripts and 1,000 characters. */
const HOSTILE = `<img src=x onerror=alert(1)> 写真 صورة ${'x'.repeat(960)}`
const SCREENS = [
  '',
  'pins',
  'pins?state=failed',
  'pin/{pin}',
  'add',
  'aliases',
  'aliases/www',
  'trash',
  'peers',
  'peer/{peer}',
  'policies',
  'users',
  'logs',
  'settings'
]

/** A button that changes something. */
interface Action {
  readonly route: string
  /** The row to select first. */
  readonly select?: RegExp
  readonly opener: string | RegExp
  /** The texts to type by the labels of their fields. */
  readonly fields?: Readonly<Record<string, string>>
  /** The buttons of the dialog's steps. @default there is no dialog */
  readonly steps?: readonly string[]
}

/** In an order in which each action finds its subject. */
const ACTIONS: readonly Action[] = [
  { route: 'add', opener: 'Pin', fields: { 'CID or path': 'ipfs://bafkqaalb' } },
  { route: 'pin/{pin}', opener: 'Edit…', fields: { Metadata: 'a=b' }, steps: ['Save'] },
  { route: 'pins', select: /^Select <img/, opener: 'Retry' },
  { route: 'pins', select: /^Select <img/, opener: 'Edit…', fields: { Metadata: 'c=d' }, steps: ['Save'] },
  { route: 'pins', select: /^Select spare/, opener: 'Unpin', steps: ['Unpin'] },
  { route: 'pin/{pin}', opener: 'Unpin', steps: ['Unpin'] },
  { route: 'trash', opener: /^Restore removed one/, steps: ['Restore'] },
  { route: 'trash', select: /^Select removed two/, opener: 'Restore', steps: ['Restore'] },
  { route: 'trash', opener: 'Empty trash', steps: ['Empty trash'] },
  {
    route: 'aliases',
    opener: 'Deploy a version',
    fields: { Name: 'new', 'CID or path': 'bafkqaalb' },
    steps: ['Deploy a version']
  },
  { route: 'aliases/www?path=a', opener: 'Move', fields: { 'New path': 'moved' }, steps: ['Move'] },
  { route: 'aliases/www?path=b', opener: 'Remove file', steps: ['Remove'] },
  { route: 'aliases/www', opener: /^Roll back 1-/, steps: ['Roll back'] },
  { route: 'aliases/www', opener: /^Remove 2-/, steps: ['Remove'] },
  { route: 'aliases/www', select: /version 1-/, opener: 'Remove', steps: ['Remove'] },
  { route: 'aliases/www', opener: 'Retention', fields: { Days: '3' }, steps: ['Preview', 'Save'] },
  { route: 'aliases/www', opener: 'Remove alias', steps: ['Remove'] },
  { route: 'aliases', select: /^Select other/, opener: 'Remove', steps: ['Remove'] },
  { route: 'policies', opener: 'Add policy', fields: { Name: 'added' }, steps: ['Dry run', 'Apply'] },
  { route: 'policies', opener: 'Edit gold', fields: { 'Maximum replicas': '3' }, steps: ['Dry run', 'Apply'] },
  { route: 'policies', opener: 'Make default gold', steps: ['Make default'] },
  { route: 'policies', opener: 'Remove silver', steps: ['Remove'] },
  { route: 'policies', opener: 'Deny content', fields: { CID: 'bafkqaalc' }, steps: ['Deny content'] },
  { route: 'policies', opener: 'Remove bafkqaald', steps: ['Remove'] },
  { route: 'policies', select: /^Select bafkqaale/, opener: 'Remove', steps: ['Remove'] },
  { route: 'users', opener: 'Add user', fields: { Name: 'carl' }, steps: ['Create'] },
  { route: 'users', opener: 'Edit ann', fields: { 'Pin quota': '7' }, steps: ['Save'] },
  { route: 'users', opener: 'Public keys ann', steps: ['Save'] },
  { route: 'users', opener: 'New token ann', steps: ['Create'] },
  { route: 'users', opener: 'Revoke first', steps: ['Revoke'] },
  { route: 'users', select: /^Select second of ann/, opener: 'Revoke', steps: ['Revoke'] },
  { route: 'users', opener: 'Remove ann', steps: ['Remove'] },
  { route: 'settings', opener: 'Add webhook', fields: { URL: '{rest}/health' }, steps: ['Create'] },
  { route: 'settings', opener: 'Send test first' },
  { route: 'settings', opener: 'Remove first', steps: ['Remove'] },
  { route: 'settings', select: /^Select second/, opener: 'Remove', steps: ['Remove'] },
  { route: 'logs', opener: 'Set' },
  { route: 'peers', opener: 'Invite a peer', steps: ['Create'] },
  { route: 'peer/{peer}', opener: 'Edit tags', fields: { Tags: 'group=default rack=1' }, steps: ['Save'] },
  { route: 'peer/{peer}', opener: 'Manage peer2', steps: ['Start maintenance'] },
  { route: 'peer/{peer}', opener: 'Manage peer2', steps: ['Return to service'] }
]

/** The dialogs that only the sweep of states opens. `changes.system.test.ts` and the last test here submit them. */
const OTHER_DIALOGS: readonly Action[] = [
  { route: 'aliases/www', opener: 'Upload', steps: [] },
  { route: 'peer/{peer}', opener: 'Remove peer', steps: [] }
]

/** Buttons that appear only with a problem or a running task. They use the same components. */
const RARE = [
  'Accept the loss',
  'Allow the minimum of replicas',
  'Cancel drain',
  'Cancel rebalancing',
  'Collect garbage',
  'Create plan',
  'Rebuild shards',
  'Retry all',
  'Start rebalancing',
  'Trust peer',
  'Undo',
  'Verify and repair'
]

const DIALOGS = [...ACTIONS.filter(({ steps }) => steps !== undefined), ...OTHER_DIALOGS]

needs('chromium').describe('the console', () => {
  const site = new Site()
  const tokens = { viewer: '', user: '' }
  let pin: CID

  beforeAll(async () => {
    await site.start(3)
    const { api, cluster } = site
    const onLast = { replicationFactorMin: 1, replicationFactorMax: 1, userAllocations: [cluster.at(2).id] }
    pin = await site.add(HOSTILE, onLast)
    await site.add('spare')
    for (const name of ['removed one', 'removed two']) await api.unpin(await site.add(name))
    for (const text of ['1', '2', '3']) await site.deploy('www', { a: text, b: text, [HOSTILE.slice(0, 200)]: text })
    await site.deploy('other', { a: 'other' })
    for (const name of ['gold', 'silver']) await api.policies.set({ name, replicas: { min: 1, max: 2 } })
    for (const text of ['bafkqaald', 'bafkqaale'])
      await api.denylist.add(parseCid(text), { reason: HOSTILE.slice(0, 500) })
    await api.access.addUser('ann')
    for (const name of ['first', 'second']) {
      await api.access.createToken({ user: 'ann', name })
      await api.webhooks.add({ name, url: `${cluster.at(0).rest}/health`, events: ['pin:failed'] })
    }
    for (const role of ['viewer', 'user'] as const) {
      await api.access.addUser(`a-${role}`, { role })
      tokens[role] = (await api.access.createToken({ user: `a-${role}` })).token
    }
  })
  afterEach(async () => {
    await site.page.unrouteAll({ behavior: 'ignoreErrors' })
    expect(site.browser.faults).toEqual([])
  })
  afterAll(() => site[Symbol.asyncDispose]())

  it('has a row in these tables for each button that opens a dialog or acts', () => {
    const root = join(import.meta.dirname, '../../packages/console/src')
    const labels = readdirSync(root, { recursive: true, encoding: 'utf8' })
      .filter((name) => name.endsWith('.tsx'))
      .flatMap((name) => [
        ...readFileSync(join(root, name), 'utf8').matchAll(/<(?:Dialog|Action)(?:Button|Form)\s+label="([^"]+)"/g)
      ])
      .map(([, label = '']) => label)
    const known = [...ACTIONS.map(({ opener }) => String(opener)), ...RARE]
    expect(labels.length).toBeGreaterThan(20)
    expect(labels.filter((label) => !known.some((each) => each.includes(label)))).toEqual([])
  })

  it('shows each screen and dialog without barriers, in both themes and on a phone, and reaches all by keyboard', async () => {
    await sweep(async (name) => {
      await site.page.locator('p.loading').first().waitFor({ state: 'detached' })
      expect([name, await site.browser.barriers(), await site.browser.unreachable()]).toEqual([name, [], []])
      await fits(name)
    })
  })

  it.each(['viewer', 'user'] as const)('offers the role %s nothing that the peer would refuse', async (role) => {
    await site.logInAs(tokens[role])
    const refused: string[] = []
    const onResponse = (response: { status(): number; url(): string }): void => {
      if (response.status() === 403) refused.push(response.url())
    }
    site.page.on('response', onResponse)
    for (const route of SCREENS) await open(route).then(isHonest)
    const offered: string[] = []
    for (const action of DIALOGS) {
      await open(action.route).then(isHonest)
      if ((await controlOf(action).count()) > 0) offered.push(`${action.route}: ${String(action.opener)}`)
    }
    site.page.off('response', onResponse)
    await site.logInAs()
    expect(refused).toEqual([])
    // A user who opens a screen of the operators gets the aliases.
    expect(offered).toEqual(role === 'user' ? ['aliases: Deploy a version'] : [])
  })

  it('asks for a login on each screen and in each dialog when the session has ended, and keeps the input', async () => {
    for (const route of SCREENS) {
      await open(route)
      await site.clientWith({ token: await site.sessionToken() }).access.endSession()
      await site.shows('Your session has expired')
      await site.logIn()
      await isHonest()
    }
    for (const action of DIALOGS.filter(({ steps }) => steps?.length)) {
      await prepare(action)
      const [first = ''] = action.steps ?? []
      await site.button(first, site.dialog).and(site.page.locator(':enabled')).waitFor()
      await site.clientWith({ token: await site.sessionToken() }).access.endSession()
      // The event stream can notice the end first. Its login dialog then covers the button.
      await site.page.locator('dialog[open] footer [type=submit]').dispatchEvent('click')
      await site.page.getByLabel('Username').waitFor()
      await site.logIn()
      for (const [label, text] of Object.entries(action.fields ?? {}))
        expect(await site.dialog.getByLabel(label, { exact: true }).inputValue()).toBe(filled(text))
      await site.submit('Cancel')
      // The next step for this peer exists only after a change.
      if (action.opener === 'Manage peer2') break
    }
  })

  describe.each([
    ['frozen', (): unknown => process.kill(site.cluster.at(2).daemon.pid, 'SIGSTOP')],
    ['down', (): unknown => site.cluster.at(2).kill()]
  ] as const)('with a peer that is %s', (state, fail) => {
    beforeAll(async () => void (await fail()))
    afterAll(async () => {
      if (state === 'frozen') return void process.kill(site.cluster.at(2).daemon.pid, 'SIGCONT')
      await site.cluster.at(2).start()
      await until(async () => (await site.api.overview()).peers.every((peer) => peer.state === 'up'))
    })

    it('names it in the trash and among the failed pins, and never says that nothing is at risk', async () => {
      for (const route of ['trash', 'pins?state=failed']) {
        await open(route)
        await site.shows(/No response from peer2/)
      }
      const listing = await site.cluster.at(0).ctl('--basic-auth', 'root:secret', '--force-http', 'trash', 'ls')
      expect(listing.stderr).toContain('warning : peer2 did not respond')
      for (const opener of ['Manage peer2', 'Remove peer']) {
        await prepare({ route: 'peer/{peer}', opener })
        await site.dialog
          .getByText(/1 pin is unavailable|may have the only replica|1 pin would be unavailable/)
          .waitFor()
        await site.submit('Cancel')
      }
      await open('')
      await site.page.locator('.checks li').first().waitFor()
      expect(await site.page.locator('.checks li').count()).toBeLessThan(8)
    })

    it('shows each screen and dialog, or says what it waits for', () => sweep(isHonest))
  })

  it.each([
    ['is frozen', 'SIGSTOP'],
    ['restarts', 'SIGKILL']
  ] as const)('says on each screen that the serving peer %s, and recovers', async (_, signal) => {
    const peer = site.cluster.at(0)
    const banner = site.page.locator('.contact', { hasText: 'Cannot connect to this peer' })
    await open('logs')
    await site.page.locator('.log td').first().waitFor()
    if (signal === 'SIGKILL') await peer.kill()
    else process.kill(peer.daemon.pid, signal)
    try {
      await banner.waitFor()
      for (const route of SCREENS) {
        await open(route)
        expect([
          route,
          await site.page.locator('.contact').isVisible(),
          await site.page.locator('.empty').count()
        ]).toEqual([route, true, 0])
      }
      await open('logs')
      if (signal === 'SIGKILL') await site.shows('The log is interrupted')
    } finally {
      if (signal === 'SIGKILL') await peer.start()
      else process.kill(peer.daemon.pid, 'SIGCONT')
    }
    await banner.waitFor({ state: 'detached' })
    await site.page
      .getByRole('cell', { name: /^\d{4}-\d\d-\d\d \d\d:/ })
      .first()
      .waitFor()
    await site.page.getByText('The log is interrupted').waitFor({ state: 'detached' })
    await until(async () => (await site.api.overview()).peers.every(({ state }) => state === 'up'))
    await sweep(isHonest)
  })

  it.each(ACTIONS.map((action) => [`${action.route}: ${String(action.opener)}`, action] as const))(
    '%s shows the error of its request, and acts once on a double click',
    async (_, action) => {
      const changes: string[] = []
      let isFailing = true
      await site.page.route('**', async (route) => {
        const request = route.request()
        if (request.method() === 'GET' || request.url().includes('dry-run=true')) return route.continue()
        if (isFailing) return route.fulfill({ status: 500, json: { code: 500, message: 'the disk is on fire' } })
        changes.push(`${request.method()} ${request.url()}`)
        return route.continue()
      })
      const act = async (): Promise<void> => {
        await prepare(action, 'dblclick')
        for (const step of action.steps ?? []) {
          expect(changes).toEqual([])
          await site.button(step, site.dialog).dblclick()
        }
      }
      await act()
      await site.shows('the disk is on fire')
      await site.page.keyboard.press('Escape')
      isFailing = false
      await act()
      await until(async () => changes.length > 0 && (await site.page.locator('[aria-busy=true]').count()) === 0)
      expect(changes).toHaveLength(1)
      const errors = (await site.page.locator('.failure, [role=alert]').allTextContents()).filter(Boolean)
      // The receiver of the webhook is a route that refuses a POST.
      expect(errors).toEqual(action.opener === 'Send test first' ? [expect.stringContaining('not delivered')] : [])
      await site.page.keyboard.press('Escape')
    }
  )

  it('leads from a removal to a drain, past its stall, and to the removal', async () => {
    const { api, cluster } = site
    await site.add('on all three', { replicationFactorMin: 2, replicationFactorMax: 3 })
    await site
      .add('also on all three', { replicationFactorMin: 3, replicationFactorMax: 3 })
      .then((cid) => api.pinSet(cid, { replicationFactorMin: 2 }))
    await prepare({ route: 'peer/{peer}', opener: 'Remove peer' })
    await site.submit('Remove peer')
    expect(await site.dialog.locator('input:invalid').count()).toBe(1)
    await site.submit('Drain…')
    await site.dialog.getByText(/a drain would stall/).waitFor()
    expect(await site.dialog.textContent()).not.toContain('--')
    await site.submit('Drain')
    await site.page.getByRole('link', { name: 'on all three', exact: true }).waitFor()
    await site.button('Allow the minimum of replicas').click()
    await site.submit('Allow the minimum of replicas')
    await site.shows('drained, safe to remove')
    await site.button('Remove peer').click()
    await site.dialog.getByLabel(/^Never trust/).check()
    await site.submit('Remove peer')
    await site.shows('peer2 was removed.')
    expect((await Array.fromAsync(api.allocations())).flatMap(({ allocations }) => allocations)).not.toContain(
      cluster.at(2).id
    )
  })

  function filled(text: string): string {
    const values = { pin: cidToText(pin), peer: site.cluster.at(2).id, rest: site.cluster.at(0).rest }
    return text.replace(/\{(\w+)\}/, (_, name: keyof typeof values) => values[name])
  }

  async function open(route: string): Promise<void> {
    await site.closeNotices()
    await site.open(filled(route))
  }

  function controlOf({ select, opener }: Action): Locator {
    return select ? site.page.getByLabel(select) : site.page.getByRole('button', { name: opener, exact: true })
  }

  /** Opens the dialog of an action and fills it in, or fills in its form and presses its button. */
  async function prepare(action: Action, click: 'click' | 'dblclick' = 'click'): Promise<void> {
    const { route, select, opener, fields = {}, steps } = action
    const fill = async (scope: Locator): Promise<void> => {
      for (const [label, text] of Object.entries(fields))
        await scope.getByLabel(label, { exact: true }).fill(filled(text))
    }
    await open(route)
    if (route === 'logs') await site.page.locator('summary').click()
    if (select) await controlOf(action).check()
    if (steps === undefined) await fill(site.page.getByRole('main'))
    await site.page.getByRole('button', { name: opener, exact: true })[click]()
    if (steps !== undefined) await fill(site.dialog)
  }

  async function sweep(check: (name: string) => Promise<void>): Promise<void> {
    for (const route of SCREENS) {
      await open(route)
      await check(route || 'overview')
    }
    for (const [index, action] of DIALOGS.entries()) {
      await prepare(action)
      await check(`${action.route} dialog ${index}`)
      await site.submit('Cancel')
    }
  }

  /** Waits until each part of the screen has loaded or says why not. No text may be a raw error or name a flag. */
  async function isHonest(): Promise<void> {
    await site.page.locator('p.loading', { hasNotText: 'slow to respond' }).first().waitFor({ state: 'detached' })
    const texts = await site.page.locator('.failure, dialog[open]').allTextContents()
    expect(texts.filter((text) => /\s--\w|undefined|\[object|TypeError/.test(text))).toEqual([])
  }

  async function fits(name: string): Promise<void> {
    const directory = process.env['SCREENSHOTS']
    for (const [look, colorScheme, width] of [
      ['phone', 'light', 360],
      ['dark', 'dark', 1200],
      ['light', 'light', 1200]
    ] as const) {
      await site.page.emulateMedia({ colorScheme })
      await site.page.setViewportSize({ width, height: 800 })
      const overflow = `Math.max(...[document.documentElement, ...document.querySelectorAll('dialog[open]')].map((each) => each.scrollWidth - each.clientWidth))`
      await until(async () => (await site.page.evaluate<number>(overflow)) <= 0)
      if (directory !== undefined)
        await site.page.screenshot({ path: join(directory, `${name.replace(/\W+/g, '-')}-${look}.png`) })
    }
  }
})
