import { describe, expect, it } from '@jest/globals'
import { globSync, mkdirSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { licensesOf, missingTexts } from '../lib/licenses.ts'
import { lockedPackage } from '../lib/lockfile.ts'
import { root } from '../lib/project.ts'
import { addonNotices, formatNotices, inlineNotices, noticesOf } from '../lib/release/native-notices.ts'
import type { Notice } from '../lib/release/native-notices.ts'
import { PLATFORMS } from '../lib/release/platforms.ts'
import { platformAddons } from '../lib/release/program-files.ts'

const LEVEL = lockedPackage('node_modules/classic-level')
const CRC = lockedPackage('node_modules/@node-rs/crc32-linux-x64-gnu')
const WITH_WASM = ['undici', '@chainsafe/as-sha256', '@chainsafe/as-chacha20poly1305', 'hash-wasm'].map((name) =>
  lockedPackage(`node_modules/${name}`)
)

// The release would fail too, but only after the update of the dependency was merged.
it('scripts/notices has exactly the files for the locked versions of the native code', () => {
  const native = PLATFORMS.flatMap(({ nodeName, bun }) => [
    LEVEL,
    bun,
    ...platformAddons('ipfs-cluster-service', nodeName)
  ])
  const needed = new Set([...native, ...WITH_WASM].map((each) => formatNotices(noticesOf(each))))
  const files = globSync(join(root, 'scripts/notices/*')).map((path) => readFileSync(path, 'utf8'))
  expect(files.length).toBe(needed.size)
  // Otherwise a malformed heading would hide a component.
  for (const file of files) expect(needed.has(file.slice(file.indexOf('==> ')))).toBe(true)
})

it('licensesOf includes the licenses of vendored code', () => {
  expect(licensesOf(['node_modules/classic-level'])).toContain('The LevelDB Authors')
})

describe('a package without a license text', () => {
  it('gets the standard text, with its author instead of ours', () => {
    const text = licensesOf(['node_modules/err-code'])
    expect(text).toMatch(/copyright IndigoUnited[^]*Permission is hereby granted/)
    expect(text).not.toContain('IPFS Cluster')
  })

  it('gets the text of each license that its file only links to', () => {
    expect(missingTexts('a', '(Apache-2.0 OR MIT)', ['See https://opensource.org'])).toEqual([
      expect.stringContaining('END OF TERMS AND CONDITIONS'),
      expect.stringContaining('Permission is hereby granted')
    ])
  })

  it('is rejected if there is no standard text', () => {
    expect(() => missingTexts('a', 'MIT AND Zlib', [])).toThrow('no standard text for "Zlib"')
  })
})

describe('inlineNotices', () => {
  it('returns llhttp for undici, and nothing for a package without WebAssembly', () => {
    expect(inlineNotices([join(root, 'node_modules/undici')])).toContainEqual({
      purl: 'pkg:generic/llhttp',
      license: 'MIT',
      text: expect.stringContaining('Fedor Indutny')
    })
    expect(inlineNotices([join(root, 'node_modules/err-code')])).toEqual([])
  })

  it.each(["atob('AGFzbQEAAAA=')", 'Uint8Array.from([0, 97, 115, 109, 1])'])('rejects %s without notices', (code) => {
    using directory = mkdtempDisposableSync(join(tmpdir(), 'ipfs-cluster-notices-'))
    writeFileSync(join(directory.path, 'package.json'), JSON.stringify({ name: 'new', version: '1.0.0' }))
    writeFileSync(join(directory.path, 'index.js'), code)
    expect(() => inlineNotices([directory.path])).toThrow('scripts/notices/new-1.0.0.txt')
  })
})

describe('addonNotices', () => {
  it('returns the components of an addon', () => {
    expect(noticesFor(LEVEL)).toMatchObject([
      { purl: expect.stringContaining('leveldb'), text: expect.stringContaining('The LevelDB Authors') },
      { purl: expect.stringContaining('snappy'), text: expect.stringContaining('Copyright 2011, Google Inc') }
    ])
  })

  it.each([
    { name: 'new-addon', version: LEVEL.version },
    { name: LEVEL.name, version: '99.0.0' }
  ])('rejects $name $version, which has no notices', (addon) => {
    expect(() => noticesFor(addon)).toThrow(`scripts/notices/${addon.name}-${addon.version}.txt`)
  })

  it('rejects a binary with a crate that the notices lack', () => {
    const binary = '\0/.cargo/registry/src/index.crates.io-1949cf8c/sha-1-0.9.8/src/lib.rs\0'
    expect(() => noticesFor(CRC, binary)).toThrow('lacks pkg:cargo/sha-1@0.9.8')
  })

  function noticesFor({ name, version }: { name: string; version: string }, binary = ''): Notice[] {
    using directory = mkdtempDisposableSync(join(tmpdir(), 'ipfs-cluster-notices-'))
    const addon = join(directory.path, 'lib/node_modules', name)
    mkdirSync(join(addon, 'build'), { recursive: true })
    writeFileSync(join(addon, 'package.json'), JSON.stringify({ name, version }))
    writeFileSync(join(addon, 'build/addon.node'), binary)
    return addonNotices(directory.path)
  }
})
