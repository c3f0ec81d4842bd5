/** Changes in the console, checked through the API and by the bytes in the IPFS node. */
import { afterAll, afterEach, beforeAll, expect, it } from '@jest/globals'
import { dirname } from 'node:path'
import { cidToText } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { needs } from '../../scripts/jest/needs.ts'
import type { Outcome } from '../harness/process.ts'
import { until } from '../harness/until.ts'
import { Site } from './site.shared.ts'

const SITE = { 'index.html': 'home', 'docs/a.txt': 'a', 'empty/': '(empty)' }

needs('chromium').describe('a change in the console', () => {
  const site = new Site()
  beforeAll(() => site.start(2))
  afterEach(async () => {
    await site.page.unrouteAll({ behavior: 'ignoreErrors' })
    await site.closeNotices()
    expect(site.browser.faults).toEqual([])
  })
  afterAll(() => site[Symbol.asyncDispose]())

  const pins = (): Promise<Pin[]> => Array.fromAsync(site.api.allocations())
  const drop = (paths: string[]): Promise<void> => site.browser.drop(paths, site.page.locator('.drop'))
  const openAdd = async (alias: string): Promise<void> => {
    await site.open('add')
    await site.page.getByLabel('Alias (optional)').fill(alias)
  }
  const writeSite = (name: string, files: Record<string, string>): string =>
    dirname(site.write(Object.fromEntries(Object.entries(files).map(([path, text]) => [`${name}/${path}`, text])))[0]!)
  const untilVersions = (count: number): Promise<unknown> =>
    until(async () => (await site.versionCount('www').catch(() => 0)) >= count)

  it('deploys a dropped directory, with its empty directories', async () => {
    await openAdd('www')
    await drop([writeSite('first', SITE)])
    await untilVersions(1)
    expect(await site.filesOf('www')).toEqual(SITE)
  })

  it('says that the same content adds no version', async () => {
    await drop([writeSite('first', SITE)])
    await site.submit('Replace')
    await site.shows('already has this content')
    expect(await site.versionCount('www')).toBe(1)
  })

  it('adds six files to a site as one version, and names the one that they replace', async () => {
    const files = Object.fromEntries(['index.html', '1', '2', '3', '4', 'ü 5'].map((name) => [name, `new ${name}`]))
    await site.page.getByLabel('Choose files').setInputFiles(site.write(files))
    expect(await site.dialog.getByLabel('Replaced files').textContent()).toBe('index.html')
    await site.submit('Add')
    await untilVersions(2)
    expect(await site.filesOf('www')).toEqual({ ...SITE, ...files })
    expect(await site.versionCount('www')).toBe(2)
  })

  it('leaves the alias as it was if an upload breaks midway, or one of its files is refused', async () => {
    const before = await site.filesOf('www')
    await site.page.route('**/files?*', (route) => {
      const body = Buffer.from(
        '--x\r\nContent-Disposition: form-data; name="file"; filename="files%2Fx"\r\n\r\nx\r\n' +
          '--x\r\nContent-Disposition: form-data; name="file"; filename="files%2Fy"\r\n\r\nhalf'
      )
      const headers = { ...route.request().headers(), 'content-type': 'multipart/form-data; boundary=x' }
      return route.continue({ headers, postData: body })
    })
    await drop(site.write({ x: 'x', y: 'y' }))
    await site.submit('Add')
    await site.button('Retry x and 1 other').waitFor()
    await site.page.unrouteAll()
    await drop(site.write({ z: 'z', docs: 'a file in place of a directory' }))
    await site.submit('Add')
    await site.shows('cannot replace the directory "docs" with a file')
    expect([await site.filesOf('www'), await site.versionCount('www')]).toEqual([before, 2])
  })

  it('makes one version of an Upload on the page of an alias', async () => {
    await site.open('aliases/www?path=docs')
    await site.button('Upload').click()
    await site.dialog.getByLabel('Files', { exact: true }).setInputFiles(site.write({ 'a.txt': 'A', 'b.txt': 'B' }))
    await site.shows('This replaces 1 file')
    await site.submit('Upload')
    await untilVersions(3)
    expect(await site.filesOf('www')).toMatchObject({ 'docs/a.txt': 'A', 'docs/b.txt': 'B', '1': 'new 1' })
    expect(await site.versionCount('www')).toBe(3)
  })

  it('replaces edits only after a confirmation, and never those that the dialog has not shown', async () => {
    await openAdd('www')
    await drop([writeSite('second', { 'index.html': 'second' })])
    await site.submit('Replace')
    await site.dialog.getByLabel(/^Also replace the files that were edited/).check()
    await site.api.aliases.edit('www', { action: 'remove', path: '1' })
    await site.submit('Replace')
    await site.button('Retry second').waitFor()
    expect(await site.versionCount('www')).toBe(4)
    await site.button('Retry second').click()
    await site.dialog.getByLabel(/latest: remove 1/).check()
    await site.submit('Replace')
    await until(async () => (await site.filesOf('www'))['index.html'] === 'second')
  })

  it('asks before an upload replaces the one that it has waited for', async () => {
    const { promise: isReleased, resolve: release } = Promise.withResolvers<void>()
    await site.page.route('**/add?*', (route) => isReleased.then(() => route.continue()))
    await openAdd('slow')
    await drop(site.write({ one: 'one', more: 'more' }))
    await site.button('Cancel or hide one and 1 other').waitFor()
    await drop(site.write({ two: 'two' }))
    await site.button('Cancel or hide two').waitFor()
    release()
    await site.shows('Not sent: slow has content by now')
    await site.button('Retry two').click()
    await site.submit('Add')
    await until(async () => (await site.versionCount('slow')) === 2)
    expect(await site.filesOf('slow')).toEqual({ one: 'one', more: 'more', two: 'two' })
  })

  it('shows the preview of a retention although Enter is pressed again', async () => {
    const before = await site.versionCount('www')
    await site.open('aliases/www')
    await site.button('Retention').click()
    await site.dialog.getByLabel('Newest versions').fill('1')
    await site.page.keyboard.press('Enter')
    await site.page.keyboard.press('Enter')
    await site.shows(/This removes \d versions/)
    await site.page.keyboard.press('Enter')
    await site.button('Save', site.dialog).waitFor()
    await site.submit('Cancel')
    expect(await site.api.aliases.get('www')).toMatchObject({ keep: 5, versions: { length: before } })
  })

  it('names the alias before a denial takes it offline, and then shows it as denied', async () => {
    const { cid } = await site.api.aliases.get('www')
    await site.open('policies')
    await site.button('Deny content').click()
    await site.dialog.getByLabel('CID').fill(`ipfs://${cid?.toV1().toString()}`)
    await site.submit('Deny content')
    await site.shows('serves this content to its visitors')
    expect(await Array.fromAsync(site.api.denylist.list())).toEqual([])
    await site.submit('Deny content')
    await site.shows('Content denied.')
    expect(await site.page.locator('.notices .failure').count()).toBe(0)
    await site.open('aliases')
    await site.page.getByRole('row', { name: /www.*denied/ }).waitFor()
    await site.api.denylist.remove(cid!)
  })

  it('retries an upload with the corrected numbers of replicas', async () => {
    await openAdd('')
    await site.page.getByLabel('Redundancy').selectOption('replicas')
    await site.page.getByLabel('Minimum replicas').fill('9')
    await site.page.getByLabel('Maximum replicas').fill('9')
    await drop(site.write({ 'replicas.txt': 'replicas' }))
    await site.shows('“Minimum replicas” is 9, but only 2 peers')
    await site.page.getByLabel('Minimum replicas').fill('1')
    await site.page.getByLabel('Maximum replicas').fill('2')
    await site.button('Retry replicas.txt').click()
    await site.page.getByRole('row', { name: /replicas.txt.*2 of 2/ }).waitFor()
    const pin = (await pins()).find(({ name }) => name === 'replicas.txt')
    expect(pin).toMatchObject({ replicationFactorMin: 1, replicationFactorMax: 2 })
    expect(await (await site.cluster.at(1).callNode(`cat?arg=${pin?.cid.toString()}`)).text()).toBe('replicas')
  })

  it('finds a pin by a URL, the start of its CID and decomposed accents, and keeps the result current', async () => {
    const cid = await site.add('Cafe\u0301 menu')
    for (const text of ['café', cidToText(cid).slice(0, 14), `/ipfs/${cidToText(cid)}`]) {
      await site.open('pins')
      await site.page.getByRole('searchbox').fill(text)
      await site.page.keyboard.press('Enter')
      await site.page.getByRole('link', { name: 'replicas.txt' }).waitFor({ state: 'detached' })
      await site.shows('Cafe\u0301 menu')
    }
    await site.open('pins?search=menu')
    await site.page.getByLabel(/^Select Cafe/).check()
    await site.shows('1 pin selected')
    await site.api.unpin(cid)
    await site.shows('No pins found.')
    expect(await site.page.getByText('pin selected').count()).toBe(0)
  })

  it('undoes a bulk removal, and counts the pins that others keep apart', async () => {
    const cids = [await site.add('batch 1'), await site.add('batch 2'), await site.add('batch 3')]
    await site.api.aliases.set('keeper', { target: cidToText(cids[0]!) })
    await site.open('pins?search=batch')
    await site.page.getByLabel('Select all pins on this page').check()
    await site.button('Unpin').click()
    await site.dialog.getByRole('link', { name: 'keeper' }).waitFor()
    await site.submit('Unpin')
    await site.shows('2 pins removed.')
    await site.shows(/1 pin stays pinned for .*keeper/)
    await site.button('Undo').click()
    await site.shows('2 pins restored.')
    expect((await pins()).map(({ name }) => name)).toEqual(expect.arrayContaining(['batch 2', 'batch 3']))
  })

  it('lists a large trash in pages, the newest first, and restores all that a search finds', async () => {
    const cids = []
    for (let n = 0; n < 120; n++) cids.push(await site.add(`bulk ${n}`))
    const last = await site.add('removed last')
    await Promise.all(cids.map((cid) => site.api.unpin(cid)))
    const second = Math.floor(Date.now() / 1000)
    await until(async () => Date.now() / 1000 > second + 2)
    await site.api.unpin(last)
    const ctl = (...args: string[]): Promise<Outcome> =>
      site.cluster.at(1).ctl('--basic-auth', 'root:secret', '--force-http', 'trash', ...args)
    await until(async () => (await ctl('ls', '--limit', '1')).stdout.endsWith('removed last\n'))
    expect((await ctl('restore', '--all', '--search', 'Bulk 11', '--dry-run')).stderr).toBe('Would restore 11 pins.\n')
    expect((await ctl('empty', '--dry-run', cidToText(last))).stderr).toBe('Would delete 1 pin.\n')
    await site.open('trash')
    expect(await site.page.locator('td.name').first().textContent()).toBe('removed last')
    await site.page.getByRole('searchbox').fill('BULK')
    await site.page.keyboard.press('Enter')
    await site.shows('120 pins')
    const seen = new Set<string>()
    for (const size of [50, 100, 120]) {
      if (size > 50) await site.page.getByRole('link', { name: 'Next page' }).click()
      await until(async () => {
        for (const name of await site.page.locator('td.name').allTextContents()) seen.add(name)
        return seen.size === size
      })
    }
    await site.page.getByRole('link', { name: 'Previous page' }).click()
    await until(async () => (await site.page.locator('td.name').count()) === 50)
    await site.page.getByLabel('Select all rows on this page').check()
    await site.button('Select all 120').click()
    await site.shows('120 pins selected')
    await site.button('Restore').click()
    await site.submit('Restore')
    await site.shows('120 pins restored.')
    const names = (await pins()).map(({ name }) => name)
    expect([names.filter((name) => name.startsWith('bulk')).length, names.includes('removed last')]).toEqual([
      120,
      false
    ])
    const bytes = await site.cluster.at(1).callNode(`cat?arg=${cidToText(cids[7]!)}`)
    expect(await bytes.text()).toBe('bulk 7')
  })

  it('refuses values that are probably mistakes', async () => {
    await site.open('settings')
    await site.page.getByLabel('Gateway for links').fill('gateway.example.org')
    await site.page.keyboard.press('Tab')
    await site.shows('“Gateway for links” was not saved')
    await site.open('users')
    await site.button('Add user').click()
    await site.dialog.getByLabel('Name', { exact: true }).fill('ann')
    await site.dialog.getByLabel('Storage quota').fill('10')
    await site.submit('Create')
    expect(await site.dialog.locator('input:invalid').getAttribute('name')).toBe('maxBytes')
    await site.dialog.getByLabel('Storage quota').fill('1kB')
    await site.submit('Create')
    await site.shows('User added.')
    await site.api.policies.set({ name: 'five', replicas: { min: 5, max: 5 } })
    await site.open('policies')
    await site.button('Make default five').click()
    await site.submit('Make default')
    expect(await site.dialog.locator('input:invalid').count()).toBe(1)
    await site.submit('Cancel')
  })

  it('revokes the session of a password on all peers at logout, with the tokens that it has issued', async () => {
    const token = await site.sessionToken()
    const derived = await site.clientWith({ token }).token()
    const lasting = await site.api.token()
    await site.clientWith({ token }, 1).version()
    await site.logInAs((await site.api.access.createToken({ user: 'ann' })).token)
    for (const [index, each] of [token, derived].entries())
      await until(() =>
        site
          .clientWith({ token: each }, index)
          .version()
          .then(
            () => false,
            () => true
          )
      )
    await expect(site.clientWith({ token }, 1).version()).rejects.toMatchObject({ status: 401 })
    await expect(site.clientWith({ token: lasting }).access.endSession()).rejects.toMatchObject({ status: 400 })
    expect([lasting, JSON.parse(atob(lasting.split('.')[1]!))]).toEqual([await site.api.token(), { iss: 'root' }])
  })

  it('does not send a file that exceeds the quota, so that a smaller one still fits', async () => {
    const sent: string[] = []
    site.page.on('request', (request) => request.url().includes('/add?') && sent.push(request.url()))
    await site.open('add')
    await drop(site.write({ large: 'x'.repeat(5000) }))
    await site.shows(/Not sent: it has 5\skB, but only 1\skB of your quota is free/)
    expect(sent).toEqual([])
    await drop(site.write({ small: 'x'.repeat(500) }))
    await site.page.getByRole('link', { name: 'small' }).waitFor()
    await site.button('Send anyway').click()
    await site.shows('quota exceeded')
  })
})
