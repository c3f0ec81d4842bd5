/** Each kind of outbound connection must reach a name with two IP versions wherever curl does. */
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { needs } from '../../scripts/jest/needs.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { Namespace } from '../harness/namespace.ts'
import { runProgram } from '../harness/process.ts'
import type { Arrival } from '../harness/programs/outbound.ts'

const PROGRAM = ['-C', '@ipfs-cluster/source', join(import.meta.dirname, '../harness/programs/outbound.ts')]

/** The resolver of the system puts the IPv6 address first. */
const ADDRESSES = ['2001:db8::1', '192.0.2.1']

const SYN = 'tcp flags syn'
const drop = (version: number): string => `meta nfproto ipv${version} ${SYN} drop`
const reject = (version: number): string => `meta nfproto ipv${version} ${SYN} reject with icmpx no-route`

/** Drops the first opening packets of each connection. TCP repeats them after a second or more. */
const lose = (count: number): string[] =>
  Array.from({ length: count }, (_, index) => `${SYN} tcp sport != @s${index} add @s${index} { tcp sport } drop`)

needs('namespaces', 'nftables', 'openssl', 'bun').describe('outbound connections', () => {
  let directory: ReturnType<typeof temporaryDirectory>
  const file = (name: string): string => join(directory.path, name)

  beforeAll(async () => {
    directory = temporaryDirectory()
    const names = [...JSON.parse((await runProgram(process.execPath, [...PROGRAM, 'names'])).stdout), 'proxy.test']
    writeFileSync(file('hosts'), names.flatMap((name) => ADDRESSES.map((each) => `${each} ${name}\n`)).join(''))
    const request = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test -addext'.split(' ')
    const files = ['-keyout', file('key'), '-out', file('cert')]
    execFileSync('openssl', [...request, 'subjectAltName=DNS:*.direct.test,DNS:*.proxied.test', ...files], {
      stdio: 'ignore'
    })
  })
  afterAll(() => directory[Symbol.dispose]())

  it.each<[condition: string, rules: string[]]>([
    ['IPv6 drops packets', [drop(6)]],
    ['IPv4 drops packets, and one packet is lost', [drop(4), ...lose(1)]],
    ['IPv6 has no route, and one packet is lost', [reject(6), ...lose(1)]],
    ['IPv4 has no route, and the handshake takes seconds', [reject(4), ...lose(2)]]
  ])('name their program and their host if %s', async (_condition, rules) => {
    await using namespace = await Namespace.open()
    namespace.run('ip', 'address', 'add', `${ADDRESSES[0]}/128`, 'dev', 'lo', 'nodad')
    namespace.run('ip', 'address', 'add', `${ADDRESSES[1]}/32`, 'dev', 'lo')
    const sets = rules.map((_, index) => `set s${index} { type inet_service; flags dynamic; };`).join(' ')
    namespace.run(
      'nft',
      `table inet t { ${sets} chain c { type filter hook input priority 0; ${rules.join('; ')}; }; }`
    )
    const withHosts = ['unshare', '--mount', 'sh', '-c', 'mount --bind "$0" /etc/hosts && exec "$@"', file('hosts')]
    const [program = '', ...args] = [...namespace.prefix, ...withHosts, process.execPath, ...PROGRAM]
    const env = {
      PATH: process.env['PATH'] ?? '',
      HOME: directory.path,
      HTTP_PROXY: 'proxy.test',
      HTTPS_PROXY: 'proxy.test',
      NO_PROXY: 'direct.test',
      SSL_CERT_FILE: file('cert'),
      NODE_EXTRA_CA_CERTS: file('cert'),
      AWS_ACCESS_KEY_ID: 'id',
      AWS_SECRET_ACCESS_KEY: 'secret'
    }
    const outcome = await runProgram(program, [...args, file('key'), file('cert')], { env })
    expect([outcome.code, outcome.stderr]).toEqual([0, ''])

    const arrivals = JSON.parse(outcome.stdout) as Arrival[]
    expect(arrivals.length).toBeGreaterThan(50)
    expect(arrivals).toEqual(
      arrivals.map(({ url }) => ({
        url,
        ...(!url.startsWith('tcp:') && { userAgent: expect.stringMatching(/\w/) }),
        ...(url.startsWith('https:') && { serverName: new URL(url).hostname })
      }))
    )
  })
})
