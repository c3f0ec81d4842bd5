import { describe, expect, it } from '@jest/globals'
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { needs } from '../jest/needs.ts'
import { releaseNotes } from '../lib/release/notes.ts'
import { publishCommands } from '../lib/release/publish.ts'
import { sbom } from '../lib/release/sbom.ts'
import { strip } from '../lib/release/strip.ts'

const CHANGELOG = `# Changelog

## 1.3.1

### Fixes

- one

## 1.3.0-rc.1

- two
`

describe('releaseNotes', () => {
  it.each([
    ['1.3.1', '### Fixes\n\n- one'],
    ['1.3.0-rc.1', '- two']
  ])('returns the section for %s', (version, notes) => {
    expect(releaseNotes(version, CHANGELOG)).toBe(notes)
  })

  it('rejects a version without a section', () => {
    expect(() => releaseNotes('1.3.0', CHANGELOG)).toThrow('Add the section "## 1.3.0"')
  })
})

describe('publishCommands', () => {
  const publication = { repository: 'Some/Name', revision: 'abc', notes: '/notes.md' }

  it('creates a draft with all files, then publishes the missing npm packages', () => {
    const calls = callsFor('1.3.0', (name) => name !== 'ipfs-cluster-ctl')
    expect(calls.map(([program]) => program)).toEqual(['docker', 'gh', 'npm'])
    expect(calls[0]).toEqual(
      expect.arrayContaining(['--tag=ghcr.io/some/name:v1.3.0', '--tag=ghcr.io/some/name:latest', '.'])
    )
    expect(calls[1]).toEqual(expect.arrayContaining(['v1.3.0', '--draft', expect.stringMatching(/a\.tar\.gz$/)]))
    expect(calls[1]).not.toContainEqual(expect.stringMatching(/npm$/))
    expect(calls[2]).toEqual(
      expect.arrayContaining(['--tag=latest', expect.stringMatching(/ipfs-cluster-ctl-1\.3\.0\.tgz$/)])
    )
  })

  it('does not tag a prerelease as latest', () => {
    const [image = [], draft, ...packages] = callsFor('1.3.0-rc.1', () => false)
    expect(image).not.toContain('--tag=ghcr.io/some/name:latest')
    expect(draft).toContain('--prerelease')
    expect(packages.every((call) => call.includes('--tag=next'))).toBe(true)
    expect(packages.length).toBeGreaterThan(10)
  })

  function callsFor(version: string, isPublished: (name: string) => boolean): string[][] {
    const destination = mkdtempSync(join(tmpdir(), 'ipfs-cluster-release-'))
    try {
      mkdirSync(join(destination, 'npm'))
      writeFileSync(join(destination, 'a.tar.gz'), '')
      return publishCommands({ version, time: 0, destination }, publication, isPublished).map((call) => [...call])
    } finally {
      rmSync(destination, { recursive: true })
    }
  }
})

describe('sbom', () => {
  it('lists each package once, with the hash of its tarball', () => {
    const subject = { name: 'prog', version: '1.0.0', license: 'MIT', time: 0 }
    const part = { name: '@a/b', version: '2.0.0', license: 'MIT OR Apache-2.0', integrity: 'sha512-AQID' }
    expect(JSON.parse(sbom(subject, [part, part]))).toMatchObject({
      metadata: { timestamp: '1970-01-01T00:00:00.000Z', component: { type: 'application', name: 'prog' } },
      components: [{ purl: 'pkg:npm/%40a/b@2.0.0', hashes: [{ alg: 'SHA-512', content: '010203' }] }]
    })
  })
})

describe('strip', () => {
  needs('linux').it('produces a working executable', () => {
    const directory = mkdtempSync(join(tmpdir(), 'ipfs-cluster-strip-'))
    try {
      const original = readFileSync('/bin/echo')
      const stripped = strip(original)
      expect(stripped.length).toBeLessThan(original.length)
      writeFileSync(join(directory, 'echo'), stripped, { mode: 0o755 })
      expect(execFileSync(join(directory, 'echo'), ['it runs'], { encoding: 'utf8' })).toBe('it runs\n')
    } finally {
      rmSync(directory, { recursive: true })
    }
  })

  it('does not modify a signed macOS executable', () => {
    const file = Buffer.from('cffaedfe0c000001', 'hex')
    expect(strip(file)).toBe(file)
  })
})
