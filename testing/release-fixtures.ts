import { readdirSync } from 'node:fs'
import { mkdir, writeFile } from 'node:fs/promises'
import process from 'node:process'
import { buffer } from 'node:stream/consumers'
import { gzipSync } from 'node:zlib'
import { describe, it } from '@jest/globals'
import { packTar } from 'modern-tar/fs'
import manifest from '../packages/lib/runtime/package.json' with { type: 'json' }
import { unpackArchive } from './archive.ts'

/** Its fixtures must exist, so that a test cannot pass without any. */
const FIRST_RELEASE = '0.1.0'

export interface ReleaseFixture {
  /** Has `RELEASE/NAME.tar.gz` for each release. */
  readonly fixtures: URL
  /** Creates an empty directory that is removed after the test. */
  temporaryDirectory(): Promise<string>
  /** Writes the data with the code of this build. */
  make(directory: string): Promise<void>
  /** Compares the data with literal values. It can change the directory. `release` is absent for this build. */
  check(directory: string, release?: string): Promise<void>
}

/**
 * Declares the tests that this build reads the data of each release, and its own.
 *
 * With `IPFS_CLUSTER_TEST_FREEZE=COMMIT`, it also saves its own as the fixture of that main. The value 1 stands for the
 * version number. It never overwrites a fixture.
 */
export function testReleaseFixtures(name: string, fixture: ReleaseFixture): void {
  const archiveOf = (release: string): URL => new URL(`${release}/${name}.tar.gz`, fixture.fixtures)

  describe(`the ${name}`, () => {
    it('of this build has the expected content', async () => {
      const directory = await fixture.temporaryDirectory()
      await fixture.make(directory)
      const archive = gzipSync(await buffer(packTar(directory)))
      await fixture.check(directory)
      const main = process.env['IPFS_CLUSTER_TEST_FREEZE']
      if (!main) return
      const target = archiveOf(main === '1' ? manifest.version : main)
      await mkdir(new URL('.', target), { recursive: true })
      await writeFile(target, archive, { flag: 'wx' })
    })

    const releases = new Set([FIRST_RELEASE, ...readdirSync(fixture.fixtures)])
    it.each([...releases])('of release %s has the expected content', async (release) => {
      const directory = await fixture.temporaryDirectory()
      await unpackArchive(archiveOf(release), directory)
      await fixture.check(directory, release)
    })
  })
}
