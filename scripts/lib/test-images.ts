import { execFileSync, spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, dirname, join, resolve } from 'node:path'
import { root, run, toolPath } from './project.ts'

export const CONTAINERS_CONF = join(root, 'e2e/deploy/image/containers.conf')

/** Name of the image that {@link prepareClusterImage} provides. */
export const IMAGE = 'localhost/ipfs-cluster-test'

/** Milliseconds in which the images must be built. */
export const BUILD_TIMEOUT = 1_800_000

/** Base images of the Dockerfile. */
interface Bases {
  readonly BASE: string
  readonly NODE: string
}

/**
 * Loads the OCI archive in `IPFS_CLUSTER_IMAGE_ARCHIVE`, or else builds the image of the Dockerfile.
 *
 * @throws Error if podman fails
 */
export async function prepareClusterImage(): Promise<void> {
  const archive = process.env['IPFS_CLUSTER_IMAGE_ARCHIVE']
  if (archive === undefined) {
    const bases = await findBases()
    log(`Building ${IMAGE} on ${bases.BASE}`)
    await build(IMAGE, root, { args: { ...bases } })
  } else {
    const options = { env: { ...process.env, CONTAINERS_CONF }, encoding: 'utf8' } as const
    const id = execFileSync('podman', ['pull', '--quiet', `oci-archive:${resolve(root, archive)}`], options)
    await check('podman', ['tag', id.trim(), IMAGE])
  }
}

/** Without access to a container registry, creates the same Debian release from packages, and keeps it for later runs. */
async function findBases(): Promise<Bases> {
  const official = officialBases()
  if (Object.values(official).every(pull)) return official
  log('No container registry can be reached: using a local Debian base image')
  const [, suite] = /\/debian:([a-z]+)/.exec(official.BASE) ?? []
  if (suite === undefined)
    throw new Error(`cannot create ${official.BASE} locally. Use a tag of debian with a codename`)
  return await makeBases(suite)
}

/** Default base images of the Dockerfile. */
function officialBases(): Bases {
  const dockerfile = readFileSync(join(root, 'Dockerfile'), 'utf8')
  const nameOf = (argument: string): string => {
    const name = new RegExp(`^ARG ${argument}=(\\S+)$`, 'm').exec(dockerfile)?.[1]
    if (name === undefined) throw new Error(`the Dockerfile has no default for ${argument}`)
    return `docker.io/library/${name}`
  }
  return { BASE: nameOf('BASE'), NODE: nameOf('NODE') }
}

async function makeBases(suite: string): Promise<Bases> {
  const bases = { BASE: `localhost/ipfs-cluster-test-debian:${suite}`, NODE: 'localhost/ipfs-cluster-test-node' }
  if (!exists(bases.BASE)) {
    log('Creating a Debian base image with mmdebstrap, which takes several minutes')
    await using directory = await mkdtempDisposable(join(tmpdir(), 'ipfs-cluster-image-'))
    const files = join(directory.path, 'debian.tar')
    await check('mmdebstrap', ['--variant=minbase', suite, files])
    await check('podman', ['import', files, bases.BASE])
  }
  const npm = dirname(dirname(process.env['npm_execpath'] ?? '/usr/lib/node_modules/npm/bin/npm-cli.js'))
  const node = toolPath(`node-linux-${process.arch}`)
  await build(bases.NODE, join(root, 'e2e/deploy/image'), {
    file: 'node.Containerfile',
    args: { BASE: bases.BASE },
    contexts: { node, npm, certificates: '/etc/ssl/certs' }
  })
  return bases
}

/** Builds an image with the Kubo of this machine. Returns its name. */
export async function buildKuboImage(program: string): Promise<string> {
  if (basename(program) !== 'ipfs') throw new Error(`IPFS_KUBO_BIN is ${program}, but the file must be named ipfs`)
  const image = 'localhost/ipfs-cluster-test-kubo'
  await build(image, join(root, 'e2e/deploy/image'), {
    file: 'kubo.Containerfile',
    args: { BASE: (await findBases()).BASE },
    contexts: { kubo: dirname(program) }
  })
  return image
}

interface BuildOptions {
  readonly file?: string
  readonly args: Readonly<Record<string, string>>
  readonly contexts?: Readonly<Record<string, string>>
}

async function build(
  image: string,
  context: string,
  { file = 'Dockerfile', args, contexts = {} }: BuildOptions
): Promise<void> {
  await check('podman', [
    'build',
    '--quiet',
    '--network=host',
    '--format=docker',
    `--tag=${image}`,
    `--file=${join(context, file)}`,
    ...Object.entries(args).map(([name, value]) => `--build-arg=${name}=${value}`),
    ...Object.entries(contexts).map(([name, path]) => `--build-context=${name}=${path}`),
    context
  ])
}

async function check(command: string, args: readonly string[]): Promise<void> {
  const code = await run(command, args, { ...process.env, CONTAINERS_CONF })
  if (code !== 0) throw new Error(`${command} ${args[0]} failed`)
}

function log(text: string): void {
  process.stderr.write(`${text}\n`)
}

function exists(image: string): boolean {
  return podman('image', 'exists', image)
}

function pull(image: string): boolean {
  return exists(image) || podman('pull', '--quiet', image)
}

function podman(...args: string[]): boolean {
  return spawnSync('podman', args, { env: { ...process.env, CONTAINERS_CONF }, stdio: 'ignore' }).status === 0
}
