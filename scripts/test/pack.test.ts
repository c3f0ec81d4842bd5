import { expect, it } from '@jest/globals'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { libraryManifest, manifests, programManifest } from '../lib/pack.ts'
import { root } from '../lib/project.ts'

const published = manifests()
const read = (path: string): string => readFileSync(join(root, path), 'utf8')

it('keeps the fields of a manifest that it has no reason to remove', () => {
  const kept = { name: 'a', version: '1.0.0', repository: 'github:a/b', os: ['linux'], engines: { node: '>=99' } }
  const source = { ...kept, devDependencies: { jest: '1.0.0' } }
  expect(programManifest('ipfs-cluster-ctl', source)).toEqual({ ...kept, dependencies: {} })
  expect(libraryManifest(source)).toEqual({ ...kept, files: ['LICENSE', 'LICENSE-APACHE', 'LICENSE-MIT'] })
})

it('has the same public libraries as the embedding guide and the API reference', () => {
  const libraries = [...published].filter(([, { name }]) => /^@ipfs-cluster\/(?!internal-)/.test(name))
  const directories = libraries.map(([directory]) => directory).sort()
  const listed = read('docs/how-to/embedding.md').match(/(?<=^\| \[?`@ipfs-cluster\/)[\w-]+/gm)
  expect(listed?.toSorted()).toEqual(directories.map((each) => each.replace('lib/', '')).sort())
  expect(JSON.parse(read('scripts/tools/typedoc/typedoc.json')).entryPoints).toEqual(
    directories.map((each) => `../../../packages/${each}`)
  )
})

it('publishes each package after the exact versions of our packages that it needs', () => {
  const earlier: string[][] = []
  for (const manifest of published.values()) {
    const needed = Object.entries({ ...manifest.dependencies, ...manifest.peerDependencies })
    expect(earlier).toEqual(expect.arrayContaining(needed.filter(([name]) => name.includes('ipfs-cluster'))))
    expect(manifest.private).toBeUndefined()
    earlier.push([manifest.name, manifest.version])
  }
})

it('does not install libp2p with the client', () => {
  expect(Object.keys(published.get('client')!.dependencies!).filter((name) => name.includes('p2p'))).toEqual([])
})
