import { execFile, execFileSync, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, it } from '@jest/globals'
import { parse, parseAllDocuments } from 'yaml'
import { needs } from '../../scripts/jest/needs.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { Machines } from '../harness/machines.ts'
import type { Container } from '../harness/pod.ts'
import { Pod } from '../harness/pod.ts'
import { until } from '../harness/until.ts'

const CHART = join(import.meta.dirname, '../../deploy/helm/ipfs-cluster')
/** Also what a Helm without a cluster would not know by itself. */
const RELEASE = ['films', CHART, '--namespace', 'media', '--kube-version', '1.37']

const API_SECRET = 'films-ipfs-cluster-api'
const PROXY = ['ipfsProxy=true', 'networkPolicy.proxyFrom[0].podSelector.matchLabels.app=web']
const FOLLOWERS = ['networkPolicy.peersFrom[0].ipBlock.cidr=10.0.0.0/8']
const GATEWAY = [
  ...['ipfs.embedded=true', 'gateway.enabled=true', 'gateway.hosts.www\\.test=alias:www'],
  ...['gateway.subdomainHosts[0]=cids.test', 'gateway.ingress.enabled=true', 'gateway.ingress.tlsSecret=tls']
]

/** Values of installations that the chart is for. */
const INSTALLATIONS: Readonly<Record<string, readonly string[]>> = {
  default: [],
  embedded: ['ipfs.embedded=true'],
  gateway: GATEWAY,
  'metrics and backups': ['metrics.enabled=true', 'metrics.dashboard.enabled=true', 'backup.enabled=true'],
  raft: ['consensus=raft', 'raft.firstPod=1'],
  'a single peer': ['replicas=1', 'topologySpreadConstraints=null'],
  'existing secrets': ['existingSecret=mine', 'api.existingSecret=users', 'pinningService=true', ...PROXY],
  'no password': ['api.auth=false', ...FOLLOWERS, 'trustedPeers={12D3KooWa,12D3KooWb}'],
  'the outside': [
    'ingress.enabled=true',
    'ingress.host=films.example.org',
    'ingress.tlsSecret=tls',
    'ipfs.profile=server'
  ],
  // Words that mean something else in YAML.
  'names of any form': [
    ...['ingress.enabled=true', 'ingress.host=*.example.org', 'ingress.className=on', 'ingress.tlsSecret=on'],
    ...['existingSecret=on', 'api.existingSecret=on', 'ipfs.profile=on', "image.tag=it's", 'clusterDomain=a: b']
  ]
}

interface Manifest {
  readonly kind: string
  readonly metadata: { readonly name: string }
  readonly data?: Readonly<Record<string, string>>
  readonly spec: {
    readonly replicas: number
    readonly ingress?: object[]
    readonly template: { readonly spec: { containers: Container[] } }
  }
}

function render(values: readonly string[]): string {
  const set = values.flatMap((value) => ['--set', value])
  return execFileSync('helm', ['template', ...RELEASE, ...set], { encoding: 'utf8' })
}

function manifests(values: readonly string[]): Manifest[] {
  return parseAllDocuments(render(values)).map((document) => document.toJS() as Manifest)
}

function secretValue(all: readonly Manifest[], name: string, key: string): string {
  const found = all.find(({ kind, metadata }) => kind === 'Secret' && metadata.name === name)
  return Buffer.from(found?.data?.[key] ?? '', 'base64').toString()
}

