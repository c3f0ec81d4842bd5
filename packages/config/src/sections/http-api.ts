import { isApiUrl } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import { identityFromJson } from '../identity.ts'
import { addresses, bool, duration, int, list, map, mapOfLists, path, text } from '../schema/kinds.ts'
import { option, section } from '../schema/option.ts'
import { baseUrl } from '../schema/urls.ts'
import type { Option } from '../schema/option.ts'
import { allowedHosts } from './allowed-hosts.ts'
import { notBelow0 } from './checks.ts'

const MIN_HEADER_BYTES = 4096

const restapi = httpApi(
  'restapi',
  '/ip4/127.0.0.1/tcp/9094',
  'Configures the REST API, which `ipfs-cluster-ctl` and the web console use.'
)
export const restapiSection = section<typeof restapi.options & { advertise_url: Option<string> }>({
  ...restapi,
  options: {
    ...restapi.options,
    advertise_url: option(baseUrl(), {
      default: '',
      written: 'filled',
      check: (value) =>
        value === '' || isApiUrl(value)
          ? undefined
          : 'restapi.advertise_url is invalid: use an HTTP or HTTPS URL without a path, such as https://node1.example.org:9094',
      doc:
        'URL at which clients reach this API, such as `https://node1.example.org:9094`. If empty, clients do not ' +
        'discover this peer. Followers and the Go release ignore this option.'
    })
  }
})
export const pinsvcapiSection = httpApi(
  'pinsvcapi',
  '/ip4/127.0.0.1/tcp/9097',
  'Configures the IPFS Pinning Service API.'
)

function httpApi(key: string, listen: string, doc: string) {
  return section({
    key,
    env: `CLUSTER_${key.toUpperCase()}`,
    goStruct: 'jsonConfig',
    doc,
    options: {
      http_listen_multiaddress: option(addresses, {
        default: [listen],
        doc: 'Addresses on which the API listens. Use `/unix/PATH` for a Unix socket.'
      }),
      ssl_cert_file: option(path, {
        default: '',
        written: 'filled',
        doc:
          'TLS certificate file. Set this option and `ssl_key_file` to serve the API over HTTPS. The peer reloads ' +
          'both files when they change.'
      }),
      ssl_key_file: option(path, { default: '', written: 'filled', doc: 'Private key file for the TLS certificate.' }),
      read_timeout: option(duration, {
        default: 0,
        ...timeout('read_timeout is'),
        doc: 'Timeout for reading a request. Use 0 for no timeout.'
      }),
      read_header_timeout: option(duration, {
        default: 5000,
        ...timeout('read_header_timeout is'),
        doc: 'Timeout for reading the request headers.'
      }),
      write_timeout: option(duration, {
        default: 0,
        ...timeout('write_timeout is'),
        doc: 'Timeout for writing a response. Use 0 for no timeout.'
      }),
      idle_timeout: option(duration, {
        default: 120_000,
        ...timeout('idle_timeout'),
        doc: 'Time after which an idle connection is closed.'
      }),
      max_header_bytes: option(int, {
        default: MIN_HEADER_BYTES,
        check: (value) =>
          value < MIN_HEADER_BYTES ? `${key}.max_header_bytes must be not less then ${MIN_HEADER_BYTES}` : undefined,
        range: `at least ${MIN_HEADER_BYTES}`,
        doc: 'Maximum size of the request headers in bytes.'
      }),
      libp2p_listen_multiaddress: option(addresses, {
        default: [],
        written: 'filled',
        doc: 'Listen addresses of a dedicated libp2p host that serves the API. Requires `id` and `private_key`.'
      }),
      id: option(text, {
        default: '',
        written: 'filled',
        doc: 'Peer ID of the dedicated libp2p host that serves the API.'
      }),
      private_key: option(text, {
        default: '',
        written: 'filled',
        hidden: true,
        doc: 'Private key of the dedicated libp2p host that serves the API.'
      }),
      basic_auth_credentials: option(map, {
        default: null,
        absent: 'zero',
        hidden: true,
        check: (value) =>
          value !== null && Object.keys(value).length === 0
            ? `${key}.basic_auth_creds should be null or have at least one entry`
            : undefined,
        doc:
          'Map of usernames to passwords for HTTP basic authentication. If null, the API requires no ' +
          'authentication, unless `cluster.protect_apis` or `access.require_credentials` applies.'
      }),
      http_log_file: option(path, {
        default: '',
        doc: 'Access log file. If empty, requests are written to the main log of the peer.'
      }),
      headers: option(mapOfLists, { default: {}, absent: 'zero', doc: 'Headers added to every response.' }),
      cors_allowed_origins: option(list, {
        default: ['*'],
        absent: 'zero',
        doc: 'Origins that may send cross-origin (CORS) requests. An empty list allows all, and `["none"]` allows none.'
      }),
      cors_allowed_methods: option(list, {
        default: ['GET'],
        absent: 'zero',
        doc: 'HTTP methods that cross-origin requests may use.'
      }),
      cors_allowed_headers: option(list, {
        default: [],
        absent: 'zero',
        doc: 'Headers that cross-origin requests may include.'
      }),
      cors_exposed_headers: option(list, {
        default: ['Content-Type', 'X-Stream-Output', 'X-Chunked-Output', 'X-Content-Length'],
        absent: 'zero',
        doc: 'Response headers that scripts from other origins may read.'
      }),
      cors_allow_credentials: option(bool, {
        default: true,
        absent: 'zero',
        doc: 'If true, cross-origin requests may include credentials.'
      }),
      cors_max_age: option(duration, {
        default: 0,
        ...timeout('cors_max_age is'),
        doc: 'How long browsers may cache the response to a CORS preflight request.'
      }),
      allowed_hosts: allowedHosts
    },
    checks: [
      {
        key: 'libp2p_listen_multiaddress',
        failure: ({ id, privateKey, libp2pListenMultiaddress }) => {
          const set = [id !== '', privateKey !== '', libp2pListenMultiaddress.length > 0].filter(Boolean).length
          return set === 1 || set === 2 ? 'all ID, private_key and libp2p_listen_multiaddress should be set' : undefined
        }
      },
      {
        key: 'id',
        failure: ({ id, privateKey }) =>
          id === '' || privateKey === '' ? undefined : identityFault(key, id, privateKey)
      }
    ]
  })

  function timeout(name: string): ReturnType<typeof notBelow0> {
    return notBelow0(`${key}.${name} invalid`)
  }
}

/** Validates the identity of the libp2p host. Returns the error message of the Go release. */
function identityFault(key: string, id: string, privateKey: string): string | undefined {
  try {
    identityFromJson({ id, private_key: privateKey })
    return undefined
  } catch (err) {
    const isMismatch = messageOf(err).includes('does not match')
    return isMismatch ? `${key}.ID does not match private_key` : `error parsing ${key}.private_key: ${messageOf(err)}`
  }
}
