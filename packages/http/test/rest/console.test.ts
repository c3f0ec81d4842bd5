import { serve } from '@ipfs-cluster/testing/http/serve'
import type { Served } from '@ipfs-cluster/testing/http/serve'
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { brotliCompressSync } from 'node:zlib'

const PAGE = '<!doctype html><script type="module" src="main-ABCDEFGH.js"></script>'
const SCRIPT = 'export {}'

describe('the web console', () => {
  const consoleDirectory = mkdtempSync(join(tmpdir(), 'console-'))
  let served: Served

  beforeAll(async () => {
    const files = { 'index.html': PAGE, 'main-ABCDEFGH.js': SCRIPT, 'secret.json': '{}' }
    for (const [name, text] of Object.entries(files)) {
      writeFileSync(join(consoleDirectory, name), text)
      writeFileSync(join(consoleDirectory, `${name}.br`), brotliCompressSync(text))
    }
    served = await serve({ consoleDirectory, basicAuthCredentials: { user: 'secret' } })
  })
  afterAll(async () => {
    await served[Symbol.asyncDispose]()
    rmSync(consoleDirectory, { recursive: true })
  })

  it('is a page that needs no credentials, and may run only its own scripts', async () => {
    const page = await get('/console/')
    expect(page).toMatchObject({ status: 200, body: PAGE })
    expect(page.fields).toMatchObject({
      'content-type': 'text/html; charset=utf-8',
      'cache-control': 'no-cache',
      'x-content-type-options': 'nosniff'
    })
    const policy = page.fields['content-security-policy']
    for (const rule of ["default-src 'none'", "script-src 'self'", "frame-ancestors 'none'"]) {
      expect(policy).toContain(rule)
    }
    expect(policy).not.toContain('unsafe')
    expect(page.fields).not.toHaveProperty('access-control-allow-origin')
  })

  it('has a relative redirect, which also works behind a path of a reverse proxy', async () => {
    const { status, fields } = await get('/console')
    expect({ status, location: fields['location'] }).toEqual({ status: 307, location: 'console/' })
  })

  it('has scripts that browsers keep', async () => {
    const { status, fields } = await get('/console/main-ABCDEFGH.js')
    expect(status).toBe(200)
    expect(fields['cache-control']).toContain('immutable')
  })

  it('is compressed for browsers that accept it', async () => {
    const response = await fetch(urlOf('/console/'), { headers: { 'accept-encoding': 'br' } })
    expect(response.headers.get('content-encoding')).toBe('br')
    expect(response.headers.get('vary')).toContain('Accept-Encoding')
    expect(await response.text()).toBe(PAGE)
  })

  it('is not sent again if the browser has it', async () => {
    const { fields } = await get('/console/')
    const tag = fields['etag'] ?? ''
    expect(await get('/console/', { 'If-None-Match': tag })).toMatchObject({ status: 304, body: '' })
    expect(await get('/console/', { 'If-None-Match': '"other"' })).toMatchObject({ status: 200 })
  })

  it.each(['secret.json', 'main-ABCDEFGH.js.br', '..%2Fservice.json', 'missing.js', 'index.html%00.js'])(
    'has no file %s',
    async (name) => {
      expect((await get(`/console/${name}`)).status).toBeGreaterThanOrEqual(400)
    }
  )

  it('opens no password box: the page has its own login', async () => {
    const refused = await get('/id', { 'X-Requested-With': 'console' })
    expect(refused.status).toBe(401)
    expect(refused.fields['www-authenticate']).not.toContain('Basic')
    expect((await get('/id')).headers).toContainEqual(['Www-Authenticate', expect.stringContaining('Basic')])
  })

  it('accepts a token in a form only for downloads, which cannot run scripts', async () => {
    const issued = await fetch(urlOf('/token'), {
      method: 'POST',
      headers: { authorization: `Basic ${btoa('user:secret')}` }
    })
    const { token } = (await issued.json()) as { token: string }
    const submit = (path: string, form: Record<string, string>): Promise<Response> =>
      fetch(urlOf(path), { method: 'POST', body: new URLSearchParams(form) })
    const path = '/console/content/no-cid'
    const accepted = await submit(path, { access_token: token })
    expect([accepted.status, accepted.headers.get('content-security-policy')]).toEqual([400, 'sandbox'])
    for (const refused of [
      await submit(path, {}),
      await submit(path, { access_token: 'wrong' }),
      await submit(path, { access_token: token, padding: 'x'.repeat(5000) }),
      await submit(`${path}?access_token=${token}`, {}),
      await submit('/token', { access_token: token })
    ])
      expect(refused.status).toBe(401)
  })

  it('is where / leads browsers before they log in, but no other client', async () => {
    const browser = { Accept: 'text/html,application/xhtml+xml,*/*;q=0.8' }
    expect(await get('/', browser)).toMatchObject({ status: 307, fields: { location: 'console/' } })
    expect([(await get('/', { Accept: '*/*' })).status, (await get('/nothing', browser)).status]).toEqual([401, 401])
    await using open = await serve({ consoleDirectory })
    expect(await open.send({ path: '/' })).toMatchObject({ status: 404, body: '{"code":404,"message":"not found"}\n' })
  })

  function urlOf(path: string): string {
    return `http://${served.target.host}:${served.target.port}${path}`
  }

  async function get(path: string, headers: Record<string, string> = {}): Promise<PageResponse> {
    const response = await served.send({ path, headers })
    const fields = Object.fromEntries(response.headers.map(([name, value]) => [name.toLowerCase(), value]))
    return { ...response, fields }
  }
})

interface PageResponse {
  readonly status: number
  readonly body: string
  readonly headers: readonly (readonly [string, string])[]
  readonly fields: Readonly<Record<string, string>>
}
