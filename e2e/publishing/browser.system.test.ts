/** A web application of another origin, with the cluster as its only infrastructure. */
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { build } from 'esbuild'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { chromium } from '../../scripts/tools/browser/index.ts'
import type { Browser, Page } from '../../scripts/tools/browser/index.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { runNginx } from '../harness/nginx.ts'
import { ctl, Peer } from '../harness/peer.ts'
import { until } from '../harness/until.ts'

const SVG = `<svg xmlns="http://www.w3.org/2000/svg" width="42" height="9"><script>localStorage.ran = 1</script></svg>`

/** The options are those of the guide. */
const APP = `<!doctype html><script type="module">
import { createVerifiedFetch } from './verified-fetch.js'
window.widthOf = async (router, url) => {
  const verifiedFetch = await createVerifiedFetch({
    gateways: [],
    routers: [router],
    libp2pConfig: { addresses: { listen: [] }, peerDiscovery: [], transports: [], services: {} }
  })
  const response = await verifiedFetch(url, { signal: AbortSignal.timeout(30_000) })
  if (!response.ok) throw new Error('status ' + response.status)
  const image = document.body.appendChild(new Image())
  image.src = URL.createObjectURL(await response.blob())
  await image.decode()
  return image.naturalWidth
}
window.embed = (tag, src) => new Promise((resolve) => {
  const element = Object.assign(document.createElement(tag), { src, onload: () => resolve(true), onerror: () => resolve(false) })
  document.body.append(element)
})
window.upload = async (proxy, token) => {
  const body = new FormData()
  body.append('file', new Blob(['from a browser']), 'note.txt')
  const response = await fetch(proxy + '/add', { method: 'POST', headers: { Authorization: 'Bearer ' + token }, body })
  return response.ok ? (await response.json()).Hash : response.status
}
</script>`

