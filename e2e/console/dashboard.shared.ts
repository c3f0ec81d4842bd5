import { afterAll, afterEach, beforeAll, expect, it } from '@jest/globals'
import { randomBytes } from 'node:crypto'
import type { ClusterClient } from '@ipfs-cluster/client'
import { browserClient } from '@ipfs-cluster/client/browser'
import type { Locator, Page } from '../../scripts/tools/browser/index.ts'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { rawCid } from '../harness/cids.ts'
import { TestCluster } from '../harness/cluster.ts'
import { ConsolePage, simulatePeers } from '../harness/console-page.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { ipfsPins } from '../harness/pins.ts'
import { LONG_GRACE_PERIOD, LONG_TRASH_RETENTION } from '../harness/safeguards.ts'
import { until } from '../harness/until.ts'

const HOSTILE = '<img src=x onerror=alert(1)>'
const MAX_TABS = 300

/** The tasks of an operator on five real peers, each done only in the console. */
export function testOperatorTasks(input: 'mouse' | 'keyboard'): void {
  needs('chromium').describe(`the dashboard of five peers, by ${input}`, () => {
    const cluster = new TestCluster({
      env: {
        CLUSTER_REPLICATIONFACTORMIN: '2',
        CLUSTER_REPLICATIONFACTORMAX: '2',
        // The operator acts before the timers do.
        ...LONG_GRACE_PERIOD,
        ...LONG_TRASH_RETENTION
      }
    })
    let client: ClusterClient
    let browser: ConsolePage
    let page: Page
    let dead: Peer

    const makePeer = (region: string): Promise<Peer> =>
      cluster.make(OUR_BINS, { ipfsPort: undefined, env: { CLUSTER_TAGS_TAGS: `group:default,region:${region}` } })

    beforeAll(async () => {
      for (const region of ['eu', 'eu', 'eu', 'us', 'us']) await makePeer(region)
      await cluster.joinAll(cluster.peers)
      client = browserClient({ host: new URL(cluster.at(0).rest) })
      browser = await ConsolePage.open(pathOf('chromium'), `${cluster.at(0).rest}/`)
      page = browser.page
    })
    afterEach(() => expect(browser.faults).toEqual([]))
    afterAll(async () => {
      await browser?.[Symbol.asyncDispose]()
      await cluster[Symbol.asyncDispose]()
    })

    it('shows why a pin is stuck', async () => {
      await open('Add')
      await fill('CID or path', rawCid('no node has this').toString())
      await fill('Name', HOSTILE)
      await use(button('Pin'))
      await shows('Pin added')
      await open('Pins')
      await use(link(HOSTILE))
      await page
        .locator('.tile', { hasText: /pinning.*(block|provider)/ })
        .nth(1)
        .waitFor()
      await shows('No running peer has this content')
      await isAccessible()
    })

    it('deploys a site, and rolls it back', async () => {
      await open('Add')
      await fill('Alias (optional)', 'www')
      for (const text of ['first', 'second']) {
        await page
          .getByLabel('Choose files')
          .setInputFiles({ name: text, mimeType: 'text/html', buffer: Buffer.from(text) })
        if (text === 'second') await shows('The alias is a single file.').then(() => use(inDialog('Replace')))
        await until(async () => (await siteContent()) === text)
      }
      await open('Aliases')
      await use(link('www'))
      await use(button(/^Roll back 1-/))
      await isAccessible()
      await use(inDialog('Roll back'))
      await until(async () => (await siteContent()) === 'first')
      await use(button('Retention'))
      await fill('Newest versions', '2')
      await use(inDialog('Preview'))
      await shows('This removes 1 version.')
      await isAccessible()
      expect((await client.aliases.get('www')).versions).toHaveLength(3)
      await use(inDialog('Save'))
      await shows('Keeps last 2.')
      await until(async () => (await client.aliases.get('www')).versions.length === 2)
      await open('Pins')
      await fill('Name, CID or meta:key=value', 'www')
      await page.keyboard.press('Enter')
      await link(HOSTILE).waitFor({ state: 'detached' })
      await use(link('first'))
      await use(button('Unpin'))
      await page.getByRole('dialog').getByText('The alias www serves this content').waitFor()
      await use(inDialog('Cancel'))
    })

    it('lists the pins for which a bulk action failed, and keeps them selected', async () => {
      await open('Pins')
      await check(page.getByRole('checkbox', { name: `Select ${HOSTILE}` }))
      await check(page.getByRole('checkbox', { name: 'Select first' }))
      await use(button('Unpin'))
      await use(inDialog('Unpin'))
      await page.getByRole('alert').getByText('The action failed for 1 of 2 pins.').waitFor()
      await page
        .getByRole('alert')
        .getByText(/first.*: .*alias/)
        .waitFor()
      await shows('1 pin selected')
      expect((await Array.fromAsync(client.allocations())).map(({ name }) => name)).not.toContain(HOSTILE)
      await isAccessible()
    })

    it('restores a removed pin, and empties the trash', async () => {
      const [added] = await Array.fromAsync(
        client.add([{ type: 'file', name: 'notes', content: Buffer.from('notes') }], { name: 'notes' })
      )
      const cid = added!.cid!
      await untilStored([cid.toString()], 2)
      await client.unpin(cid)
      await open('Trash')
      await use(button('Restore notes'))
      await use(inDialog('Restore'))
      await button('Restore notes').waitFor({ state: 'detached' })
      await untilStored([cid.toString()], 2)
      await client.unpin(cid)
      await button('Restore notes').waitFor()
      await isAccessible()
      await use(button('Empty trash'))
      await use(inDialog('Empty trash'))
      await shows('The trash is empty.')
    })

    it('applies a policy after its dry run, and detects a concurrent edit', async () => {
      await open('Policies')
      await use(button('Add policy'))
      await fill('Name', 'europe')
      await fill('Required tags', 'region=eu')
      await use(inDialog('Dry run'))
      await shows('Dry run: 3 peers are eligible.')
      await page.keyboard.press('Enter')
      await isAccessible()
      expect(await client.policies.list()).toEqual([])
      await use(inDialog('Apply'))
      await use(button('Edit europe'))
      await fill('Maximum replicas', '2')
      await use(inDialog('Dry run'))
      await inDialog('Apply').waitFor()
      const theirs = { name: 'europe', replicas: { min: 1, max: 1 }, forbid: { region: ['us'] } }
      await client.policies.set(theirs)
      await use(inDialog('Apply'))
      await shows('Nothing was saved')
      await page.getByRole('dialog').getByText('Forbidden tags: region=us').waitFor()
      expect((await client.policies.get('europe')).policy).toEqual(theirs)
      await use(inDialog('Dry run'))
      await use(inDialog('Apply'))
      await page.getByRole('dialog').waitFor({ state: 'detached' })
      expect((await client.policies.get('europe')).policy).toEqual({
        name: 'europe',
        replicas: { min: 2, max: 2 },
        require: { region: ['eu'] }
      })
    })

    it('creates a user with a quota and a token, and filters the pins by owner', async () => {
      await open('Users')
      await use(button('Add user'))
      await fill('Name', 'alice')
      await fill('Storage quota', 'plenty')
      await use(inDialog('Create'))
      expect(await page.evaluate('document.activeElement.validationMessage')).toContain('such as 500MB')
      await fill('Storage quota', '1MB')
      await page.getByLabel('Role').selectOption('admin')
      await shows('An administrator can remove every pin')
      await page.getByLabel('Role').selectOption('user')
      await isAccessible()
      await use(inDialog('Create'))
      await use(button('New token alice'))
      await use(inDialog('Create'))
      const token = await page.getByLabel('Secret').inputValue()
      await use(inDialog('Close'))
      const alice = browserClient({ host: new URL(cluster.at(0).rest), auth: { token } })
      await add(alice, 'notes', 1000)
      await expect(add(alice, 'video', 2_000_000)).rejects.toThrow('quota')
      await page.getByRole('cell', { name: /1\skB of 1\sMB/ }).waitFor()
      await isAccessible()
      await use(link('alice'))
      await page.getByRole('row', { name: /notes.*alice/ }).waitFor()
      expect([await page.getByRole('row').count(), await page.getByRole('checkbox').count()]).toEqual([2, 0])
    })

    it('rebuilds the lost shards of an erasure-coded pin after a peer dies on its own page', async () => {
      const cid = await add(client, 'coded', 3_000_000, { data: 2, parity: 2 })
      await until(async () => (await client.codedStatus(cid)).state === 'healthy')
      const [holder] = (await client.codedStatus(cid)).shards
        .flatMap(({ kind, holders }) => (kind === 'index' ? [] : holders))
        .filter(({ peer }) => peer !== cluster.at(0).id)
      dead = cluster.peers.find(({ id }) => id === holder?.peer) ?? cluster.at(1)
      await Array.fromAsync(
        client.add([{ type: 'file', name: 'plain', content: randomBytes(100) }], {
          userAllocations: [dead.id],
          streamChannels: false
        })
      )
      await open('Peers')
      await use(link(holder?.peername ?? ''))
      await shows('IPFS Cluster is READY')
      await page.getByRole('img', { name: /^Storage used: minimum \d/ }).waitFor()
      await isAccessible()
      await dead.killWithNode()
      await shows(/down, last seen/)
      await shows('The log is available only while the peer is up.')

      await open('Pins')
      await link('coded').waitFor()
      expect(await page.getByRole('link', { name: /shard|clusterDAG/ }).count()).toBe(0)
      await use(link('coded'))
      await page.locator('.tile.bad', { hasText: 'down' }).waitFor()
      await isAccessible()
      await use(button('Rebuild shards'))
      await use(inDialog('Rebuild shards'))
      await shows('The rebuild has finished.')
      await untilStored(
        (await client.codedStatus(cid)).shards.map(({ shard }) => shard.toString()),
        1
      )
    })

    it('drains and removes the dead peer once its replacement runs', async () => {
      await cluster.joinAll([await makePeer('us')])
      const name = `peer${cluster.peers.indexOf(dead)}`
      await open('Overview')
      await page.locator('.timeline').getByText(`${name} is down`).first().waitFor({ state: 'attached' })
      await shows(/\d peers? reported no figures/)
      await shows(new RegExp(`^Repair (is off|starts in .* unless ${name} returns)`))
      expect((await client.trends()).some(({ omitted }) => omitted !== undefined)).toBe(true)
      await isAccessible()
      await expect(client.peerRemove(cluster.peers.findLast(({ running }) => running)!.id)).rejects.toThrow()
      await use(button(`Drain ${name}…`).first())
      await shows(/will move/)
      await use(inDialog('Drain'))
      await open('Peers')
      await isAccessible()
      await use(link(name).first())
      await shows('drained, safe to remove')
      await use(button('Remove peer'))
      await use(inDialog('Remove peer'))
      await link('peer5').waitFor()
      await link(name).first().waitFor({ state: 'detached' })
      const pins = await Array.fromAsync(client.allocations(['pin']))
      await untilStored(
        pins.map(({ cid }) => cid.toString()),
        2
      )
      expect((await client.timeline()).map(({ text }) => text).join('\n')).toContain(`${name} is down`)
      expect(await client.trends({ peer: cluster.at(0).id })).not.toEqual([])
    })

    it('tags a peer, and invites another', async () => {
      await use(link('peer0'))
      await use(button('Edit tags'))
      await fill('Tags', 'group=default region=ap')
      await use(inDialog('Save'))
      await shows('region=ap')
      await open('Peers')
      await use(button('Invite a peer'))
      await use(inDialog('Create'))
      const command = await page.getByRole('dialog').getByLabel('Command').inputValue()
      await isAccessible()
      const init = ['--config', `${cluster.at(0).directory}/invited`, ...command.split(' ').slice(1)]
      expect(await cluster.at(0).service(init)).toMatchObject({ code: 0 })
      await use(inDialog('Close'))
    })

    it('fits every screen on a phone, and a list of 100 peers', async () => {
      await page.setViewportSize({ width: 360, height: 740 })
      for (const screen of ['Trash', 'Settings', 'Users', 'Policies', 'Aliases']) {
        await open(screen)
        await isAccessible()
      }
      await simulatePeers(page, 100)
      await open('Peers')
      await shows('not connected to node-020, node-021, node-022')
      await isAccessible()
    })

    const button = (name: string | RegExp): Locator => page.getByRole('main').getByRole('button', { name, exact: true })
    const link = (name: string): Locator => page.getByRole('main').getByRole('link', { name, exact: true })
    const inDialog = (name: string): Locator => page.getByRole('dialog').getByRole('button', { name, exact: true })
    const shows = (text: string | RegExp): Promise<void> => page.getByText(text).first().waitFor()
    const check = (box: Locator): Promise<void> => use(box, 'Space')

    async function use(target: Locator, key = 'Enter'): Promise<void> {
      if (input === 'mouse') return target.click()
      await tabTo(target)
      await page.keyboard.press(key)
    }

    async function tabTo(target: Locator): Promise<void> {
      for (let tabs = 0; !(await target.evaluate((element) => element.matches(':focus'))); tabs++) {
        expect(tabs).toBeLessThan(MAX_TABS)
        await page.keyboard.press('Tab')
      }
    }

    async function fill(label: string, text: string): Promise<void> {
      const field = page.getByLabel(label, { exact: true })
      await (input === 'mouse' ? field.click() : tabTo(field))
      await page.keyboard.press('ControlOrMeta+a')
      await page.keyboard.type(text)
    }

    async function open(screen: string): Promise<void> {
      await page.getByRole('dialog').waitFor({ state: 'detached' })
      const navigation = page.getByRole('navigation', { name: 'IPFS Cluster' })
      const menu = navigation.getByRole('button', { name: 'Menu' })
      if (await menu.isVisible()) await use(menu)
      await use(navigation.getByRole('link', { name: screen, exact: true }))
      await navigation.locator('[aria-current]', { hasText: screen }).waitFor({ state: 'attached' })
      await page.locator('p.loading').first().waitFor({ state: 'detached' })
    }

    async function isAccessible(): Promise<void> {
      expect(await page.evaluate('document.documentElement.scrollWidth - innerWidth')).toBeLessThanOrEqual(0)
      expect(await browser.barriers()).toEqual([])
    }

    async function add(as: ClusterClient, name: string, size: number, redundancy?: { data: number; parity: number }) {
      const params = { name, streamChannels: false, ...(redundancy && { redundancy }) }
      const { cid } = (await Array.fromAsync(as.add([{ type: 'file', name, content: randomBytes(size) }], params))).at(
        -1
      )!
      return cid!
    }

    async function siteContent(): Promise<string> {
      const [alias] = await client.aliases.list()
      return alias?.cid === undefined
        ? ''
        : (await fetch(`${cluster.at(0).rest}/content/${alias.cid.toString()}`)).text()
    }

    /** Waits until the IPFS nodes of the running peers have enough replicas of each CID. */
    async function untilStored(cids: readonly string[], replicas: number): Promise<void> {
      await until(async () => {
        const nodes = await Promise.all(
          cluster.peers.filter(({ running }) => running).map(({ ipfsRpc }) => ipfsPins(ipfsRpc))
        )
        return cids.every((cid) => nodes.filter((held) => held.includes(cid)).length >= replicas)
      })
    }
  })
}
