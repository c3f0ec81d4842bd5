import { expect, it } from '@jest/globals'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parse } from 'yaml'
import { root } from '../lib/project.ts'

interface Job {
  readonly needs?: string | readonly string[]
  readonly uses?: string
  readonly steps?: readonly { readonly run?: string; readonly with?: object }[]
}

const jobsOf = (path: string): Record<string, Job> => parse(readFileSync(join(root, path), 'utf8')).jobs
const release = jobsOf('.github/workflows/release.yml')

/** Commands of a job, or of the workflow that it calls. */
function commandsOf({ uses, steps = [] }: Job): string[] {
  return uses === undefined ? steps.flatMap(({ run }) => run ?? []) : Object.values(jobsOf(uses)).flatMap(commandsOf)
}

/** Commands that must succeed before a job of the release starts. */
function commandsBefore(name: string): string[] {
  return [release[name]?.needs ?? []].flat().flatMap((each) => [...commandsBefore(each), ...commandsOf(release[each]!)])
}

it.each([
  /^npm run audit$/,
  /\.ci\/run$/,
  /test:system -- --shard=/,
  /test:go -- --shard=/,
  /test:long -- --shard=/,
  /test:long -- release/,
  /IPFS_CLUSTER_RELEASE=.* test:system -- guides/,
  /IPFS_CLUSTER_IMAGE_ARCHIVE=.* test:long/
])('a tag is published only after %s', (command) => {
  expect(commandsBefore('publish')).toContainEqual(expect.stringMatching(command))
})

it('attests the image that the release has pushed', () => {
  expect(release['publish']?.steps).toEqual(
    expect.arrayContaining([
      expect.objectContaining({ id: 'release', run: 'npm run release' }),
      {
        uses: expect.stringContaining('actions/attest-build-provenance@'),
        with: expect.objectContaining({ 'subject-digest': expect.stringContaining('steps.release.outputs.digest') })
      }
    ])
  )
})

it('checks the bundled runtimes each week, but not for each change', () => {
  const commandsIn = (path: string): string[] => Object.values(jobsOf(path)).flatMap(commandsOf)
  expect(commandsIn('.github/workflows/weekly.yml')).toContain('npm run runtimes')
  expect(commandsIn('.github/workflows/test.yml')).not.toContain('npm run runtimes')
})

it('fetches the history for each job that runs the upgrade from the previous main', () => {
  const jobs = globSync('.github/workflows/*.yml', { cwd: root })
    .flatMap((path) => Object.values(jobsOf(path)))
    .filter(({ steps }) => steps?.some(({ run = '' }) => /\.ci\/run$|test:gate|test:system -- --shard/.test(run)))
  expect(jobs).not.toEqual([])
  for (const { steps } of jobs) expect(steps?.[0]?.with).toMatchObject({ 'fetch-depth': 0 })
})

it('pins each action to a commit, with its version in a comment for Dependabot', () => {
  const actions = globSync('.github/**/*.yml', { cwd: root }).flatMap(
    (file) => readFileSync(join(root, file), 'utf8').match(/(?<=\buses: )[^.].*/g) ?? []
  )
  expect(actions).not.toEqual([])
  expect(actions.filter((action) => !/@[\da-f]{40} # v\d+\.\d+\.\d+$/.test(action))).toEqual([])
})
