import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { variablesOf } from '../../packages/config/src/env.ts'
import { COMPONENTS } from '../../packages/config/src/layout.ts'
import { needs } from '../../scripts/jest/needs.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { mockIpfs } from '../harness/ipfs.ts'
import { Namespace } from '../harness/namespace.ts'
import { OUR_BINS, Peer } from '../harness/peer.ts'
import { until } from '../harness/until.ts'
import { LISTEN_FORMS, LISTEN_SETTINGS, tryListening } from './addresses.shared.ts'
import type { ListenForm } from './addresses.shared.ts'

const SECRET = '4d'.repeat(32)
const HOSTS = ['/ip4/127.0.0.1', '/ip6/::1', '/dns/localhost', '/dns4/localhost']
const ZONE = '/ip6zone/lo/ip6/::1'
const bothStacks = (port: number): string => `/ip4/127.0.0.1/tcp/${port},/ip6/::1/tcp/${port}`

/** Forms of an address to connect to, each with true if it works. Otherwise the output must name it. */
const PEER_FORMS: [string, boolean][] = [
  ...[...HOSTS, ZONE].map((host): [string, boolean] => [`${host}/tcp/7000`, true]),
  ['/dns4/localhost/tcp/7001/ws', true],
  ['/ip4/127.0.0.1/udp/7000/quic-v1', false],
  ['/dnsaddr/nowhere.invalid', false]
]
const httpForms = (port: number): [string, boolean][] => [
  ...HOSTS.map((host): [string, boolean] => [`${host}/tcp/${port}`, true]),
  [`/ip4/127.0.0.1/tcp/${port}/http`, true],
  [`/unixDIR/${port}`, true],
  [`${ZONE}/tcp/${port}`, false],
  [`/ip4/127.0.0.1/udp/${port}`, false]
]

const NODE_SETTINGS = ['CLUSTER_IPFSHTTP_NODEMULTIADDRESS', 'CLUSTER_IPFSPROXY_NODEMULTIADDRESS']
const ANNOUNCE_SETTINGS = ['CLUSTER_ANNOUNCEMULTIADDRESS', 'CLUSTER_IPFSNODE_ANNOUNCEMULTIADDRESS']

needs('namespaces').describe('listen addresses', () => {
  const forms = Object.keys(LISTEN_FORMS) as ListenForm[]

  it.each(Object.entries(LISTEN_SETTINGS))(
    'work or produce an error that names the address in %s',
    async (variable, working) => {
      const expected = Object.fromEntries(forms.map((form) => [form, working.includes(form) ? 'works' : 'refused']))
      expect(await tryListening(variable, forms, OUR_BINS)).toEqual(expected)
    }
  )
})

