import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { globSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { mkdir } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { basename, dirname, join, resolve } from 'node:path'
import { needs } from '../../scripts/jest/needs.ts'
import { releaseTime } from '../../scripts/lib/git.ts'
import { root } from '../../scripts/lib/project.ts'
import { NAMES } from '../../scripts/lib/release/names.ts'
import { readExamples } from '../docs/examples.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { Peer } from '../harness/peer.ts'
import { networkEnv, runProgram } from '../harness/process.ts'
import { until } from '../harness/until.ts'

/** Directory of an existing release to test. By default, the test creates one for this platform. */
const GIVEN = process.env['IPFS_CLUSTER_RELEASE']
const RELEASE = resolve(root, GIVEN ?? 'dist/release')
const PLATFORM = `${process.platform}-${process.arch === 'x64' ? 'amd64' : process.arch}`
const PROGRAMS = ['ipfs-cluster-service', 'ipfs-cluster-ctl', 'ipfs-cluster-follow']

/** The files of a release on a machine that has neither this repository nor a Node that works. */
needs('curl', 'tar').describe('a release', () => {
  const machine = temporaryDirectory()
  const withNode = { PATH: `${dirname(process.execPath)}:/usr/bin:/bin` }
  // Only the Linux archives include Node.
  const env = process.platform === 'linux' ? { PATH: `${machine.path}/no-node:/usr/bin:/bin` } : withNode

  beforeAll(async () => {
    await mkdir(join(machine.path, 'no-node'))
    writeFileSync(join(machine.path, 'no-node/node'), '#!/bin/sh\necho "the wrong node"; exit 9\n', { mode: 0o755 })
    if (GIVEN === undefined) await makeRelease(root)
  }, 900_000)
  afterAll(() => machine[Symbol.dispose]())

  it('includes a checksum for each file', () => {
    const files = readdirSync(RELEASE).filter((name) => name.startsWith('ipfs-cluster-'))
    const hash = (name: string): string =>
      createHash('sha256')
        .update(readFileSync(join(RELEASE, name)))
        .digest('hex')
    const lines = files.sort().map((name) => `${hash(name)}  ${name}\n`)
    expect(readFileSync(join(RELEASE, 'SHA256SUMS'), 'utf8')).toBe(lines.join(''))
  })

  it.each([
    ['ipfs-cluster-service', ['leveldb', 'snappy', 'cargo/quinn@', 'cargo/crc32c@', 'npm/preact@'], 'LevelDB Authors'],
    ['ipfs-cluster-follow', ['leveldb', 'snappy', 'cargo/quinn@', 'cargo/crc32c@'], 'LevelDB Authors'],
    ['ipfs-cluster-ctl', ['javascriptcore', 'boringssl'], 'GNU LIBRARY GENERAL PUBLIC LICENSE']
  ])('has the notices of all code in %s, and lists that code in the SBOM', async (program, purls, notice) => {
    const [sbom = ''] = globSync(join(RELEASE, `${program}_*_${PLATFORM}.cdx.json`))
    const { components } = JSON.parse(readFileSync(sbom, 'utf8')) as { components: { purl: string }[] }
    expect(purls.filter((part) => !components.some(({ purl }) => purl.includes(part)))).toEqual([])
    const archive = sbom.replace('.cdx.json', '.tar.gz')
    const { stdout } = await runProgram('tar', ['-xzOf', archive, `${program}/LICENSES-THIRD-PARTY.txt`])
    expect(stdout.includes(notice)).toBe(true)
  })

  /** What public roles for Ansible do with the archives of the Go release. */
  it('installs like the Go release and runs a peer', async () => {
    const [version = ''] = /v\d[^_]*/.exec(readdirSync(RELEASE).join('\n')) ?? []
    const opt = join(machine.path, 'opt', version)
    const bins = join(machine.path, 'bin')
    for (const directory of [opt, bins]) await mkdir(directory, { recursive: true })
    await using site = await distributions()
    for (const name of PROGRAMS) {
      const url = `${site.url}/${name}/${version}/${name}_${version}_${PLATFORM}.tar.gz`
      const steps = `curl -fsS "$1" | tar -xz -C "$2" && ln -s "$2/$3/$3" "$4/$3"`
      expect(await runProgram('sh', ['-c', steps, 'sh', url, opt, name, bins])).toMatchObject({ code: 0, stderr: '' })
      const { stdout } = await runProgram(join(bins, name), ['--version'], { env, cwd: '/' })
      expect(stdout).toMatch(new RegExp(`^${name} version 1\\.1\\.6\\+ts\\.${version.slice(1)}\n$`))
    }
    await addSomething(bins, env)
  })

  // The guide names this platform.
  needs('linux-amd64').it('is downloaded and verified by the commands of the guide', async () => {
    const [version = ''] = /v\d[^_]*/.exec(readdirSync(RELEASE).join('\n')) ?? []
    const { code = '' } =
      readExamples('docs/get-started/install.md').find(({ section }) => section === 'Download the archives') ?? {}
    await using site = await distributions()
    using directory = temporaryDirectory()
    const script = code.replace(/^VERSION=.*/, `VERSION=${version}`).replace('https://github.com', site.url)
    const { stdout, ...outcome } = await runProgram('sh', ['-c', script], { cwd: directory.path })
    expect(outcome).toEqual({ code: 0, stderr: '' })
    expect(stdout.match(/\.tar\.gz: OK$/gm)).toHaveLength(PROGRAMS.length)
  })

  it('is installed by npm, and runs a peer as a program and as a library', async () => {
    const project = join(machine.path, 'project')
    await mkdir(project)
    writeFileSync(join(project, 'package.json'), '{ "type": "module" }')
    writeFileSync(join(project, 'package-lock.json'), thirdPartyLockfile())
    const packages = join(RELEASE, 'npm')
    const tarballs = readdirSync(packages).filter((name) => name.endsWith('.tgz'))
    const args = ['install', '--no-audit', '--no-fund', ...tarballs.map((name) => join(packages, name))]
    const env = { ...networkEnv(), HOME: machine.path }
    expect(await runProgram('npm', args, { cwd: project, env })).toMatchObject({ code: 0 })
    await addSomething(join(project, 'node_modules/.bin'), withNode)
    const guide = readFileSync(join(root, 'docs/how-to/embedding.md'), 'utf8')
    const [example = ''] = /\/\/ single\.ts\n.*?(?=```)/s.exec(guide) ?? []
    writeFileSync(join(project, 'single.ts'), `import '${NAMES.scope}/client/libp2p'\n${example}`)
    const outcome = await runProgram(process.execPath, ['single.ts'], { cwd: project })
    expect(outcome).toEqual({ code: 0, stdout: expect.stringContaining(' greeting '), stderr: '' })
  }, 300_000)

  // Releases are made on this platform: what Node compresses differs between kinds of processors.
  needs('linux-amd64').it(
    'is reproducible in another directory',
    async () => {
      using copy = await copyOfCheckout()
      await makeRelease(copy.path)
      for (const path of ['SHA256SUMS', 'npm/SHA256SUMS']) {
        const again = readFileSync(join(copy.path, 'dist/release', path), 'utf8').split('\n')
        expect(readFileSync(join(RELEASE, path), 'utf8').split('\n')).toEqual(expect.arrayContaining(again))
      }
    },
    900_000
  )

  async function addSomething(bins: string, env: Record<string, string>): Promise<void> {
    using directory = temporaryDirectory()
    const peer = await Peer.init({ directory: directory.path, bins, env })
    await peer.start()
    try {
      const { stdout } = await peer.ctl('add', '--quieter', import.meta.filename)
      await until(async () => (await peer.ctl('status', stdout.trim())).stdout.includes('PINNED'))
    } finally {
      expect(await peer.stop()).toBe(0)
    }
  }
})

/** Creates the release for this platform in `dist/release` of a checkout. */
async function makeRelease(checkout: string): Promise<void> {
  const args = ['--conditions=@ipfs-cluster/source', 'scripts/release.ts', '--dry-run', `--platform=${PLATFORM}`]
  // The copy of the checkout has no commit to take the time from.
  const env = { ...networkEnv(), SOURCE_DATE_EPOCH: String(releaseTime()) }
  expect(await runProgram(process.execPath, args, { cwd: checkout, env })).toMatchObject({ code: 0 })
}

/** Makes npm prefer the versions that we test with, so that new releases of other projects cannot fail the test. */
function thirdPartyLockfile(): string {
  const { packages } = JSON.parse(readFileSync(join(root, 'package-lock.json'), 'utf8')) as { packages: object }
  const entries = Object.entries(packages).filter(([path]) => /^node_modules\/(?!@?ipfs-cluster)/.test(path))
  return JSON.stringify({ lockfileVersion: 3, packages: { '': {}, ...Object.fromEntries(entries) } })
}

/** The files of this repository, with nothing that was built. Installed packages are hard links: nobody writes to them. */
async function copyOfCheckout(): Promise<Disposable & { path: string }> {
  const directory = join(root, 'dist/again')
  const script = `rm -rf "$1" && mkdir -p "$1" && cp -a $(ls -A | grep -vxE 'dist|node_modules|.git|.tools') "$1" &&
    cp -al node_modules "$1" && rm -rf "$1"/packages/*/dist "$1"/packages/lib/*/dist`
  expect(await runProgram('sh', ['-c', script, 'sh', directory], { cwd: root })).toMatchObject({ code: 0, stderr: '' })
  return { path: directory, [Symbol.dispose]: () => rmSync(directory, { recursive: true, force: true }) }
}

/** Serves the release in every directory, and so under the addresses of both GitHub and the Go release. */
async function distributions(): Promise<AsyncDisposable & { url: string }> {
  const server: Server = createServer((request, response) => {
    response.end(readFileSync(join(RELEASE, basename(request.url ?? ''))))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  return { url: `http://127.0.0.1:${port}`, [Symbol.asyncDispose]: async () => void server.close() }
}
