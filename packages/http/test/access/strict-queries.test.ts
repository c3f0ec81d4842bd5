/** Sends every changing route of the REST API a query that it would misread, and checks the codes of errors. */
import { ERRORS } from '@ipfs-cluster/api'
import { ServedPeer } from '@ipfs-cluster/testing/http/access/served-peer'
import type { Session } from '@ipfs-cluster/testing/http/access/served-peer'
import { FakeCluster, PEER } from '@ipfs-cluster/testing/http/fake-cluster'
import { describe, expect, it } from '@jest/globals'
import { EventFeed, restRoutes } from '../../src/rest/index.ts'

const served = new ServedPeer()

const ROUTES = restRoutes(new EventFeed(new FakeCluster()))
const CHANGING_ROUTES = ROUTES.filter(({ method }) => method !== 'GET')
const PATH_VALUES: Record<string, string> = { namespace: 'ipfs', peer: PEER, name: 'some', user: 'dana' }

function requestFor({ method, path }: (typeof ROUTES)[number], query = ''): string {
  const target = path.replaceAll(/\{(\w+)\.*\}/g, (_, key: string) => PATH_VALUES[key] ?? 'bafkqaalb')
  return `${method} ${target}?${query}`
}

async function responseTo(session: Session, request: string): Promise<{ code: string | null; text: string }> {
  const response = await session.open('rest', request)
  return { code: response.headers.get('X-Error-Code'), text: await response.text() }
}

async function expectRefusal(request: string, subject: string): Promise<void> {
  const { code, text } = await responseTo(served.root, request)
  expect({ request, code, text }).toEqual({ request, code: 'ERR_BAD_REQUEST', text: expect.stringContaining(subject) })
}

describe.each(CHANGING_ROUTES)('$method $path', (route) => {
  it('refuses a dry run that it would not recognize', async () => {
    for (const query of [
      'dry-run=True',
      'dry-run=1',
      'dry-run=',
      'dry-run',
      'dry_run=true',
      'dry%2Drun=%zz',
      'a=b;dry-run=true'
    ])
      await expectRefusal(requestFor(route, query), route.isExtension === true && query.startsWith('a') ? 'a' : 'dry')
  })

  it('refuses a dry run unless it has one', async () => {
    if (route.queryParameters.some(({ name }) => name === 'dry-run')) return
    await expectRefusal(requestFor(route, 'dry-run=true'), 'dry-run')
  })
})

describe.each(CHANGING_ROUTES.filter(({ isExtension }) => isExtension))('our route $method $path', (route) => {
  it('refuses an unknown parameter', () => expectRefusal(requestFor(route, 'unheard-of=1'), 'unheard-of'))

  it('refuses malformed values', async () => {
    const typed = route.queryParameters.filter(({ type }) => type === 'boolean' || type === 'integer')
    for (const { name } of typed) await expectRefusal(requestFor(route, `${name}=yes`), name)
  })
})

describe('a route of the Go release', () => {
  it('ignores unknown parameters, and a dry run that is turned off', async () => {
    const { lines } = await served.root.add('lenient', 'unheard-of=1&dry_run=false')
    expect(await served.root.rest(`DELETE /pins/${lines[0].cid}?unheard-of=1`)).toMatchObject({ status: 200 })
  })

  it.each([
    'alias=',
    'alias=site&if-cid=',
    'alias=site&if-seen=',
    'alias=site&source=',
    'alias=site&take-over=always',
    'keep=2',
    'if-cid=bafkqaalb'
  ])('refuses an upload with %s, which would lose a safeguard', async (query) => {
    expect(await served.root.add('content', query)).toMatchObject({ status: 400 })
  })

  it('refuses a malformed value of our parameter', () => expectRefusal('DELETE /pins/bafkqaalb?force=yes', 'force'))
})

it.each(['dry-run', 'dryRun'])('refuses a line of a batch that would ignore %s', async (key) => {
  const { lines } = await served.root.rest('POST /pins/batch', JSON.stringify({ cid: 'bafkqaalb', [key]: true }))
  expect(lines).toMatchObject([{ error_code: 'ERR_BAD_REQUEST' }])
})

describe('the code of an error', () => {
  it.each(ROUTES)('accompanies each failure of $method $path', async (route) => {
    for (const session of [served.session('Bearer wrong'), await served.user({}, { scope: 'read-only' })]) {
      const response = await session.open('rest', requestFor(route))
      await response.body?.cancel()
      if (response.status >= 400) expect(Object.keys(ERRORS)).toContain(response.headers.get('X-Error-Code'))
    }
  })

  it('does not reveal whether another user has an alias', async () => {
    const owner = await served.user()
    const otherUser = await served.user()
    expect(await owner.add('private', 'alias=present')).toMatchObject({ status: 200 })
    for (const route of ROUTES.filter(({ path }) => path.startsWith('/aliases/{'))) {
      const codeFor = async (name: string): Promise<string | null> => {
        const path = route.path.replace(/\{\w+\}/, `${owner.name}:${name}`)
        return (await responseTo(otherUser, requestFor({ ...route, path }))).code
      }
      expect([route.name, await codeFor('present')]).toEqual([route.name, await codeFor('absent')])
    }
  })
})
