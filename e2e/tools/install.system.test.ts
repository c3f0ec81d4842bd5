/** Runs the installer of `npm start` and `npm test` with the real npm, on a project with one package from loopback. */
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { hash, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { packTar } from 'modern-tar'
import { needs } from '../../scripts/jest/needs.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { Program, runProgram } from '../harness/process.ts'
import { SmallDisk } from '../harness/small-disk.ts'

const CONTENT = randomBytes(2 << 20)
const MANIFEST = { name: 'tool', version: '1.0.0', os: [process.platform], cpu: [process.arch] }
const FILES = { 'package/package.json': Buffer.from(JSON.stringify(MANIFEST)), 'package/content': CONTENT }
const TARBALL = gzipSync(
  await packTar(Object.entries(FILES).map(([name, body]) => ({ header: { name, size: body.length }, body })))
)

const INSTALL = `
  import { install } from ${JSON.stringify(new URL('../../scripts/lib/install.mjs', import.meta.url).href)}
  await install(process.cwd(), { name: 'it' }).catch(({ message }) => (console.error(message), process.exit(1)))`

let registryState: 'up' | 'stalled' | 'empty' = 'up'
const registry = createServer((_request, response) => {
  if (registryState === 'stalled') response.write(TARBALL.subarray(0, 1 << 20))
  else response.writeHead(registryState === 'up' ? 200 : 404).end(TARBALL)
})
beforeAll(() => once(registry.listen(0, '127.0.0.1'), 'listening'))
afterAll(() => void registry.close().closeAllConnections())

/** Writes a project. Its package is optional by default, like Node and the executable of esbuild. */
function createProject(HOME: string, { optional = true } = {}) {
  const cwd = join(HOME, 'a project')
  const resolved = `http://127.0.0.1:${(registry.address() as AddressInfo).port}/tool.tgz`
  const manifest = { [optional ? 'optionalDependencies' : 'dependencies']: { tool: resolved } }
  const locked = { ...MANIFEST, resolved, optional, integrity: `sha512-${hash('sha512', TARBALL, 'base64')}` }
  const packages = { '': manifest, 'node_modules/tool': locked }
  mkdirSync(cwd, { recursive: true })
  writeFileSync(join(cwd, 'package.json'), JSON.stringify(manifest))
  writeFileSync(join(cwd, 'package-lock.json'), JSON.stringify({ lockfileVersion: 3, packages }))
  const options = { cwd, env: { HOME, npm_config_update_notifier: 'false', npm_config_audit: 'false' } }
  const command = [process.execPath, ['--input-type=module', '--eval', INSTALL], options] as const
  const expectInstalls = async (): Promise<void> => {
    registryState = 'up'
    expect(await runProgram(...command)).toMatchObject({ code: 0, stderr: 'Installing it with npm ci ...\n' })
    expect(readFileSync(join(cwd, 'node_modules/tool/content')).equals(CONTENT)).toBe(true)
  }
  return { command, options, expectInstalls }
}

it('installs nothing after a manual npm ci, until a package is missing', async () => {
  using home = temporaryDirectory()
  const { command, options, expectInstalls } = createProject(home.path)
  expect(await runProgram('npm', ['ci'], options)).toMatchObject({ code: 0 })
  expect(await runProgram(...command)).toMatchObject({ code: 0, stderr: '' })
  rmSync(join(options.cwd, 'node_modules/tool'), { recursive: true })
  await expectInstalls()
})

it('reports an interruption, and then installs', async () => {
  using home = temporaryDirectory()
  const { command, expectInstalls } = createProject(home.path)
  registryState = 'stalled'
  const installer = new Program(...command)
  await once(registry, 'request')
  expect(await installer.stop('SIGINT')).toBe(1)
  expect(installer.stderr).toMatch(/^.*\nCannot install it: the install was interrupted\. Run the command again\.\n$/)
  await expectInstalls()
})

it.each([
  [true, /npm did not download node_modules\/tool/],
  [false, /npm ci failed\.\n.*E404/]
])('reports a failed download (optional: %s), and then installs', async (optional, message) => {
  using home = temporaryDirectory()
  const { command, expectInstalls } = createProject(home.path, { optional })
  registryState = 'empty'
  expect(await runProgram(...command)).toMatchObject({ code: 1, stderr: expect.stringMatching(message) })
  await expectInstalls()
})

needs('root').describe('on a full disk', () => {
  it.each([true, false])('reports the cause (optional: %s), and installs once there is space', async (optional) => {
    using home = temporaryDirectory()
    using disk = new SmallDisk(join(home.path, 'a project'), 8)
    const { command, expectInstalls } = createProject(home.path, { optional })
    disk.fill(1 << 20)
    const stderr = expect.stringMatching(/^.*\nCannot install it: the disk is full\. Free .*\n$/)
    expect(await runProgram(...command)).toMatchObject({ code: 1, stderr })
    disk.free()
    await expectInstalls()
  })
})