needs('namespaces').describe('other addresses', () => {
  const stack = new AsyncDisposableStack()
  let namespace: Namespace
  let ipfsPort: number
  let target: Peer

  async function newPeer(owner: AsyncDisposableStack, isEmbedded = false): Promise<Peer> {
    const directory = owner.use(temporaryDirectory()).path
    const peer = await Peer.init({
      directory,
      namespace,
      ...(!isEmbedded && { ipfsPort }),
      env: { CLUSTER_SECRET: SECRET }
    })
    return owner.adopt(peer, () => peer.killWithNode())
  }

  beforeAll(async () => {
    namespace = stack.use(await Namespace.open())
    ipfsPort = stack.adopt(await mockIpfs(namespace), (node) => node.stop()).port
    target = await newPeer(stack)
    Object.assign(target.env, {
      CLUSTER_LISTENMULTIADDRESS: `${bothStacks(7000)},/ip4/127.0.0.1/tcp/7001/ws`,
      CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS: `${bothStacks(7002)},/unix${target.directory}/7002`,
      CLUSTER_IPFSPROXY_LISTENMULTIADDRESS: `${bothStacks(7003)},/unix${target.directory}/7003`
    })
    await target.start()
  })
  afterAll(() => stack.disposeAsync())

  it('cover all settings', () => {
    const all = COMPONENTS.flatMap(({ section }) => [...variablesOf(section)]).filter(({ option }) =>
      /multiaddr/i.test(option.kind.allowed)
    )
    const covered = [
      ...Object.keys(LISTEN_SETTINGS),
      ...NODE_SETTINGS,
      ...ANNOUNCE_SETTINGS,
      'CLUSTER_PEERADDRESSES',
      'CLUSTER_NOANNOUNCEMULTIADDRESS'
    ]
    // The tests of the public network cover the first. The second is not used.
    const elsewhere = ['CLUSTER_IPFSNODE_BOOTSTRAP', 'CLUSTER_TRACING_JAEGERAGENTENDPOINT']
    expect(all.map(({ name }) => name).sort()).toEqual([...covered, ...elsewhere].sort())
  })

  it.each(httpForms(7002))('ctl --host %s', async (form, works) => {
    const { code, stdout, stderr } = await target.ctl('--host', form.replace('DIR', target.directory), 'id')
    expect(stdout + stderr).toContain(works ? target.id : form)
    expect(code === 0).toBe(works)
  })

  it.each(NODE_SETTINGS.flatMap((variable) => httpForms(7003).map((row) => [variable, ...row] as const)))(
    '%s=%s',
    async (variable, form, works) => {
      await using own = new AsyncDisposableStack()
      const peer = await newPeer(own)
      peer.env[variable] = form.replace('DIR', target.directory)
      if (!works) return await expect(peer.start()).rejects.toThrow(form)
      await peer.start()
      const { ID } = (await (await fetch(`${peer.ipfsProxy}/id`, { method: 'POST' })).json()) as { ID: string }
      expect((await peer.ctl('id')).stdout).toContain(ID)
    }
  )

  it.each(
    ['--bootstrap', 'peer_addresses', 'peerstore'].flatMap((place) => PEER_FORMS.map((row) => [place, ...row] as const))
  )('%s %s', async (place, form, works) => {
    await using own = new AsyncDisposableStack()
    const peer = await newPeer(own)
    const address = `${form}/p2p/${target.id}`
    if (place === 'peer_addresses') peer.env['CLUSTER_PEERADDRESSES'] = address
    if (place === 'peerstore') writeFileSync(join(peer.directory, 'peer/peerstore'), address)
    await peer.start('ready', place === '--bootstrap' ? [place, address] : [])
    if (!works) return await peer.daemon.waitFor(new RegExp(`(WARN|ERROR).*${form}`))
    await until(async () => (await peer.ctl('health', 'metrics', 'ping')).stdout.includes(target.id))
  })

  it.each(ANNOUNCE_SETTINGS)('%s announces every form', async (variable) => {
    await using own = new AsyncDisposableStack()
    const peer = await newPeer(own, true)
    const forms = [...PEER_FORMS.map(([form]) => form), '/dns6/example.org/tcp/443/wss', '/ip4/192.0.2.1/udp/1/quic']
    peer.env[variable] = forms.join()
    await peer.start()
    const { stdout } = await peer.ctl('id')
    expect(forms.filter((form) => !stdout.includes(`${form}/p2p/`))).toEqual([])
  })

  it('no_announce_multiaddress hides addresses and networks', async () => {
    await using own = new AsyncDisposableStack()
    const peer = await newPeer(own)
    peer.env['CLUSTER_LISTENMULTIADDRESS'] = `${bothStacks(7004)},/ip4/127.0.1.1/tcp/7004,/ip4/127.0.2.1/tcp/7004`
    peer.env['CLUSTER_NOANNOUNCEMULTIADDRESS'] = '/ip4/127.0.0.0/ipcidr/24,/ip6/::/ipcidr/64,/ip4/127.0.1.1/tcp/7004'
    await peer.start()
    expect((await peer.ctl('id')).stdout.match(/\S+\/tcp\/7004/g)).toEqual(['/ip4/127.0.2.1/tcp/7004'])
  })
})
