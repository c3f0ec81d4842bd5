import { expect, it } from '@jest/globals'
import { redactUrl, redactUrlIn } from '../src/index.ts'

it.each([
  ['https://example.org/pkg@1/service.json', 'https://example.org/pkg@1/service.json'],
  ['127.0.0.1:8080/ipns/name', '127.0.0.1:8080/ipns/name'],
  ['', ''],
  ['https://user:secret@example.org/a', 'https://REDACTED@example.org/a'],
  ['https://secret@example.org', 'https://REDACTED@example.org'],
  ['user:se@cret@example.org/a', 'REDACTED@example.org/a'],
  ['http://user:se/c?r#et@example.org/a', 'http://REDACTED@example.org/a'],
  ['http://a/b?token=secret&secret&c2VjcmV0==#secret', 'http://a/b?token=REDACTED&REDACTED&REDACTED#REDACTED']
])('redacts %j', (url, shown) => {
  expect(redactUrl(url)).toBe(shown)
})

it('redacts the secrets of a URL in a text that repeats them', () => {
  const url = 'http://user:password@a/b?v=1&token=se%2Fcret'
  expect(redactUrlIn(`1 ${url} /b?token=se%2Fcret se/cret password`, url)).toBe(
    `1 ${redactUrl(url)} /b?token=REDACTED REDACTED REDACTED`
  )
})
