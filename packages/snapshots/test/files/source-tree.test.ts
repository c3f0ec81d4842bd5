import { closeSync, mkdirSync, readdirSync, readFileSync, renameSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { hasDescriptors } from '../../src/files/directories.ts'
import { SourceTree } from '../../src/files/source-tree.ts'

let directory = ''
const at = (path: string): string => join(directory, path)

beforeEach(async () => {
  directory = await temporaryDirectory()
  for (const top of ['source/a', 'outside']) {
    mkdirSync(at(`${top}/b`), { recursive: true })
    writeFileSync(at(`${top}/b/file`), top)
    writeFileSync(at(`${top}/b/${top.replace('/', '-')}`), '')
    symlinkSync(top, at(`${top}/b/link`))
  }
})

afterEach(() => removeDirectory(directory))

/** Each way to read from a tree. A new method of the tree needs a row. */
const READS = {
  names: (tree: SourceTree) => tree.names('a/b').join(),
  target: (tree: SourceTree) => tree.target('a/b/link'),
  open(tree: SourceTree) {
    using file = tree.open('a/b/file')
    return Buffer.from(file.read(new Uint8Array(100), 0)).toString()
  },
  // Only Linux can hold an entry.
  hold(tree: SourceTree) {
    if (!hasDescriptors()) return tree.target('a/b/link')
    const descriptor = tree.hold('a/b/file')
    const content = readFileSync(`/proc/self/fd/${descriptor}`, 'utf8')
    closeSync(descriptor)
    return content
  }
}

it('has a row for each method that reads content', () => {
  const others = ['constructor', 'pathOf', 'stats', 'checkPresent']
  expect(Object.getOwnPropertyNames(SourceTree.prototype).sort()).toEqual([...others, ...Object.keys(READS)].sort())
})

describe.each(hasDescriptors() ? [true, false] : [false])('with descriptors: %s', (isAnchored) => {
  const cases = Object.entries(READS).flatMap(([name, read]) =>
    (['source/a', 'source/a/b'] as const).flatMap((swapped) =>
      [true, false].map((wasRead) => ({ name, read, swapped, wasRead }))
    )
  )

  it.each(cases)('$name stays inside if $swapped becomes a link (read before: $wasRead)', ({ read, ...each }) => {
    using tree = new SourceTree(at('source'), { isAnchored })
    if (each.wasRead) expect(read(tree)).toContain('source')
    renameSync(at(each.swapped), at('source/moved'))
    symlinkSync(at(each.swapped.replace('source/a', 'outside')), at(each.swapped))
    let result: string
    try {
      result = read(tree)
    } catch (error) {
      result = ((error as Error).cause as NodeJS.ErrnoException).code ?? ''
    }
    expect(result).toMatch(/source|^ENOTDIR$/)
  })

  it('reads more directories than it keeps open, and keeps none after its disposal', () => {
    const count = (): number => (hasDescriptors() ? readdirSync('/proc/self/fd').length : 0)
    const deep = Array.from({ length: 100 }, () => 'd').join('/')
    mkdirSync(at(`source/${deep}/end`), { recursive: true })
    const tree = new SourceTree(at('source'), { isAnchored })
    const before = count()
    expect(tree.names(deep)).toEqual(['end'])
    expect(count()).toBeLessThan(before + 70)
    tree[Symbol.dispose]()
    expect(READS.open(tree)).toBe('source/a')
    expect(count()).toBeLessThanOrEqual(before)
  })
})
