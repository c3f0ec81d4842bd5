import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { ConsolePage } from '../harness/console-page.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { until } from '../harness/until.ts'
import { localCtl, tryCtl } from '../trust/production.shared.ts'

needs('chromium').describe('the console of a peer that belongs to one account', () => {
  const cluster = new TestCluster()
  let peer: Peer
  let browser: ConsolePage

  beforeAll(async () => {
    peer = await cluster.make(OUR_BINS, { ipfsPort: undefined, hasDefaultAccess: true })
    await peer.start()
    browser = await ConsolePage.open(pathOf('chromium'), `${peer.rest}/`)
  })
  afterAll(async () => {
    await browser?.[Symbol.asyncDispose]()
    await cluster[Symbol.asyncDispose]()
  })

  const linkOf = async (...flags: string[]): Promise<string> =>
    /^http:\S+/m.exec((await tryCtl(peer, ...flags, 'console', '--print-only')).stderr)?.[0] ?? ''
  const sees = (text: string): Promise<void> => browser.page.getByText(text).first().waitFor()
  const logOut = (): Promise<void> => browser.page.getByRole('button', { name: 'Log out' }).click()

  it('opens logged in, without a secret on a command line or a new user', async () => {
    await sees('run ipfs-cluster-ctl console')
    const opened = join(peer.directory, 'opened')
    writeFileSync(opened, '')
    writeFileSync(join(peer.directory, 'xdg-open'), `#!/bin/sh\necho "$@" > ${opened}\n`, { mode: 0o755 })
    peer.env['PATH'] = `${peer.directory}:${process.env.PATH}`
    expect(await localCtl(peer, 'console')).toBe(`${peer.rest}/console/`)
    await until(async () => readFileSync(opened, 'utf8') !== '')
    const argument = readFileSync(opened, 'utf8').trim()
    expect(argument).toMatch(/^file:.*\/console-login\.html$/)
    expect(statSync(fileURLToPath(argument)).mode & 0o777).toBe(0o600)

    await browser.page.goto(argument)
    await sees('Local account (admin)')
    expect(browser.page.url()).toBe(`${peer.rest}/console/`)
    expect(await localCtl(peer, '--enc', 'json', 'user', 'ls')).toBe('')
    await logOut()
    await browser.page.goto(argument)
    await sees('This link was used or has expired')
  })

  it('logs an open tab in with the printed link, until the peer restarts', async () => {
    await browser.page.goto(await linkOf())
    await sees('Local account (admin)')
    await peer.stop()
    await peer.start()
    await sees('Your session has expired')
  })

  it('gives the browser of a user no more than their role', async () => {
    await localCtl(peer, 'user', 'add', 'alice')
    const token = await localCtl(peer, 'token', 'add', '--user', 'alice')
    for (const host of [[], ['--host', peer.rest]]) {
      await browser.page.goto(await linkOf(...host, '--token', token))
      await sees('alice (user)')
      await logOut()
    }
  })
})
