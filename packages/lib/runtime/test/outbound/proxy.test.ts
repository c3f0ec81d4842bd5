import { describe, expect, it } from '@jest/globals'
import { proxyFor } from '../../src/outbound/proxy.ts'

describe('proxyFor', () => {
  it.each<[url: string, exceptions: string, isProxied: boolean]>([
    ['http://127.1.2.3', '', false],
    ['http://LOCALHOST:1', '', false],
    ['http://[::1]', '', false],
    ['http://[::ffff:127.0.0.1]', '', false],
    ['http://0.0.0.0:5001', '', false],
    ['http://192.0.2.1', ',', true],
    ['http://192.0.2.1', '*', false],
    ['http://192.0.2.1', '10.0.0.0/8, 192.0.2.0/24', false],
    ['http://192.0.2.1', '192.0.2.0/33,192.0.2.0/x,2001:db8::/32,2.1,.1', true],
    ['http://192.0.2.1', '192.0.2.1', false],
    ['http://192.0.2.1', '192.0.2.1:81', true],
    ['http://192.0.2.1', '192.0.2.1:80', false],
    ['http://[2001:db8::1]', '2001:db8::/32', false],
    ['http://[2001:db8::1]', '2001:db8:0::1', false],
    ['https://[2001:db8::1]', '[2001:db8::1]:443', false],
    ['https://[2001:db8::1]', '[2001:db8::1]:80', true],
    ['http://a.example.org', 'example.org', false],
    ['https://example.org', 'example.org:443', false],
    ['http://example.org', '.example.org', true],
    ['http://a.example.org', '*.EXAMPLE.org', false],
    ['http://badexample.org', 'example.org', true]
  ])('%s with no_proxy=%s: %j', (url, exceptions, isProxied) => {
    const env = { HTTP_PROXY: 'proxy:3128', https_proxy: 'proxy:3128', no_proxy: exceptions }
    expect(proxyFor(url, env)?.url.host).toBe(isProxied ? 'proxy:3128' : undefined)
  })

  it('uses only the variable of the scheme, and prefers uppercase', () => {
    expect(proxyFor('https://a', { HTTP_PROXY: 'p' })).toBeUndefined()
    expect(proxyFor('http://a', { HTTPS_PROXY: 'p', HTTP_PROXY: '' })).toBeUndefined()
    expect(proxyFor('http://a', { HTTP_PROXY: 'upper', http_proxy: 'lower' })?.url.host).toBe('upper')
  })

  it('ignores HTTP_PROXY in CGI scripts, where it is a request header', () => {
    expect(proxyFor('http://a', { HTTP_PROXY: 'evil:1', REQUEST_METHOD: 'GET' })).toBeUndefined()
  })

  it('decodes credentials, and tolerates a bare percent sign', () => {
    expect(proxyFor('http://a', { HTTP_PROXY: 'me:p%40%@p' })?.authorization).toBe(`Basic ${btoa('me:p@%')}`)
  })

  it.each(['socks5://me:secret@p:1', 'https://me:secret@p', 'me:secret@p:99999'])('refuses %s', (proxy) => {
    expect(() => proxyFor('http://a', { HTTP_PROXY: proxy })).toThrow(/^(?!.*secret).* in HTTP_PROXY: only HTTP/)
    expect(proxyFor('http://localhost', { HTTP_PROXY: proxy })).toBeUndefined()
  })

  it.each(['http://me:123#secret@p:1', 'me:a/secret@p:1', 'http://me:?secret@p'])(
    'refuses the password in %s',
    (proxy) => {
      expect(() => proxyFor('http://a', { HTTP_PROXY: proxy })).toThrow(/^(?!.*secret).* Percent-encode/)
    }
  )
})
