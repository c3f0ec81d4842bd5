import { address, addresses, bool, duration, int, list, map, path, text } from '../schema/kinds.ts'
import { option, section } from '../schema/option.ts'
import { allowedHosts } from './allowed-hosts.ts'
import { notBelow0 } from './checks.ts'

const MIN_HEADER_BYTES = 4096

export const ipfsproxySection = section({
  key: 'ipfsproxy',
  env: 'CLUSTER_IPFSPROXY',
  goStruct: 'jsonConfig',
  doc: 'Configures the IPFS proxy. The proxy serves the Kubo RPC API and applies pin commands to the entire cluster.',
  options: {
    listen_multiaddress: option(addresses, {
      default: ['/ip4/127.0.0.1/tcp/9095'],
      failure: (reason) => `error parsing proxy listen_multiaddress: ${reason}`,
      doc: 'Addresses on which the proxy listens.'
    }),
    node_multiaddress: option(address, {
      default: '/ip4/127.0.0.1/tcp/5001',
      failure: (reason) => `error parsing ipfs node_multiaddress: ${reason}`,
      doc: 'Address of the RPC API of the IPFS node.'
    }),
    node_https: option(bool, {
      default: false,
      written: 'filled',
      doc: 'If true, the proxy uses HTTPS for requests to the IPFS node.'
    }),
    log_file: option(path, {
      default: '',
      doc: 'Access log file. If empty, requests are written to the main log of the peer.'
    }),
    read_timeout: option(duration, {
      default: 0,
      ...notBelow0('ipfsproxy.read_timeout is invalid'),
      doc: 'Timeout for reading a request. Use 0 for no timeout.'
    }),
    read_header_timeout: option(duration, {
      default: 5000,
      ...notBelow0('ipfsproxy.read_header_timeout is invalid'),
      doc: 'Timeout for reading the request headers.'
    }),
    write_timeout: option(duration, {
      default: 0,
      ...notBelow0('ipfsproxy.write_timeout is invalid'),
      doc: 'Timeout for writing a response. Use 0 for no timeout.'
    }),
    idle_timeout: option(duration, {
      default: 60_000,
      ...notBelow0('ipfsproxy.idle_timeout invalid'),
      doc: 'Time after which an idle connection is closed.'
    }),
    max_header_bytes: option(int, {
      default: MIN_HEADER_BYTES,
      check: (value) =>
        value < MIN_HEADER_BYTES
          ? `ipfsproxy.max_header_size must be greater or equal to ${MIN_HEADER_BYTES}`
          : undefined,
      range: `at least ${MIN_HEADER_BYTES}`,
      doc: 'Maximum size of the request headers in bytes.'
    }),
    extract_headers_extra: option(list, {
      default: [],
      written: 'filled',
      doc: 'Additional headers that the proxy copies from the IPFS node into its own responses.'
    }),
    extract_headers_path: option(text, {
      default: '/api/v0/version',
      written: 'changed',
      doc:
        'API path on the IPFS node. The proxy requests this path and copies headers from the result into its own ' +
        'responses.'
    }),
    extract_headers_ttl: option(duration, {
      default: 300_000,
      written: 'changed',
      ...notBelow0('ipfsproxy.extract_headers_ttl is invalid'),
      doc: 'How long the proxy caches the headers that it copies from the IPFS node. Use 0 to cache them indefinitely.'
    }),
    basic_auth_credentials: option(map, {
      default: null,
      absent: 'zero',
      written: 'filled',
      hidden: true,
      check: (value) =>
        value !== null && Object.keys(value).length === 0
          ? 'ipfsproxy.basic_auth_credentials must be null or have at least one entry'
          : undefined,
      doc:
        'Map of usernames to passwords for HTTP basic authentication. If null, the proxy requires no ' +
        'authentication, unless `cluster.protect_apis` or `access.require_credentials` applies. The Go release ' +
        'ignores this option.'
    }),
    cors_allowed_origins: option(list, {
      default: [],
      written: 'changed',
      doc:
        'Origins whose web pages may use the proxy, such as `https://app.example.org`. If empty, the CORS rules of the ' +
        'IPFS node apply, and the other `cors_` options have no effect. The Go release ignores all of them.'
    }),
    cors_allowed_methods: option(list, {
      default: [],
      written: 'changed',
      doc: 'HTTP methods that cross-origin requests may use. An empty list allows `GET`, `POST` and `HEAD`.'
    }),
    cors_allowed_headers: option(list, {
      default: [],
      written: 'changed',
      doc:
        'Headers that cross-origin requests may include. An empty list allows `Accept`, `Authorization`, ' +
        '`Content-Type` and `X-Requested-With`.'
    }),
    cors_exposed_headers: option(list, {
      default: ['Content-Type', 'X-Stream-Output', 'X-Chunked-Output', 'X-Content-Length'],
      written: 'changed',
      doc: 'Response headers that scripts from other origins may read.'
    }),
    cors_allow_credentials: option(bool, {
      default: false,
      written: 'changed',
      doc: 'If true, cross-origin requests may include the passwords that the browser has stored. Tokens do not need this.'
    }),
    cors_max_age: option(duration, {
      default: 0,
      written: 'changed',
      ...notBelow0('ipfsproxy.cors_max_age is invalid'),
      doc: 'How long browsers may cache the response to a CORS preflight request.'
    }),
    allowed_hosts: allowedHosts,
    wait_for_pins: option(bool, {
      default: false,
      written: 'filled',
      doc:
        'If true, `pin add` and `pin update` wait until the pin has its minimum number of replicas, and `pin ls` lists ' +
        'only such pins. Set this option if a peer of another cluster uses the proxy. The Go release ignores it.'
    })
  }
})
