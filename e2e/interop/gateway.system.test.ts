/** Sends the same requests to Kubo's gateway and to that of a built peer. The reference lists the differences for users. */
import { hash } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { request } from 'node:http'
import type { IncomingMessage } from 'node:http'
import { dirname, join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { runDns } from '../harness/dns.ts'
import { startKubo } from '../harness/ipfs.ts'
import type { Kubo } from '../harness/ipfs.ts'
import { Namespace } from '../harness/namespace.ts'
import { Peer } from '../harness/peer.ts'
import { until } from '../harness/until.ts'
import { EXTENSIONS, FORMATS, SITES } from './gateway-corpus.shared.ts'

const EMPTY_DIRECTORY = 'QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn'
const TEXT = 'text/plain; charset=utf-8'
const INLINE = 'bafkqaalb'
/** A reverse proxy adds this header, which makes the default gateway serve only pinned content. */
const PUBLIC = { 'x-forwarded-for': '192.0.2.1' }

type Files = Readonly<Record<string, string | Buffer>>
type Probe = readonly [label: string, path: string, headers?: Record<string, string>]

/** The status, and the target of a redirect or the content type and body of a file. */
async function describeResponse(gateway: string, [, path, headers]: Probe): Promise<string> {
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    request(gateway, { path, headers, agent: false }, resolve).on('error', reject).end()
  })
  const body = await buffer(response)
  const {
    statusCode,
    headers: { location, etag, 'content-type': type }
  } = response
  if (location !== undefined)
    return `${statusCode} ${decodeURI(location).replace(/^\w+:/, (scheme) => scheme.toLowerCase())}`
  // Error messages and listings have no common wording, and nothing depends on the type of an empty file.
  if (etag === undefined || etag.includes('DirIndex') || body.length === 0) return String(statusCode)
  return `${statusCode} ${type?.toLowerCase()} #${hash('sha256', body).slice(0, 8)}`
}

