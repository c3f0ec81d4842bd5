/**
 * An OpenID Connect provider that prints its issuer URL. The argument is the redirect URI of the client `cluster`. It
 * accepts any password, and puts the account `NAME.GROUP` into that group. The client `ci` gets JWTs for its secret.
 * The client `cluster` has the secret in `$CLIENT_SECRET`, or else is public.
 */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import Provider from 'oidc-provider'

const server = createServer()
await once(server.listen(0, '127.0.0.1'), 'listening')
const issuer = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
const secret = process.env['CLIENT_SECRET']

const provider = new Provider(issuer, {
  clients: [
    {
      client_id: 'cluster',
      ...(secret === undefined ? { token_endpoint_auth_method: 'none' } : { client_secret: secret }),
      grant_types: ['authorization_code', 'urn:ietf:params:oauth:grant-type:device_code'],
      redirect_uris: process.argv.slice(2)
    },
    { client_id: 'ci', client_secret: 'secret', grant_types: ['client_credentials'], response_types: [] }
  ],
  claims: { profile: ['preferred_username', 'groups'], email: ['email'] },
  conformIdTokenClaims: false,
  pkce: { required: () => true },
  findAccount(_context, sub) {
    const [name, ...groups] = sub.split('.')
    return { accountId: sub, claims: () => ({ sub, preferred_username: name, groups }) }
  },
  features: {
    clientCredentials: { enabled: true },
    deviceFlow: { enabled: true },
    resourceIndicators: {
      getResourceServerInfo: (_context, audience) => ({ audience, scope: '', accessTokenFormat: 'jwt' })
    }
  }
})
provider.use(async (context, next) => {
  await next()
  // The built-in pages import a font from the internet.
  if (typeof context.body === 'string') context.body = context.body.replaceAll(/@import url\(.*?\);/g, '')
})
const handle = provider.callback()
server.on('request', (request, response) => void handle(request, response))
console.log(`issuer: ${issuer}`)
