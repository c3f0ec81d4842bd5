import { beforeAll, expect, it } from '@jest/globals'
import { cpSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { needs } from '../../../scripts/jest/needs.ts'
import { unpackFixtures } from '../../../packages/lib/go-datastores/test-suites/fixtures.ts'
import { BUILD_TIMEOUT, IMAGE, prepareClusterImage } from '../../../scripts/lib/test-images.ts'
import type { Container } from '../../harness/containers.ts'
import { Containers } from '../../harness/containers.ts'
import { until } from '../../harness/until.ts'

/** Where the volume is in the container. */
const DATA = '/data/ipfs-cluster'
const EMBEDDED = '--env=IPFS_CLUSTER_EMBEDDED_IPFS=true'
const CID = 'bafybeigdyrzt5sfp7udm7hu76uh7y26nf3efuylqabf3oclgtqy55fbzdi'

needs('podman').describe('a container', () => {
  beforeAll(prepareClusterImage, BUILD_TIMEOUT)

  it('runs a peer as a non-root user and restarts on the same volume', async () => {
    await using containers = await Containers.open()
    const directory = containers.makeDirectory('peer', 0o755)
    const peer = await containers.start([`--volume=${directory}:${DATA}`, EMBEDDED], IMAGE)
    await peer.ready()
    const first = await peer.log()
    expect(first).toContain('Changing user to ipfs')
    expect(first).toContain('Initializing default configuration')
    // This line follows the one that reports readiness.
    await until(async () => (await peer.log()).includes('reachable only from inside this container'))
    expect(ownerOf(join(directory, 'service.json'))).toEqual({ uid: 1000, gid: 100 })
    expect(await peer.exec('ipfs-cluster-ctl', 'add', '/etc/os-release')).toContain('added Qm')

    const { code, seconds } = await peer.stop()
    expect(code).toBe(0)
    expect(seconds).toBeLessThan(2)
    await peer.restart()
    await peer.ready(2)
    expect(await peer.log()).toContain(`Found IPFS cluster configuration at ${DATA}`)
    await until(async () => (await peer.exec('ipfs-cluster-ctl', 'status')).includes('PINNED'))
  })

  it('has all its pins after it was killed', async () => {
    await using containers = await Containers.open()
    const peer = await containers.start([EMBEDDED], IMAGE)
    await peer.ready()
    await peer.exec('ipfs-cluster-ctl', 'pin', 'add', '--no-status', CID)
    await peer.stop('SIGKILL')
    await peer.restart()
    await peer.ready(2)
    expect(await peer.exec('ipfs-cluster-ctl', 'pin', 'ls')).toContain(CID)
  })

  it('needs neither root, nor capabilities, nor a writable root file system', async () => {
    await using containers = await Containers.open()
    const restrictions = ['--user=1000:100', '--cap-drop=ALL', '--read-only', '--security-opt=no-new-privileges']
    const peer = await containers.start([...restrictions, EMBEDDED], IMAGE)
    await peer.ready()
    expect(await peer.log()).not.toContain('Changing user')
    expect((await peer.stop()).code).toBe(0)
  })

  it('takes over the files of a peer that ran as root', async () => {
    await using containers = await Containers.open()
    const directory = containers.makeDirectory('peer')
    const volume = `--volume=${directory}:${DATA}`
    await containers.run([volume, '--entrypoint=ipfs-cluster-service'], IMAGE, 'init', '--embedded-ipfs')
    expect(ownerOf(join(directory, 'service.json')).uid).toBe(0)
    const peer = await containers.start([volume], IMAGE)
    await peer.ready()
    expect(ownerOf(join(directory, 'service.json')).uid).toBe(1000)
  })

  it('migrates the datastore of the Go release', async () => {
    using fixtures = await unpackFixtures('pebble-24-killed')
    const { location, pinset } = fixtures.get('pebble-24-killed')
    await using containers = await Containers.open()
    const directory = containers.makeDirectory('peer')
    const volume = `--volume=${directory}:${DATA}`
    await containers.run([volume], IMAGE, 'init', '--force', '--embedded-ipfs', '--datastore', 'pebble')
    cpSync(location, join(directory, 'pebble'), { recursive: true })
    const peer = await containers.start([volume], IMAGE)
    await peer.ready()
    const listed = await peer.exec('ipfs-cluster-ctl', '--enc=json', 'pin', 'ls')
    expect(cidsOf(listed)).toEqual(cidsOf(pinset))
  })

  it('suggests a fix when it cannot switch users', async () => {
    await using containers = await Containers.open()
    const { code, stderr } = await containers.run(['--cap-drop=ALL'], IMAGE)
    expect(code).toBe(1)
    expect(stderr).toContain('Start the container with --user 1000:100')
  })

  it.each([
    ['to its user', ['--user=1000:100'], ''],
    ['to anybody', [], ':ro']
  ])('exits with an error when its volume is not writable %s', async (_, options, mode) => {
    await using containers = await Containers.open()
    const directory = containers.makeDirectory('closed', 0o755)
    const { code, stderr } = await containers.run([...options, `--volume=${directory}:${DATA}${mode}`], IMAGE)
    expect(code).toBe(1)
    expect(stderr).toMatch(/permission denied|Read-only file system/)
  })

  it('passes its arguments to the service unchanged', async () => {
    await using containers = await Containers.open()
    const directory = containers.makeDirectory('peer')
    const volume = `--volume=${directory}:${DATA}`
    const { stdout } = await containers.run([volume, '--env=IPFS_CLUSTER_CONSENSUS=raft'], IMAGE, 'version')
    expect(stdout).toMatch(/^1\.1\.6\+ts\.\S+$/m)
    expect(Object.keys(configOf(directory).consensus)).toEqual(['raft'])
    await containers.run([volume], IMAGE, 'init', '--force', '--consensus', 'crdt')
    const { code } = await containers.run([volume], IMAGE, 'state', 'export', '--file', `${DATA}/two words`)
    expect(code).toBe(0)
    expect(statSync(join(directory, 'two words')).size).toBe(0)
  })

  it('warns of an empty secret', async () => {
    await using containers = await Containers.open()
    const { stderr } = await containers.run(['--env=CLUSTER_SECRET='], IMAGE, 'version')
    expect(stderr).toContain('Cluster secret is empty')
  })

  it('installs the programs at the paths that charts and derived images expect', async () => {
    await using containers = await Containers.open()
    const programs = [
      ...['ipfs-cluster-service', 'ipfs-cluster-ctl', 'ipfs-cluster-follow', 'entrypoint.sh'].map(
        (name) => `/usr/local/bin/${name}`
      ),
      '/sbin/tini',
      '/sbin/su-exec'
    ]
    const { code } = await containers.run(
      ['--entrypoint=sh'],
      IMAGE,
      '-ec',
      programs.map((path) => `test -x ${path}`).join('; ')
    )
    expect(code).toBe(0)
  })

  it('includes the notices and the SBOM', async () => {
    await using containers = await Containers.open()
    const expected = [
      ['LICENSE-MIT', 'Permission is hereby granted'],
      ['LICENSES-THIRD-PARTY.txt', 'Copyright Node.js contributors'],
      ['LICENSES-THIRD-PARTY.txt', 'The LevelDB Authors'],
      ['sbom.cdx.json', 'pkg:cargo/quinn@'],
      ['sbom.cdx.json', 'pkg:npm/preact@']
    ]
    const script = expected.map(([file, text]) => `grep -qF '${text}' ${file} || echo '${text}'`).join('; ')
    const options = ['--entrypoint=sh', '--workdir=/usr/local/lib/ipfs-cluster']
    expect(await containers.run(options, IMAGE, '-c', script)).toMatchObject({ code: 0, stdout: '' })
  })

  it('is healthy while its API responds on any configured address', async () => {
    await using containers = await Containers.open()
    const usual = await containers.start([EMBEDDED], IMAGE)
    await usual.ready()
    await isHealthy(usual)
    const elsewhere = ['--env=CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS=/ip4/0.0.0.0/tcp/9999', EMBEDDED]
    const other = await containers.start(elsewhere, IMAGE)
    await other.ready()
    await isHealthy(other)
    // A follower has its API on a socket.
    await containers.check('podman', ['run', '--rm', '--entrypoint=healthcheck.sh', IMAGE])
    const { code } = await containers.run([elsewhere[0] ?? '', '--entrypoint=healthcheck.sh'], IMAGE)
    expect(code).not.toBe(0)
  })
})

/** @throws Error if it is not */
async function isHealthy(peer: Container): Promise<void> {
  await peer.exec('healthcheck.sh')
}

function ownerOf(path: string): { uid: number; gid: number } {
  const { uid, gid } = statSync(path)
  return { uid, gid }
}

function configOf(directory: string): { consensus: object } {
  return JSON.parse(readFileSync(join(directory, 'service.json'), 'utf8')) as { consensus: object }
}

/** CIDs in JSON, whether in one text or in lines. */
function cidsOf(json: string): string[] {
  return [...json.matchAll(/"cid": ?"(\w+)"/g)].map(([, cid = '']) => cid).sort()
}