needs('namespaces', 'kubo').describe("the gateway, compared with Kubo's", () => {
  const resources = new AsyncDisposableStack()
  const home = resources.use(temporaryDirectory()).path
  const denylist = join(home, '.config/ipfs/denylists/test.deny')
  let namespace: Namespace
  let kubo: Kubo
  let peer: Peer

  beforeAll(async () => {
    namespace = resources.use(await Namespace.open())
    mkdirSync(dirname(denylist), { recursive: true })
    writeFileSync(denylist, `/ipfs/${EMPTY_DIRECTORY}\n`)
    const env = { CLUSTER_IPFSNODE_PROFILE: 'online', CLUSTER_IPFSNODE_GATEWAY_SUBDOMAINHOSTS: 'localhost' }
    peer = resources.adopt(await Peer.init({ directory: home, namespace, env }), (each) => each.dispose())
    const localhost = { Paths: ['/ipfs', '/ipns'], UseSubdomains: true, DeserializedResponses: true }
    const config = { 'Gateway.NoFetch': true, 'Gateway.PublicGateways': { localhost } }
    ;[kubo] = await Promise.all([startKubo(pathOf('kubo'), home, namespace, config), peer.start()])
    resources.defer(() => kubo.stop())
    await until(async () => (await fetch(`${peer.rest}/health/ready`)).ok)
  })
  afterAll(() => resources.disposeAsync())

  /** Adds a directory to both. @returns the CIDs by path, with the root under the empty path */
  async function add(files: Files, pin = true): Promise<Map<string, string>> {
    const outputs = await Promise.all(
      [kubo.rpc, pin ? peer.ipfsProxy : peer.ipfsRpc].map(async (api) => {
        const body = new FormData()
        for (const [path, content] of Object.entries(files)) {
          const bytes = new Uint8Array(Buffer.from(content))
          if (path.endsWith('/'))
            body.append('file', new Blob([], { type: 'application/x-directory' }), path.slice(0, -1))
          else body.append('file', new Blob([bytes]), encodeURIComponent(path))
        }
        const url = `${api}/add?cid-version=1&wrap-with-directory=true&pin=${pin}`
        const lines = (await (await fetch(url, { method: 'POST', body })).text()).trim().split('\n')
        const added = lines.map((line) => JSON.parse(line) as { Name: string; Hash: string })
        return new Map(added.map(({ Name, Hash }) => [Name, Hash]))
      })
    )
    expect(outputs[1]).toEqual(outputs[0])
    return outputs[0] ?? new Map()
  }

  /** @returns both responses by label, where they differ */
  async function differences(probes: readonly Probe[]): Promise<Record<string, { kubo: string; ours: string }>> {
    const found: Record<string, { kubo: string; ours: string }> = {}
    for (const probe of probes) {
      const theirs = await describeResponse(kubo.gateway, probe)
      const ours = await describeResponse(peer.gateway, probe)
      if (theirs !== ours) found[probe[0]] = { kubo: theirs.replace(/ #.*/, ''), ours: ours.replace(/ #.*/, '') }
    }
    return found
  }

  it('detects formats by CID and by name', async () => {
    const named = Object.fromEntries(EXTENSIONS.map((extension) => [`file.${extension}`, `text of ${extension}`]))
    const cids = await add({ ...FORMATS, ...named })
    const root = `/ipfs/${cids.get('')}`
    expect(await describeResponse(peer.gateway, ['', `/ipfs/${cids.get('svg')}`])).toContain('200 image/svg+xml')
    // Kubo has sent both the old and the registered type of Matroska.
    expect(await describeResponse(peer.gateway, ['', `/ipfs/${cids.get('mkv')}`])).toContain('200 video/x-matroska')
    const formats = Object.keys(FORMATS).filter((name) => name !== 'mkv')
    expect(
      await differences([
        ...formats.map((name): Probe => [name, `/ipfs/${cids.get(name)}`]),
        ...Object.keys(named).map((name): Probe => [name, `${root}/${name}`]),
        ['no extension', `${root}/svg`],
        ['a range', `/ipfs/${cids.get('mp4')}`, { range: 'bytes=0-3' }],
        ['a later range', `/ipfs/${cids.get('mp4')}`, { range: 'bytes=100-' }],
        ['filename of a CID', `/ipfs/${cids.get('text')}?filename=a.css`],
        ['filename of a path', `${root}/file.png?filename=a.html`]
      ])
    ).toEqual({
      // We detect no tables or programming languages. Browsers display them as text, instead of saving them.
      csv: { kubo: '200 text/csv', ours: `200 ${TEXT}` },
      // We detect more.
      'a later range': { kubo: '206 application/octet-stream', ours: '206 video/mp4' },
      'svg with a byte order mark': { kubo: '200 text/xml; charset=utf-8', ours: '200 image/svg+xml' },
      // A link must not run any file of a site as HTML.
      'filename of a path': { kubo: '200 text/html', ours: '200 image/png' }
    })
  })

  it('applies _redirects', async () => {
    const probes: Probe[] = []
    for (const [name, [_redirects, ...paths]] of Object.entries(SITES)) {
      const pages = { '404.html': '<p>missing', 'app/': '', 'app/index.html': '<p>app', 'index.html': '<p>home' }
      const host = `${(await add({ ...pages, _redirects })).get('')}.ipfs.localhost`
      probes.push(...paths.map((path): Probe => [`${name} ${path}`, path, { host }]))
    }
    expect(await differences(probes)).toEqual({
      // Neither is a proxy. The fault is not that of the client.
      'proxy rules /api/users': { kubo: '400', ours: '500' },
      'proxy rules /gone': { kubo: '400', ours: '500' },
      // A rewrite keeps the URL.
      'rewrites /app/route': { kubo: '301 /app/route/', ours: '200 text/html' },
      // The specification lets the parameters of the request override those of the rule.
      'targets /c?x=2': { kubo: '301 /?x=1&x=2', ours: '301 /?x=2' }
    })
  })

  it('parses DNSLink records', async () => {
    const cids = await add({ a: 'a', b: 'b', ['c'.repeat(250)]: 'c' })
    const root = cids.get('')
    const a = cids.get('a') ?? ''
    const b = cids.get('b')
    const records = {
      plain: [`dnslink=/ipfs/${a}`],
      path: [`dnslink=/ipfs/${root}/b`],
      slash: [`dnslink=/ipfs/${a}/`],
      dots: [`dnslink=/ipfs/${root}/x/../b`],
      long: [`dnslink=/ipfs/${root}/${'c'.repeat(250)}`],
      chain: ['dnslink=/ipns/plain.example'],
      loop: ['dnslink=/ipns/loop.example'],
      unrelated: ['v=spf1 -all', 'dnslink=/hyper/abc', `dnslink=/ipfs/${a}`],
      malformed: ['dnslink=/ipfs/TODO', `dnslink=/ipfs/${a}`],
      two: [`dnslink=/ipfs/${a}`, `dnslink=/ipfs/${b}`],
      mixed: [`dnslink=/ipfs/${a}`, 'dnslink=/ipns/plain.example'],
      'no-key': [`/ipfs/${a}`],
      'no-namespace': [`dnslink=${a}`],
      bare: [a],
      ipld: [`dnslink=/ipld/${a}`],
      capitals: [`DNSLINK=/ipfs/${a}`],
      spaces: [`dnslink= /ipfs/${a} `],
      url: [`dnslink=ipfs://${a}`]
    }
    const zone = Object.entries(records).map(([name, texts]) => [`_dnslink.${name}.example`, texts] as const)
    await runDns(namespace, { ...Object.fromEntries(zone), 'apex.example': records.plain }, resources)
    const probes = [...Object.keys(records), 'apex', 'missing'].flatMap((name): Probe[] => [
      [name, `/ipns/${name}.example`],
      [`host ${name}`, '/', { host: `${name}.example` }]
    ])
    expect(await describeResponse(peer.gateway, ['', '/ipns/chain.example'])).toContain('200')
    // Our status distinguishes a missing record from an unusable one.
    const failing = (ours: string, ...labels: string[]) => labels.map((label) => [label, { kubo: '500', ours }])
    expect(await differences(probes)).toEqual(
      Object.fromEntries([
        ...failing('404', 'apex', 'capitals', 'ipld', 'missing', 'spaces', 'url'),
        ...failing('502', 'two', 'mixed', 'loop', 'host loop')
      ])
    )
  })

  it('applies denylists', async () => {
    const names = ['block', 'hashed', 'exact', 'prefix-a', 'prefix-allowed', 'with space', 'other']
    const cids = await add({
      ...Object.fromEntries(names.map((name) => [name, `deny ${name}`])),
      empty: '',
      'uploads/': ''
    })
    const whole = (await add({ file: 'deny everything' })).get('')
    const root = `/ipfs/${cids.get('')}`
    const rules = [
      ...[`/ipfs/${cids.get('empty')}`, `//${hash('sha256', `${cids.get('hashed')}/`)}`, `/ipfs/${whole}/*`],
      ...[`${root}/exact`, `${root}/prefix*`, `!${root}/prefix-allowed`, `${root}/with%20space`],
      `/ipfs/${cids.get('block')} reason:test`
    ]
    writeFileSync(denylist, rules.map((rule) => `${rule}\n`).join(''), { flag: 'a' })
    for (const gateway of [kubo.gateway, peer.gateway])
      await until(async () => (await describeResponse(gateway, ['', `/ipfs/${cids.get('block')}`])) === '410')
    const probes = [...names, 'empty', 'uploads'].flatMap((name): Probe[] => [
      [`path ${name}`, `${root}/${encodeURIComponent(name)}${name === 'uploads' ? '/' : ''}`],
      [`block ${name}`, `/ipfs/${cids.get(name)}?format=raw`]
    ])
    probes.push(['root', `${root}/`], ['wildcard', `/ipfs/${whole}/file`], ['wildcard root', `/ipfs/${whole}/`])
    // We also deny a block at the end of a path.
    const stricter = { kubo: `200 ${TEXT}`, ours: '410' }
    expect(await differences(probes)).toEqual({ 'path block': stricter, 'path hashed': stricter })
  })

  it('serves pinned content as Kubo does with NoFetch', async () => {
    const cids = await add({
      'album/': '',
      'album/photo': 'photo',
      large: Buffer.alloc(600_000, 'large'),
      note: 'note'
    })
    const cached = (await add({ file: 'only cached' }, false)).get('file')
    const absent = 'bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy'
    const onlyIfCached = { ...PUBLIC, 'cache-control': 'only-if-cached' }
    const unknown = { kubo: `200 ${TEXT}`, ours: '404' }
    const byCid = (label: string, name: string, rest = ''): Probe => [label, `/ipfs/${cids.get(name)}${rest}`, PUBLIC]
    await until(async () => (await fetch(`${peer.rest}/allocations/${cids.get('')}`)).ok)
    expect(
      await differences([
        byCid('a file before its directory', 'note'),
        byCid('a block before its directory', 'note', '?format=raw'),
        byCid('the listing', '', '/'),
        byCid('a link of the listing', 'note', '?filename=note'),
        byCid('a file of several blocks', 'large'),
        byCid('a subdirectory', 'album', '/'),
        byCid('a path in it', 'album', '/photo'),
        byCid('a link of its listing', 'album/photo'),
        ['its subdomain', '/photo', { ...PUBLIC, host: `${cids.get('album')}.ipfs.localhost` }],
        ['a cached file', `/ipfs/${cached}`, PUBLIC],
        ['an inline file', `/ipfs/${INLINE}`, PUBLIC],
        ['the probe', '/ipfs/bafkqaaa', PUBLIC],
        ['an absent file', `/ipfs/${absent}`, PUBLIC],
        ['an absent block', `/ipfs/${absent}?format=raw`, PUBLIC],
        ['an absent file, only if cached', `/ipfs/${absent}`, onlyIfCached],
        ['a pin, only if cached', `/ipfs/${cids.get('')}/note`, onlyIfCached]
      ])
    ).toEqual({
      // There is no index from blocks to pins.
      'a file before its directory': unknown,
      // The operator has not published these.
      'a cached file': unknown,
      'an inline file': unknown
    })
    await fetch(`${peer.rest}/pins/${cids.get('')}`, { method: 'DELETE' })
    expect(await describeResponse(peer.gateway, byCid('', 'album/photo'))).toBe('404')
  })
})
