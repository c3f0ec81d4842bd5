import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { temporaryDirectory } from '../harness/directory.ts'
import { Namespace } from '../harness/namespace.ts'
import { OUR_BINS, Peer } from '../harness/peer.ts'
import { Program, runProgram } from '../harness/process.ts'
import { until } from '../harness/until.ts'

const PEER = '12D3KooWJogtrWrFGd4AoEvkagPyr8XJWvc9KqoLY8AsxY6yAnub'
const CID = 'bafkreigxion64jdxhpf7uliks6kh5y3ce6yq2ebcwgsvqr7jfclfxnv73y'
const READABLE = /self.signed certificate|certificate signed by unknown authority/

/** Each kind of connection has its own port, in a namespace of its own. */
const PORTS = {
  ctl: 401,
  ctlOnNode: 402,
  addUrl: 403,
  ctlWss: 404,
  service: 405,
  follow: 406,
  peerWss: 407,
  proxy: 408,
  traces: 409,
  router: 410,
  nodeWss: 411
}

const url = (port: number): string => `https://127.0.0.1:${port}`
const wss = (port: number): string => `/ip4/127.0.0.1/tcp/${port}/wss/p2p/${PEER}`

/** Declares a test for each kind of connection, with the server's authority in each of these places. */
export function testOutgoingTls(stores: ('SSL_CERT_FILE' | 'SSL_CERT_DIR' | 'the system store' | 'no store')[]): void {
  describe.each(stores)('in %s', (store) => {
    const stack = new AsyncDisposableStack()
    let directory: string
    let server: Program
    let namespace: Namespace
    let peer: Peer
    let daemon: Program
    let prefix: readonly string[]

    async function run(program: string, args: string[], env = {}): Promise<string> {
      const { stdout, stderr } = await runProgram(join(OUR_BINS, `ipfs-cluster-${program}`), args, {
        env: { ...peer.env, ...env },
        prefix
      })
      return stdout + stderr
    }

    const post = async (address: string): Promise<string> => (await fetch(address, { method: 'POST' })).text()

    /** The peer's log, once it has the expected failure. */
    async function logged(subject: string): Promise<string> {
      if (store === 'no store') await daemon.waitFor(new RegExp(`${subject}.*certificate`))
      return daemon.stderr
    }

    /** A node without connections reports that, instead of the errors of its routers. */
    async function connectToNode(): Promise<void> {
      const other = await Peer.init({ directory: stack.use(temporaryDirectory()).path, namespace })
      stack.defer(() => other.killWithNode())
      await other.start()
      const { Addresses } = JSON.parse(await post(`${other.ipfsRpc}/id`)) as { Addresses: string[] }
      expect(await post(`${peer.ipfsRpc}/swarm/connect?arg=${Addresses[0]}`)).toContain('success')
    }

    beforeAll(async () => {
      directory = stack.use(temporaryDirectory()).path
      namespace = stack.use(await Namespace.open())
      const certs = join(directory, 'ssl/certs')
      const key = join(directory, 'key.pem')
      const cert = join(certs, 'ca-certificates.crt')
      mkdirSync(certs, { recursive: true })
      const request =
        'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test -addext subjectAltName=IP:127.0.0.1'
      namespace.run('openssl', ...request.split(' '), '-keyout', key, '-out', cert)
      const args = [
        join(import.meta.dirname, '../harness/programs/https-server.ts'),
        key,
        cert,
        ...Object.values(PORTS).map(String)
      ]
      const stop = async (program: Program): Promise<void> => void (await program.stop())
      server = stack.adopt(new Program(process.execPath, args, { prefix: namespace.prefix }), stop)
      await server.waitFor(/listening/)
      const mount = [
        'unshare',
        '--mount',
        'sh',
        '-c',
        'mount --bind "$0" /etc/ssl && exec "$@"',
        join(directory, 'ssl')
      ]
      prefix = [...namespace.prefix, ...(store === 'the system store' ? mount : [])]
      const env = {
        ...(store === 'SSL_CERT_FILE' && { SSL_CERT_FILE: cert }),
        ...(store === 'SSL_CERT_DIR' && { SSL_CERT_DIR: certs }),
        CLUSTER_IPFSPROXY_NODEMULTIADDRESS: `/ip4/127.0.0.1/tcp/${PORTS.proxy}`,
        CLUSTER_IPFSPROXY_NODEHTTPS: 'true',
        CLUSTER_TRACING_SAMPLINGPROB: '1',
        CLUSTER_TRACING_OTLPENDPOINT: url(PORTS.traces),
        CLUSTER_IPFSNODE_PROFILE: 'online',
        CLUSTER_IPFSNODE_ROUTERS: url(PORTS.router)
      }
      peer = await Peer.init({ directory, namespace, env })
      const flags = ['daemon', '--tracing', '--bootstrap', wss(PORTS.peerWss)]
      daemon = stack.adopt(new Program(join(OUR_BINS, 'ipfs-cluster-service'), flags, { env: peer.env, prefix }), stop)
      await daemon.waitFor(/IPFS Cluster is READY/, 180_000)
    })
    afterAll(() => stack.disposeAsync())

    /** Each opens a connection, and returns what the user sees. */
    const connections: Record<keyof typeof PORTS, (port: number) => Promise<string>> = {
      ctl: (port) => run('ctl', ['--host', `/ip4/127.0.0.1/tcp/${port}/https`, 'id']),
      ctlOnNode: (port) =>
        run('ctl', ['--host', `/ip4/127.0.0.1/tcp/${port}/https`, 'id'], { IPFS_CLUSTER_CTL_FORM: 'node' }),
      addUrl: (port) => run('ctl', ['--host', `/ip4/127.0.0.1/tcp/${peer.restPort}`, 'add', `${url(port)}/file`]),
      ctlWss: (port) => run('ctl', ['--host', wss(port), 'id']),
      service: (port) => {
        writeFileSync(join(directory, 'service.json'), JSON.stringify({ source: url(port) }))
        return run('service', ['-c', directory, 'config', 'validate'])
      },
      follow: async (port) => {
        await run('follow', ['example', 'init', url(port)], { IPFS_CLUSTER_PATH: directory })
        return run('follow', ['example', 'info'], { IPFS_CLUSTER_PATH: directory })
      },
      peerWss: () => logged('failed to dial'),
      proxy: async () => (await post(`${peer.ipfsProxy}/version`)) + (await logged('proxy')),
      traces: async () => (await post(`${peer.rest}/pins/recover`)) + (await logged('tracing')),
      router: async (port) => {
        if (store === 'no store') await connectToNode()
        await post(`${peer.rest}/pins/${CID}`)
        const why = async (): Promise<string> => (await peer.ctl('status', '--why', CID)).stdout
        if (store === 'no store') await until(async () => (await why()).includes(`${url(port)} failed`))
        return why()
      },
      nodeWss: (port) => post(`${peer.ipfsRpc}/swarm/connect?arg=${wss(port)}`)
    }

    it.each(Object.keys(PORTS) as (keyof typeof PORTS)[])('%s', async (name) => {
      const output = await connections[name](PORTS[name])
      const request = new RegExp(`request at ${PORTS[name]}`)
      if (store === 'no store') {
        expect(output).toMatch(READABLE)
        expect(server.stdout).not.toMatch(request)
      } else {
        expect(output).not.toMatch(READABLE)
        await server.waitFor(request)
      }
    })
  })
}
