/** Each loop over pages, pieces or directories keeps several requests in flight, so that a distant peer costs little. */
import { randomBytes, randomUUID } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import { PAGE_LIMITS } from '../../../snapshots/src/format/boundaries.ts'
import { EncryptedContent } from '../encrypted-content.ts'
import { corrupting, ServedContent } from '../served-content.ts'

const served = new ServedContent()
const { at } = served

/** The number of requests that must wait at the same time. */
const OVERLAP = 4

/** Milliseconds for which the relay holds a response, unless enough others join it. */
const HOLD_TIMEOUT = 300

const MIB = 1 << 20
const DIRECTORIES = Array.from({ length: 12 }, (_, i) => `top/d${10 + i}`)
const PATHS = DIRECTORIES.flatMap((directory) => [`${directory}/a`, `${directory}/b`])

let alias = ''

const words = (line: string): string[] => line.replaceAll('NAME', alias).replaceAll('~', served.home).split(' ')
const succeed = (line: string): Promise<string> => served.outputOf(words(line))
const jobOf = (kind: string): string => `add --archive --encrypt=${kind === 'encrypted'} -Q --wait --alias NAME ~/tree`

beforeEach(async () => {
  alias = `a${randomUUID()}`
  jest.replaceProperty(PAGE_LIMITS, 'rows', 2)
  await succeed('key add')
})
afterEach(() => void jest.restoreAllMocks())

function write(paths: readonly string[], size = 100): void {
  for (const path of paths) {
    mkdirSync(dirname(at(`tree/${path}`)), { recursive: true })
    writeFileSync(at(`tree/${path}`), randomBytes(size))
  }
}

const differing = (paths: readonly string[]): string[] =>
  paths.filter(
    (path) =>
      !existsSync(at(`out/${path}`)) || !readFileSync(at(`out/${path}`)).equals(readFileSync(at(`tree/${path}`)))
  )

/** Holds the matching responses of an action. @returns true if {@link OVERLAP} of them have waited together */
async function overlaps(pattern: RegExp, action: () => Promise<unknown>): Promise<boolean> {
  const released = Promise.withResolvers<void>()
  let waiting = 0
  let hasOverlapped = false
  served.hold = async (url) => {
    if (hasOverlapped || !pattern.test(url)) return
    waiting++
    hasOverlapped = waiting >= OVERLAP
    if (hasOverlapped) released.resolve()
    await Promise.race([released.promise, new Promise((resolve) => setTimeout(resolve, HOLD_TIMEOUT))])
    waiting--
  }
  await action()
  return hasOverlapped
}

const LISTINGS = /scope=listing/
const CONTENT = /^(?!.*scope=listing).*entries=/

describe('the requests overlap', () => {
  const secondVersion = async (kind: string): Promise<void> => {
    write(PATHS)
    await succeed(jobOf(kind))
  }
  const withoutCache = (): void => rmSync(at('.cache'), { recursive: true })
  const existing = (): void => DIRECTORIES.forEach((each) => mkdirSync(at(`out/${each}`), { recursive: true }))

  it.each<[kind: string, line: string, pattern: RegExp, prepare?: (kind: string) => unknown]>([
    ['encrypted', 'get -o ~/out @NAME', LISTINGS],
    ['encrypted', 'get -o ~/out @NAME', CONTENT],
    ['encrypted', jobOf('encrypted'), LISTINGS, withoutCache],
    ['encrypted', 'ls @NAME/top', LISTINGS],
    ['encrypted', 'alias diff NAME', LISTINGS, secondVersion],
    ['encrypted', 'alias mv NAME/top moved', LISTINGS],
    ['plain', 'get -o ~/out @NAME', CONTENT, existing],
    ['plain', 'alias diff NAME', LISTINGS, secondVersion]
  ])('for %s content in %s, for %s', async (...[kind, line, pattern, prepare]) => {
    write(PATHS)
    await succeed(jobOf(kind))
    await prepare?.(kind)
    expect(await overlaps(pattern, () => succeed(line))).toBe(true)
    if (line.startsWith('get')) expect(differing(PATHS)).toEqual([])
  })

  it('for the lost files of a plain restore, which keeps all others', async () => {
    write(PATHS)
    await succeed(jobOf('plain'))
    const lost = PATHS.filter((path) => path.endsWith('/a'))
    const tampers = lost.map((path) => corrupting(readFileSync(at(`tree/${path}`))))
    served.tamper = (body, url) => tampers.reduce((each, tamper) => tamper(each, url) ?? each, body)
    const restore = async (): Promise<void> => {
      const { status, stderr } = await served.ctl(words('get -o ~/out @NAME'))
      expect([status, stderr.match(/(?<=^failed: )[^:]+/gm)?.sort(), differing(PATHS)]).toEqual([5, lost, lost])
    }
    expect(await overlaps(CONTENT, restore)).toBe(true)
  })
})

