import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { checkFrozenFiles, FROZEN_LIST, listNewFrozenFiles } from '../lib/frozen-files.ts'
import { root } from '../lib/project.ts'

it('no frozen fixture has changed or disappeared, and each is listed', () => {
  expect(checkFrozenFiles(root)).toEqual([])
  expect(readFileSync(join(root, FROZEN_LIST), 'utf8')).toContain('fixtures/frozen/0.1.0/')
})

describe('the check of frozen fixtures', () => {
  const FILE = 'packages/a/test/fixtures/frozen/1/data'
  let directory: string

  function write(path: string, content: string): void {
    mkdirSync(dirname(join(directory, path)), { recursive: true })
    writeFileSync(join(directory, path), content)
  }

  function commit(): void {
    const env = { PATH: process.env['PATH'], GIT_CONFIG_GLOBAL: '/dev/null', GIT_CONFIG_NOSYSTEM: '1' }
    for (const line of ['init', 'add .', '-c user.name=test -c user.email=test@example.org commit -m test'])
      execFileSync('git', line.split(' '), { cwd: directory, env, stdio: 'pipe' })
  }

  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'frozen-'))
    write(FILE, 'old')
    write(FROZEN_LIST, '')
    listNewFrozenFiles(directory)
  })
  afterEach(() => rmSync(directory, { recursive: true }))

  it('accepts a new file once it is listed', () => {
    commit()
    write('e2e/fixtures/frozen/2/data', 'new')
    expect(checkFrozenFiles(directory)).toEqual([expect.stringMatching(/2\/data is not listed.*npm run freeze/)])
    expect(listNewFrozenFiles(directory)).toEqual(['e2e/fixtures/frozen/2/data'])
    expect(checkFrozenFiles(directory)).toEqual([])
  })

  it('reports a changed or deleted file, also without Git and after new files were listed', () => {
    write(FILE, 'new')
    listNewFrozenFiles(directory)
    expect(checkFrozenFiles(directory)).toEqual([expect.stringContaining(`${FILE} has changed`)])
    rmSync(join(directory, FILE))
    listNewFrozenFiles(directory)
    expect(checkFrozenFiles(directory)).toEqual([expect.stringContaining(`${FILE} has disappeared`)])
  })

  it('reports a file that was replaced together with its line, before and after the commit', () => {
    commit()
    write(FILE, 'new')
    write(FROZEN_LIST, '')
    listNewFrozenFiles(directory)
    expect(checkFrozenFiles(directory)).toEqual([expect.stringContaining('has lost the line')])
    commit()
    expect(checkFrozenFiles(directory)).toEqual([expect.stringContaining('has lost the line')])
  })
})