/** Renders the Secrets of the chart against a fake Kubernetes API in which every Secret exists and has the given data. */
async function renderWithSecrets(data: object): Promise<Manifest[]> {
  const resource = { name: 'secrets', kind: 'Secret', namespaced: true, verbs: ['get'] }
  const documents: Record<string, object> = {
    '/version': { major: '1', minor: '37', gitVersion: 'v1.37.0' },
    '/api': { kind: 'APIVersions', versions: ['v1'] },
    '/apis': { kind: 'APIGroupList', groups: [] },
    '/api/v1': { kind: 'APIResourceList', groupVersion: 'v1', resources: [resource] }
  }
  await using server = createServer(({ url = '' }, response) => {
    const document = documents[url.replace(/\?.*/, '')] ?? { apiVersion: 'v1', kind: 'Secret', data }
    response.writeHead(200, { 'Content-Type': 'application/json' }).end(JSON.stringify(document))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const api = `--kube-apiserver=http://127.0.0.1:${(server.address() as AddressInfo).port}`
  // The fake API knows no other kinds.
  using chart = temporaryDirectory()
  cpSync(CHART, chart.path, { recursive: true, filter: (path) => !/templates\/(?!.*secret).*\.yaml$/.test(path) })
  const flags = ['--dry-run=server', '--is-upgrade', '--disable-openapi-validation', api]
  const { stdout } = await promisify(execFile)('helm', ['template', 'films', chart.path, ...flags])
  return parseAllDocuments(stdout).map((document) => document.toJS() as Manifest)
}

/** Variables of the containers of a pod, as `NAME=value`. */
function variables(values: readonly string[]): string[] {
  const containers = manifests(values).find(({ kind }) => kind === 'StatefulSet')?.spec.template.spec.containers ?? []
  return containers.flatMap(({ env }) => env.map(({ name, value = '' }) => `${name}=${value}`))
}

it('the appVersion of the Helm chart matches the release', () => {
  const { version } = JSON.parse(readFileSync(join(CHART, '../../../lerna.json'), 'utf8')) as { version: string }
  expect(parse(readFileSync(join(CHART, 'Chart.yaml'), 'utf8'))).toMatchObject({ version, appVersion: version })
})

needs('helm').describe('the Helm chart', () => {
  it('passes helm lint', () => {
    const { status, stdout } = spawnSync('helm', ['lint', '--strict', CHART], { encoding: 'utf8' })
    expect([status, stdout]).toEqual([0, expect.stringContaining('0 chart(s) failed')])
  })

  it.each([
    'replica=3',
    'consensus=paxos',
    'ingress.enabled=true',
    'gateway.enabled=true',
    'gateway.ingress.enabled=true',
    'env[0].value=2',
    'consensus=raft,raft.firstPod=3',
    'metrics.dashboard.enabled=true',
    'backup.keep=0',
    'repair.after=soon',
    'limits.storagePercent=101',
    'limits.storage=lots'
  ])('refuses %s', (value) => {
    expect(() => render([value])).toThrow()
  })

  it.each([
    [[], 'false', '10m'],
    [['ipfs.embedded=true'], 'false', '10m'],
    [['repair.enabled=false', 'repair.after=1h30m'], 'true', '1h30m'],
    [['env[0].name=CLUSTER_REPAIR_AFTER', 'env[0].value=5m'], 'false', '5m']
  ])('configures repair for %j', (values, isDisabled, after) => {
    expect(variables(values).filter((each) => /REPINNING|REPAIR/.test(each))).toEqual([
      `CLUSTER_DISABLEREPINNING=${isDisabled}`,
      `CLUSTER_REPAIR_AFTER=${after}`
    ])
  })

  it('keeps trash for a day by default', () => {
    expect(variables([])).toContain('CLUSTER_TRASHRETENTION=24h')
    expect(variables(['trashRetention=0s'])).toContain('CLUSTER_TRASHRETENTION=0s')
  })

  it.each([
    [[], 90 * 2 ** 30],
    [['ipfs.persistence.size=1.5T'], 1.35e12],
    [['ipfs.persistence.size=2Ti', 'limits.storagePercent=50'], 2 ** 40],
    [['limits.storage=450Gi'], 450 * 2 ** 30]
  ])('gives the peer and Kubo the same storage limit for %j', (values, bytes) => {
    expect(variables(values)).toEqual(
      expect.arrayContaining([`CLUSTER_LIMITS_STORAGE=${bytes}B`, `IPFS_STORAGE_MAX=${bytes}B`])
    )
  })

  it('derives the storage limit of the embedded node from the volume of the peer', () => {
    expect(variables(['ipfs.embedded=true'])).toContain(`CLUSTER_LIMITS_STORAGE=${9 * 2 ** 30}B`)
  })

  it('exposes the gateway for pinned content, apart from the APIs', () => {
    expect(variables(GATEWAY)).toEqual(
      expect.arrayContaining([
        'CLUSTER_IPFSNODE_GATEWAYMULTIADDRESS=/ip4/0.0.0.0/tcp/8080',
        'CLUSTER_IPFSNODE_GATEWAY_SERVE=pinned',
        'CLUSTER_IPFSNODE_GATEWAY_HOSTS=www.test:alias:www'
      ])
    )
    const all = manifests(GATEWAY)
    expect(all.filter(({ metadata }) => metadata.name.endsWith('-gateway'))).toMatchObject([
      { kind: 'Service', spec: { ports: [{ port: 8080 }] } },
      { kind: 'Ingress', spec: { rules: [{ host: '*.ipfs.cids.test' }, { host: 'cids.test' }, { host: 'www.test' }] } }
    ])
    expect(all.find(({ kind }) => kind === 'NetworkPolicy')?.spec.ingress).toContainEqual({ ports: [{ port: 8080 }] })
  })

  it('installs the Grafana dashboard unchanged', () => {
    const all = manifests(['metrics.enabled=true', 'metrics.dashboard.enabled=true'])
    expect(all.find(({ kind }) => kind === 'ConfigMap')).toMatchObject({
      metadata: { labels: { grafana_dashboard: '1' } },
      data: { 'ipfs-cluster.json': readFileSync(join(CHART, 'monitoring/dashboard.json'), 'utf8') }
    })
  })

  it('lets its jobs reach an API that is restricted to other clients', () => {
    const all = manifests(['networkPolicy.apiFrom[0].ipBlock.cidr=10.0.0.0/8'])
    const labels = { 'app.kubernetes.io/name': 'ipfs-cluster-job', 'app.kubernetes.io/instance': 'films' }
    expect(all.find(({ kind }) => kind === 'Job')).toMatchObject({ spec: { template: { metadata: { labels } } } })
    expect(all.find(({ kind }) => kind === 'NetworkPolicy')?.spec.ingress).toContainEqual({
      ports: [{ port: 9094 }],
      from: [{ ipBlock: { cidr: '10.0.0.0/8' } }, { podSelector: { matchLabels: labels } }]
    })
  })

  it('generates a unique cluster secret for each installation', () => {
    const secretOf = (all: readonly Manifest[]): string => secretValue(all, 'films-ipfs-cluster', 'cluster-secret')
    const one = secretOf(manifests([]))
    const other = secretOf(manifests([]))
    expect(one).toMatch(/^[0-9a-f]{64}$/)
    expect(one).not.toBe(other)
    expect(manifests(['existingSecret=mine', 'api.existingSecret=users']).map(({ kind }) => kind)).not.toContain(
      'Secret'
    )
  })

  it('closes the IPFS proxy, and trusts only the listed peers', () => {
    const all = variables([...PROXY, ...FOLLOWERS, 'trustedPeers={12D3KooWa,12D3KooWb}'])
    expect(all).toContain('CLUSTER_CRDT_TRUSTEDPEERS=12D3KooWa,12D3KooWb')
    expect(all.filter((each) => each.startsWith('CLUSTER_IPFSPROXY_BASICAUTHCREDENTIALS'))).toHaveLength(1)
  })

  it('generates an API password for each installation', () => {
    const [one, other] = [manifests([]), manifests([])].map((all) => secretValue(all, API_SECRET, 'credentials'))
    expect(one).toMatch(/^admin:\w{32}$/)
    expect(one).not.toBe(other)
  })

  it('keeps the API password and the cluster secret of an earlier install', async () => {
    const data = { credentials: btoa('admin:kept'), 'cluster-secret': btoa('kept') }
    const all = await renderWithSecrets(data)
    expect(secretValue(all, API_SECRET, 'credentials')).toBe('admin:kept')
    expect(secretValue(all, 'films-ipfs-cluster', 'cluster-secret')).toBe('kept')
  })

  it.each([
    'CLUSTER_RESTAPI_BASICAUTHCREDENTIALS',
    'CLUSTER_PEERADDRESSES',
    'CLUSTER_MDNSINTERVAL',
    'CLUSTER_SECRET',
    'CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS',
    'CLUSTER_METRICS_ENABLESTATS',
    'CLUSTER_METRICS_PROMETHEUSENDPOINT'
  ])('lets `env` replace %s', (name) => {
    const all = variables(['metrics.enabled=true', `env[0].name=${name}`, 'env[0].value=a:b'])
    expect(all.filter((each) => each.startsWith(name))).toEqual([`${name}=a:b`])
  })

  it.each([
    ['IPFS_CLUSTER_CONSENSUS', 'raft', 'use the value consensus'],
    ['IPFS_CLUSTER_EMBEDDED_IPFS', 'true', 'use the value ipfs.embedded'],
    ['OTHER', 'a', 'twice'],
    ['CLUSTER_REPLICATIONFACTORMIN', '4', 'every new pin would fail'],
    ['CLUSTER_IPFSNODE_S3_PREFIX', 'node', 'all pods would share']
  ])('refuses %s=%s in `env`', (name, value, message) => {
    const env = `--set-json=env=${JSON.stringify([{ name: 'OTHER' }, { name, value }])}`
    expect(spawnSync('helm', ['template', ...RELEASE, env], { encoding: 'utf8' }).stderr).toContain(message)
  })

  it.each([
    [['api.auth=false', 'ingress.enabled=true', 'ingress.host=example.org'], 'REST API without a password'],
    [['api.auth=false', 'service.type=LoadBalancer'], 'REST API without a password'],
    [['api.auth=false', 'service.type=NodePort'], 'REST API without a password'],
    [['api.auth=false', 'api.existingSecret=users'], 'has no effect'],
    [['ipfsProxy=true', 'api.existingSecret=users'], 'networkPolicy.proxyFrom'],
    [[...PROXY, 'networkPolicy.enabled=false'], 'networkPolicy.proxyFrom'],
    [[...PROXY, 'service.type=LoadBalancer'], 'would expose the IPFS proxy'],
    [[...PROXY, 'service.type=NodePort'], 'would expose the IPFS proxy'],
    [FOLLOWERS, 'could change the pinset and create administrators'],
    [['consensus=raft', 'trustedPeers={12D3KooWa}'], 'Raft trusts every member']
  ])('refuses to expose an open API with %j', (values, message) => {
    expect(() => render(values)).toThrow(message)
  })

  it('allows only the ports in use, and restricts unauthenticated ports to their clients', () => {
    const rules = (values: string[]): unknown =>
      manifests(values).find(({ kind }) => kind === 'NetworkPolicy')?.spec.ingress
    const release = { 'app.kubernetes.io/name': 'ipfs-cluster', 'app.kubernetes.io/instance': 'films' }
    const always = [
      { ports: [{ port: 9096 }], from: [{ podSelector: { matchLabels: release } }] },
      { ports: [{ port: 4001 }, { port: 4001, protocol: 'UDP' }] }
    ]
    expect(rules([])).toEqual([...always, { ports: [{ port: 9094 }] }])
    expect(rules([...PROXY, 'api.auth=false', 'pinningService=true', 'metrics.enabled=true'])).toEqual([
      ...always,
      { ports: [{ port: 9094 }, { port: 9097 }], from: [{ podSelector: {} }] },
      { ports: [{ port: 9095 }], from: [{ podSelector: { matchLabels: { app: 'web' } } }] },
      { ports: [{ port: 8888 }], from: [{ namespaceSelector: {} }] }
    ])
  })
})

needs('helm').describe('the Helm chart with the Prometheus Operator', () => {
  it('creates the alert rules and a ServiceMonitor for the metrics port', () => {
    const all = manifests(['metrics.enabled=true', 'metrics.operator=true', 'metrics.labels.release=prometheus'])
    const { groups } = parse(readFileSync(join(CHART, 'monitoring/alerts.yml'), 'utf8')) as { groups: object[] }
    const metadata = expect.objectContaining({ labels: expect.objectContaining({ release: 'prometheus' }) })
    expect(all).toContainEqual(expect.objectContaining({ kind: 'PrometheusRule', metadata, spec: { groups } }))
    expect(all).toContainEqual(
      expect.objectContaining({
        kind: 'ServiceMonitor',
        metadata,
        spec: expect.objectContaining({ endpoints: [{ port: 'metrics' }] })
      })
    )
  })
})

needs('helm', 'kubernetes-validate').describe('the manifests of the Helm chart', () => {
  it.each(Object.entries(INSTALLATIONS))('are valid for %s', (_name, values) => {
    using directory = temporaryDirectory()
    const file = join(directory.path, 'manifests.yaml')
    writeFileSync(file, render(values))
    const { status, stdout, stderr } = spawnSync('kubernetes-validate', ['--strict', file], { encoding: 'utf8' })
    expect([status, stdout + stderr]).toEqual([0, expect.not.stringContaining('ERROR')])
  })
})

/** The pods of a StatefulSet, each on a machine of its own, with the names that its headless Service would give them. */
async function makePods(all: readonly Manifest[], machines: Machines, directory: string): Promise<Pod[]> {
  const set = all.find(({ kind }) => kind === 'StatefulSet')
  const container = set?.spec.template.spec.containers.find(({ name }) => name === 'cluster')
  if (set === undefined || container === undefined) throw new Error('there is no peer in the manifests')
  const places = []
  for (let i = 0; i < set.spec.replicas; i++) {
    places.push({ name: `${set.metadata.name}-${i}`, machine: await machines.add() })
  }
  const service = `${set.metadata.name}-peers.media.svc`
  const names = places.map(
    ({ name, machine: { host } }) => `${host} ${service}\n${host} ${name}.${service}.cluster.local\n`
  )
  const secret = (name: string, key: string): string => secretValue(all, name, key)
  const hosts = `127.0.0.1 localhost\n${names.join('')}`
  return places.map((place) => new Pod({ ...place, container, secret, hosts, directory }))
}

needs('helm', 'namespaces').describe('the pods of the Helm chart', () => {
  it.each(['crdt', 'raft'])('discover each other, pin, and survive a restart with %s', async (consensus) => {
    await using machines = await Machines.open()
    using directory = temporaryDirectory()
    const pods = await makePods(manifests(['ipfs.embedded=true', `consensus=${consensus}`]), machines, directory.path)
    const areReady = async (): Promise<boolean> =>
      (await Promise.all(pods.map((pod) => pod.passes('readinessProbe')))).every(Boolean)
    try {
      await Promise.all(pods.map((pod) => pod.start()))
      await until(areReady)
      const [first, , last] = pods
      const peersSeen = async (): Promise<number> =>
        ((await first?.ctl('peers', 'ls'))?.stdout.match(/Sees 2 other peers/g) ?? []).length
      await until(async () => (await peersSeen()) === pods.length)

      expect((await first?.ctl('--basic-auth', 'admin:wrong', 'id'))?.stdout).toContain('Code: 401')

      const added = await first?.ctl('add', '--wait', join(CHART, 'Chart.yaml'))
      expect(added).toMatchObject({ code: 0 })
      const [, cid = ''] = added?.stdout.split(' ') ?? []
      const replicas = async (): Promise<number> =>
        ((await first?.ctl('status', cid))?.stdout.match(/: PINNED/g) ?? []).length
      await until(async () => (await replicas()) === pods.length)

      await last?.kill()
      expect(await last?.passes('livenessProbe')).toBe(false)
      expect(await first?.passes('readinessProbe')).toBe(true)
      await last?.start()
      await until(areReady)
      expect((await last?.ctl('pin', 'ls', cid))?.stdout).toContain(cid)
    } finally {
      await Promise.all(pods.map((pod) => pod.kill()))
    }
  })
})