it('requests a bounded part of a large file while its pieces are late', async () => {
  jest.replaceProperty(PAGE_LIMITS, 'rows', 2000)
  write(['video'], 36 * MIB)
  await succeed(jobOf('encrypted'))
  const requests = (): number => served.traffic.requests.filter((url) => CONTENT.test(url)).length
  let ahead: Promise<number> | undefined
  served.hold = (url) => {
    if (!CONTENT.test(url)) return undefined
    ahead ??= new Promise((resolve) => setTimeout(() => resolve(requests()), HOLD_TIMEOUT))
    return ahead
  }
  await succeed('get -o ~/out @NAME')
  expect(differing(['video'])).toEqual([])
  expect(await ahead).toBeLessThanOrEqual(6)
  expect(requests()).toBeGreaterThanOrEqual(9)
})

describe.each(['plain', 'encrypted'])('a refused request of %s content', (kind) => {
  beforeEach(async () => {
    write(PATHS)
    await succeed(jobOf(kind))
    for (const directory of DIRECTORIES) mkdirSync(at(`out/${directory}`), { recursive: true })
  })

  it('is repeated if it has waited behind others of the restore', async () => {
    let count = 0
    served.isLimited = async (url) => {
      if (!CONTENT.test(url) || ++count !== 1) return false
      const before = served.traffic.requests.length
      // A further request, or a file, shows that the client has received another response.
      await until(() => served.traffic.requests.length > before || differing(PATHS).length < PATHS.length)
      return new Promise((resolve) => setTimeout(resolve, HOLD_TIMEOUT, true))
    }
    await succeed('get -o ~/out @NAME')
    expect(differing(PATHS)).toEqual([])
  })

  it('ends the restore if no other advances', async () => {
    served.isLimited = (url) => CONTENT.test(url)
    expect((await served.ctl(words('get -o ~/out @NAME'))).stderr).toContain('your requests exceed the limit')
  })
})

it('gives each new file below a deleted directory its own partial file', async () => {
  write(PATHS)
  await succeed(jobOf('plain'))
  await succeed('get -o ~/out @NAME')
  rmSync(at('out/top'), { recursive: true })
  const added = DIRECTORIES.map((directory) => `${directory}/new`)
  write(added, 600_000)
  await succeed(jobOf('plain'))
  await overlaps(CONTENT, () => succeed('get -o ~/out @NAME'))
  expect([differing(added), readdirSync(at('out'))]).toEqual([[], ['top']])
})

it('edits a path without waiting for the lost pieces of other paths', async () => {
  write(PATHS, 200_000)
  const rows = await new EncryptedContent(served).rows(await succeed(jobOf('encrypted')))
  await succeed('alias rm --wait NAME/top/d10')
  const names = served.traffic.requests.flatMap((url) => {
    const query = new URL(url, served.host).searchParams
    return ['below', 'entries'].flatMap((key) =>
      Buffer.from(query.get(key) ?? '', 'base64url')
        .toString()
        .split('/')
    )
  })
  const others = rows.filter(({ path, piece }) => piece !== undefined && !/^top\/d1[01]/.test(path))
  expect(others.filter(({ piece }) => names.includes(piece?.name ?? ''))).toEqual([])
})
