import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { cidToText } from '@ipfs-cluster/api'
import type { AddParams } from '@ipfs-cluster/api'
import type { ClusterClient } from '@ipfs-cluster/client'
import { browserClient } from '@ipfs-cluster/client/browser'
import type { CID } from 'multiformats/cid'
import { pathOf } from '../../scripts/jest/needs.ts'
import type { Locator, Page } from '../../scripts/tools/browser/index.ts'
import { TestCluster } from '../harness/cluster.ts'
import { ConsolePage } from '../harness/console-page.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { LONG_TRASH_RETENTION, NO_REPAIR } from '../harness/safeguards.ts'
import { until } from '../harness/until.ts'

const ROOT = { username: 'root', password: 'secret' }

/** A cluster with a password, and an administrator's browser at the console of its first peer. */
export class Site implements AsyncDisposable {
  // Without repair, the screens keep showing the pins of a peer that is down.
  readonly cluster = new TestCluster({
    env: { CLUSTER_RESTAPI_BASICAUTHCREDENTIALS: 'root:secret', ...LONG_TRASH_RETENTION, ...NO_REPAIR }
  })
  browser!: ConsolePage
  api!: ClusterClient

  get page(): Page {
    return this.browser.page
  }

  get dialog(): Locator {
    return this.page.getByRole('dialog').last()
  }

  async start(peers: number): Promise<void> {
    for (let n = 0; n < peers; n++) await this.cluster.make(OUR_BINS, { ipfsPort: undefined })
    // `joinAll` reads the metrics without credentials.
    for (const peer of this.cluster.peers) await this.cluster.join(peer)
    this.api = this.clientWith(ROOT)
    await until(async () => (await this.api.metrics('freespace')).length === peers)
    this.browser = await ConsolePage.open(pathOf('chromium'), `${this.cluster.at(0).rest}/`)
    await this.logIn()
  }

  clientWith(auth: typeof ROOT | { token: string }, index = 0): ClusterClient {
    return browserClient({ host: new URL(this.cluster.at(index).rest), auth })
  }

  /** @param token - by default, the administrator logs in with the password */
  async logIn(token?: string): Promise<void> {
    await this.page.getByLabel('Username').fill(token === undefined ? ROOT.username : '')
    await this.page.getByLabel('Password or token', { exact: true }).fill(token ?? ROOT.password)
    await this.button('Log in').click()
    await this.page.getByLabel('Username').waitFor({ state: 'detached' })
  }

  async logInAs(token?: string): Promise<void> {
    await this.button('Log out').click()
    await this.logIn(token)
  }

  sessionToken(): Promise<string> {
    return this.page.evaluate('sessionStorage.getItem("ipfs-cluster.token")')
  }

  /** Opens a screen afresh, without loading the page again. */
  async open(route: string): Promise<void> {
    await this.page.evaluate(`location.hash = '#/pin/none'`)
    await this.shows('This is not a valid CID.')
    await this.page.evaluate(`location.hash = ${JSON.stringify(`#/${route}`)}`)
    await this.page.getByText('This is not a valid CID.').waitFor({ state: 'detached' })
  }

  button(name: string, scope: Locator | Page = this.page): Locator {
    return scope.getByRole('button', { name, exact: true })
  }

  submit(name: string): Promise<void> {
    return this.button(name, this.dialog).click()
  }

  shows(text: string | RegExp): Promise<void> {
    return this.page.getByText(text).first().waitFor()
  }

  async closeNotices(): Promise<void> {
    await this.page.evaluate(`document.querySelectorAll('.notices [aria-label=Close]').forEach((each) => each.click())`)
  }

  /** Adds a file whose content is its name, and waits until it is stored. */
  async add(name: string, params: Partial<AddParams> = {}): Promise<CID> {
    const entries = [{ type: 'file', name: 'file', content: Buffer.from(name) }] as const
    const [output] = await Array.fromAsync(this.api.add(entries, { name, ...params }))
    const cid = output!.cid!
    const isDone = ({ status }: { status: string }): boolean => /^(pinned|remote)$/.test(status)
    await until(async () => Object.values((await this.api.status(cid)).peerMap).every(isDone))
    return cid
  }

  async deploy(alias: string, files: Record<string, string>): Promise<CID> {
    const entries = Object.entries(files).map(
      ([path, text]) => ({ type: 'file', name: `root/${path}`, content: Buffer.from(text) }) as const
    )
    await Array.fromAsync(this.api.add(entries, { alias: { name: alias } }))
    await until(async () => (await this.api.aliases.get(alias)).versions[0]?.state === 'current')
    return (await this.api.aliases.get(alias)).cid!
  }

  /** Reads the newest version of an alias from the IPFS node. An empty directory has the text `(empty)`. */
  async filesOf(alias: string): Promise<Record<string, string>> {
    const peer = this.cluster.at(0)
    const read = async (cid: string, prefix: string): Promise<[string, string][]> => {
      const { Objects } = (await (await peer.callNode(`ls?arg=${cid}`)).json()) as {
        Objects: [{ Links: { Name: string; Hash: string; Type: number }[] }]
      }
      const entries = Objects[0].Links.map(async ({ Name, Hash, Type }): Promise<[string, string][]> => {
        if (Type === 1) return read(Hash, `${prefix}${Name}/`)
        return [[prefix + Name, await (await peer.callNode(`cat?arg=${Hash}`)).text()]]
      })
      return entries.length === 0 ? [[prefix, '(empty)']] : (await Promise.all(entries)).flat()
    }
    await until(async () => (await this.api.aliases.get(alias)).versions[0]?.state === 'current')
    return Object.fromEntries(await read(cidToText((await this.api.aliases.get(alias)).cid!), ''))
  }

  async versionCount(alias: string): Promise<number> {
    return (await this.api.aliases.get(alias)).versions.length
  }

  /** Writes files below the directory of the first peer. A path with a final slash is a directory. */
  write(files: Record<string, string>): string[] {
    return Object.entries(files).map(([name, text]) => {
      const path = join(this.cluster.at(0).directory, 'files', name)
      mkdirSync(name.endsWith('/') ? path : dirname(path), { recursive: true })
      if (!name.endsWith('/')) writeFileSync(path, text)
      return path
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.browser?.[Symbol.asyncDispose]()
    await this.cluster[Symbol.asyncDispose]()
  }
}
