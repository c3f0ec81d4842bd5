const REDACTED = 'REDACTED'

/**
 * Hides the parts of a URL that may be secret: user and password, the values of the query, and the fragment. The URL
 * may lack a scheme, or be malformed. A secret in the path cannot be recognized.
 *
 * @example
 * redactUrl('https://user:password@example.org/a?token=b') // https://REDACTED@example.org/a?token=REDACTED
 */
export function redactUrl(url: string): string {
  const [scheme = ''] = /^[a-z][a-z\d+.-]*:\/\//i.exec(url) ?? []
  const rest = url.slice(scheme.length)
  // A URL is often malformed because its password contains a `/`, `?` or `#`, so in a malformed URL everything up to
  // the last `@` is redacted.
  const user = URL.canParse(`http://${rest}`) ? /^[^/?#]*@/ : /^.*@/s
  const [, base = '', query, fragment] =
    /^([^?#]*)(?:\?([^#]*))?(#.*)?$/s.exec(rest.replace(user, `${REDACTED}@`)) ?? []
  const pairs = query?.split('&').map((pair) => pair.slice(0, pair.search(/=[^=]/) + 1) + REDACTED)
  return (
    scheme + base + (pairs === undefined ? '' : `?${pairs.join('&')}`) + (fragment === undefined ? '' : `#${REDACTED}`)
  )
}

/** Hides the secrets of a URL in a text that may repeat them, such as an error or the response to a request for it. */
export function redactUrlIn(text: string, url: string): string {
  const { username = '', password = '', search = '' } = URL.parse(url) ?? {}
  // Short values are not secrets, and would match unrelated text.
  const values = [
    username,
    password,
    ...search
      .slice(1)
      .split('&')
      .map((pair) => pair.replace(/^[^=]*=(?!=|$)/, '')),
    ...new URLSearchParams(search).values()
  ]
  const secrets = values.filter((value) => value.length >= 6)
  return secrets.reduce(
    (rest, secret) => rest.replaceAll(secret, REDACTED),
    text.replaceAll(url, () => redactUrl(url))
  )
}

/**
 * Hides JWTs, private age keys and the secrets of tokens and webhooks, even truncated. Keeps the public ID of a token.
 */
export function redactTokens(text: string): string {
  return text
    .replace(/([0-9a-f]{16}(?:_|%5f))[0-9a-f]{8,}/gi, `$1${REDACTED}`)
    .replace(/\b[0-9a-f]{48}\b|eyJ[\w-]{1,512}\.eyJ[\w.-]*|AGE-SECRET-KEY-[\w-]*|whsec_[\w+/=%]+/g, REDACTED)
}
