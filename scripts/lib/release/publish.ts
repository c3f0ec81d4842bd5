import { spawnSync } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { manifests } from '../pack.ts'
import { run } from '../project.ts'
import type { Release } from './archive.ts'
import { PACKAGES_DIRECTORY, verifyRelease } from './make.ts'
import { PLATFORMS } from './platforms.ts'

/** A command with its arguments. */
type Command = readonly [program: string, ...args: string[]]

/** Destination and description of a release. */
export interface Publication {
  /** Repository on GitHub: `<owner>/<repository>`. */
  readonly repository: string
  /** Hash of the commit. */
  readonly revision: string
  /** Path of the release notes. */
  readonly notes: string
}

/**
 * Commands that publish a release. The npm packages come last, since they cannot be withdrawn.
 *
 * @param isPublished - returns true if npm has this version of a package already, from an earlier attempt
 */
export function publishCommands(
  { version, destination }: Release,
  { repository, revision, notes }: Publication,
  isPublished: (name: string) => boolean
): Command[] {
  // Prereleases must not become the default version.
  const isPrerelease = version.includes('-')
  const tag = `v${version}`
  const image = `ghcr.io/${repository.toLowerCase()}`
  const tags = [tag, ...(isPrerelease ? [] : ['latest'])].map((name) => `--tag=${image}:${name}`)
  const build = [
    '--platform=linux/amd64,linux/arm64',
    '--provenance=mode=max',
    '--sbom=true',
    ...tags,
    `--build-arg=VERSION=${version}`,
    `--build-arg=REVISION=${revision}`,
    // Links the image to the repository on GitHub.
    `--label=org.opencontainers.image.source=https://github.com/${repository}`
  ]
  const draft = [
    '--draft',
    '--verify-tag',
    ...(isPrerelease ? ['--prerelease'] : []),
    `--title=${tag}`,
    `--notes-file=${notes}`
  ]
  const files = readdirSync(destination, { withFileTypes: true }).filter((entry) => entry.isFile())
  const names = [...manifests().values()].map(({ name }) => name).filter((name) => !isPublished(name))
  return [
    ['docker', 'buildx', 'build', '--push', ...build, '.'],
    ['gh', 'release', 'create', tag, ...draft, ...files.map(({ name }) => join(destination, name)).sort()],
    ...names.map((name): Command => {
      const tarball = `${name.replace('@', '').replace('/', '-')}-${version}.tgz`
      const path = join(destination, PACKAGES_DIRECTORY, tarball)
      return ['npm', 'publish', path, '--access=public', '--provenance', `--tag=${isPrerelease ? 'next' : 'latest'}`]
    })
  ]
}

/**
 * Publishes the existing files of a release.
 *
 * @throws Error before publishing anything if the release is incomplete, or at the first command that fails
 */
export async function publish(release: Release, publication: Publication): Promise<void> {
  verifyRelease(release, PLATFORMS)
  for (const { name, repository } of manifests().values()) {
    if (repository === undefined) {
      throw new Error(`${name} has no repository field, which npm requires for provenance. See docs/dev/releasing.md`)
    }
  }
  const isPublished = (name: string): boolean =>
    spawnSync('npm', ['view', `${name}@${release.version}`, 'version'], { encoding: 'utf8' }).stdout.trim() !== ''
  for (const [program, ...args] of publishCommands(release, publication, isPublished)) {
    if ((await run(program, args)) !== 0) throw new Error(`${program} ${args.join(' ')} failed`)
  }
}