needs('chromium', 'nginx', 'openssl', 'verified-fetch').describe('a page of another origin', () => {
  const resources = new AsyncDisposableStack()
  const { path } = resources.use(temporaryDirectory())
  let peer: Peer
  let browser: Browser
  let app: string
  let gateway: string
  let album: string

  async function open(url: string): Promise<Page> {
    const page = await browser.newPage({ ignoreHTTPSErrors: true })
    await page.goto(url)
    return page
  }

  beforeAll(async () => {
    const entryPoints = [join(dirname(pathOf('verified-fetch')), 'browser.mjs')]
    await build({ entryPoints, outfile: join(path, 'verified-fetch.js'), bundle: true, format: 'esm' })
    writeFileSync(join(path, 'index.html'), APP)
    const site = `root ${path}; types { text/html html; text/javascript js; }`
    app = `http://localhost:${await runNginx((listen) => `server { listen ${listen}; ${site} }`, resources)}`

    const env = {
      CLUSTER_IPFSPROXY_CORSALLOWEDORIGINS: app,
      CLUSTER_IPFSPROXY_BASICAUTHCREDENTIALS: 'ops:secret',
      CLUSTER_IPFSNODE_GATEWAY_CROSSORIGIN: 'true'
    }
    peer = await Peer.init({ directory: path, env })
    resources.defer(() => peer.dispose())
    await peer.start()
    const files = ['image', 'image.svg'].map((name) => join(path, name))
    for (const file of files) writeFileSync(file, SVG)
    album = await ctl(peer, ['add', '-Q', '-w', '--wait', ...files])

    const key = join(path, 'key.pem')
    const cert = join(path, 'cert.pem')
    const request = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=gateway.test'.split(' ')
    execFileSync('openssl', [...request, '-keyout', key, '-out', cert], { stdio: 'ignore' })
    const proxy = `ssl_certificate ${cert}; ssl_certificate_key ${key};
      location / {
        proxy_pass ${peer.gateway};
        proxy_set_header Host $http_host;
        proxy_set_header X-Forwarded-For $remote_addr;
        proxy_set_header X-Forwarded-Proto https;
      }`
    gateway = `https://gateway.test:${await runNginx((listen) => `server { listen ${listen} ssl; ${proxy} }`, resources)}`
    const args = [
      '--no-sandbox',
      '--host-resolver-rules=MAP *.test 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE localhost, EXCLUDE 127.0.0.1'
    ]
    browser = resources.use(
      await chromium.launch({ executablePath: pathOf('chromium'), args, env: { ...process.env, LD_PRELOAD: '' } })
    )
    await until(async () => (await fetch(`${peer.rest}/health/ready`)).ok)
  })
  afterAll(() => resources.disposeAsync())

  it('finds and loads an image with verified-fetch', async () => {
    const page = await open(app)
    const urls: string[] = []
    page.on('request', (request) => urls.push(request.url()))
    page.on('websocket', (socket) => urls.push(socket.url()))
    expect(await page.evaluate(`widthOf('${gateway}', 'ipfs://${album}/image.svg')`)).toBe(42)
    expect(urls.filter((url) => !url.startsWith(gateway) && !url.startsWith('blob:'))).toEqual([])
    expect(urls[0]).toContain('/routing/v1/providers/')
  })

  it('rejects a block that was changed on the way', async () => {
    const page = await open(app)
    const headers = { 'access-control-allow-origin': '*', 'content-type': 'application/vnd.ipld.raw' }
    let isChanged = false
    await page.route(`${gateway}/ipfs/*`, async (route) => {
      isChanged = true
      await route.fulfill({ headers, body: SVG })
    })
    await expect(page.evaluate(`widthOf('${gateway}', 'ipfs://${album}/image.svg')`)).rejects.toThrow('status 50')
    expect(isChanged).toBe(true)
  })

  it('cannot run a script of stored content on the origin of the API', async () => {
    const page = await open(`${peer.gateway}/ipfs/${album}/image`)
    expect(await page.evaluate('localStorage.ran')).toBe('1')
    for (const query of ['', '?filename=a.html', '?filename=a.xhtml'])
      await page.goto(`${peer.rest}/content/${album}/image${query}`)
    await page.goto(`${peer.rest}/version`)
    expect(await page.evaluate('localStorage.ran')).toBeUndefined()
  })

  it('gets nothing from a private gateway, unlike from an open one', async () => {
    const env = { CLUSTER_IPFSNODE_GATEWAY_ALLOWEDHOSTS: 'closed.test' }
    const closed = await Peer.init({ directory: join(path, 'closed'), env })
    resources.defer(() => closed.dispose())
    await closed.start()
    const files = Object.entries({
      'image.svg': SVG,
      'code.js': '1',
      'page.html': '<!doctype html><img src=image.svg><script>document.title = "ran"</script>'
    }).map(([name, text]) => (writeFileSync(join(path, name), text), join(path, name)))
    const add = async (to: Peer): Promise<string> =>
      `${to.gateway}/ipfs/${(await to.ctl('add', '-Q', '-w', '--wait', ...files)).stdout.trim()}`
    const attempt = async (root: string): Promise<Record<string, boolean>> => {
      const page = await open(app)
      const fetched = await page.evaluate<boolean>(`fetch('${root}/code.js').then(({ ok }) => ok, () => false)`)
      const image = await page.evaluate<boolean>(`embed('img', '${root}/image.svg')`)
      const script = await page.evaluate<boolean>(`embed('script', '${root}/code.js')`)
      await page.evaluate(`embed('iframe', '${root}/page.html')`)
      const frame = (await page.frames()[1]?.locator('img').count()) === 1
      // A link opens the document with its images.
      await page.evaluate(`location = '${root}/page.html'`)
      await page.waitForURL(`${root}/page.html`)
      expect(await page.evaluate('document.images[0].naturalWidth')).toBe(42)
      const storedScript = (await page.title()) === 'ran'
      const rebound = (await page.goto(`${root.replace(/\/\/[^:]+/, '//rebound.test')}/code.js`))?.ok() === true
      return { fetched, image, script, frame, storedScript, rebound }
    }
    expect(Object.values(await attempt(await add(peer)))).not.toContain(false)
    const root = await add(closed)
    // Browsers send `Sec-Fetch-Site` to the first host only.
    for (const host of ['127.0.0.1', 'closed.test']) {
      const results = await attempt(root.replace('127.0.0.1', host))
      expect(Object.keys(results).filter((way) => results[way])).toEqual([])
    }
  })

  it('uploads through the proxy with a token', async () => {
    await ctl(peer, 'user add alice')
    const token = await ctl(peer, 'token add --user alice --scope add-only')
    const page = await open(app)
    const cid = await page.evaluate<string>(`upload('${peer.ipfsProxy}', '${token}')`)
    expect(await (await fetch(`${peer.gateway}/ipfs/${cid}`)).text()).toBe('from a browser')
    expect(await page.evaluate(`upload('${peer.ipfsProxy}', 'wrong')`)).toBe(401)
    const other = await open(app.replace('localhost', '127.0.0.1'))
    await expect(other.evaluate(`upload('${peer.ipfsProxy}', '${token}')`)).rejects.toThrow('Failed to fetch')
  })
})
