import { describe, expect, it } from '@jest/globals'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { linksOf } from '../lib/docs/markdown.ts'
import { libraryManifest, manifests, programManifest, publishedReadme } from '../lib/pack.ts'
import { root } from '../lib/project.ts'
import { NAMES } from '../lib/release/names.ts'

const LOCAL = { scope: '@other', image: 'other' }
const HOSTED = { ...LOCAL, repository: 'some/name' }

const published = manifests()
const read = (path: string): string => readFileSync(join(root, path), 'utf8')

it('keeps the fields of a manifest that it has no reason to remove', () => {
  const kept = { name: 'a', version: '1.0.0', os: ['linux'], engines: { node: '>=99' } }
  const source = { ...kept, devDependencies: { jest: '1.0.0' } }
  expect(programManifest('ipfs-cluster-ctl', source, LOCAL)).toEqual({ ...kept, dependencies: {} })
  expect(libraryManifest({ ...source, description: 'A' }, LOCAL)).toEqual({
    ...kept,
    description: 'A (unstable API)',
    files: ['LICENSE', 'LICENSE-APACHE', 'LICENSE-MIT']
  })
})

it('publishes under the given scope and repository', () => {
  const dependencies = { '@ipfs-cluster/api': '1.0.0', '@ipfs-cluster/raft': '1.0.0' }
  const source = { name: '@ipfs-cluster/core', version: '1.0.0', dependencies }
  const repository = { url: 'git+https://github.com/some/name.git' }
  expect(libraryManifest(source, HOSTED)).toMatchObject({
    name: '@other/core',
    repository,
    dependencies: { '@other/api': '1.0.0', '@other/internal-raft': '1.0.0' }
  })
  expect(programManifest('ipfs-cluster-ctl', source, HOSTED)).toMatchObject({ repository })
})

describe('a published README', () => {
  it('has no relative link to another file', () => {
    const pages = [...published.keys()].flatMap((name) => [LOCAL, HOSTED].map((names) => publishedReadme(name, names)))
    expect(pages.flatMap(linksOf).filter(({ path }) => path !== '')).toEqual([])
  })

  it('links to the files of its version', () => {
    const url = `https://github.com/some/name/blob/v${published.get('service')?.version}/packages/ctl/README.md`
    expect(publishedReadme('service', HOSTED)).toContain(`](${url})`)
  })

  it('marks a library as unstable, but not a program', () => {
    expect(publishedReadme('core', LOCAL)).toMatch(/^# @other\/core\n\n\*\*This library is unstable/)
    expect(publishedReadme('ctl', LOCAL)).not.toContain('unstable')
  })
})

it('has the same public libraries as the embedding guide and the API reference', () => {
  const libraries = [...published].filter(([, { name }]) => /^@[\w-]+\/(?!internal-)/.test(name))
  const directories = libraries.map(([directory]) => directory).sort()
  const listed = read('docs/how-to/embedding.md').match(/(?<=^\| \[?`@[\w-]+\/)[\w-]+/gm)
  expect(listed?.toSorted()).toEqual(directories.map((each) => each.replace('lib/', '')).sort())
  expect(JSON.parse(read('scripts/tools/typedoc/typedoc.json')).entryPoints).toEqual(
    directories.map((each) => `../../../packages/${each}`)
  )
})

it('publishes each package after the exact versions of our packages that it needs', () => {
  const earlier: string[][] = []
  for (const manifest of published.values()) {
    const needed = Object.entries({ ...manifest.dependencies, ...manifest.peerDependencies })
    expect(earlier).toEqual(expect.arrayContaining(needed.filter(([name]) => name.startsWith(NAMES.scope))))
    expect(manifest.private).toBeUndefined()
    earlier.push([manifest.name, manifest.version])
  }
})

it('does not install libp2p with the client', () => {
  expect(Object.keys(published.get('client')!.dependencies!).filter((name) => name.includes('p2p'))).toEqual([])
})
