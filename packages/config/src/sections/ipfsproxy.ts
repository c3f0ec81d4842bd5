import { address, addresses, bool, duration, int, list, path, text } from '../schema/kinds.ts'
import { option, section } from '../schema/option.ts'
import type { ConfigOf } from '../schema/option.ts'
import { allowedHosts } from './allowed-hosts.ts'
import { notBelow0 } from './checks.ts'

export type IpfsProxyConfig = ConfigOf<typeof ipfsproxySection>

const MIN_HEADER_BYTES = 4096

export const ipfsproxySection = section({
  key: 'ipfsproxy',
  env: 'CLUSTER_IPFSPROXY',
  goStruct: 'jsonConfig',
  doc: 'The RPC API of the IPFS node, with pins that are cluster pins.',
  options: {
    listen_multiaddress: option(addresses, {
      default: ['/ip4/127.0.0.1/tcp/9095'],
      failure: (reason) => `error parsing proxy listen_multiaddress: ${reason}`,
      doc: 'Listen addresses.'
    }),
    node_multiaddress: option(address, {
      default: '/ip4/127.0.0.1/tcp/5001',
      failure: (reason) => `error parsing ipfs node_multiaddress: ${reason}`,
      doc: 'Address of the RPC API of the IPFS node.'
    }),
    node_https: option(bool, { default: false, written: 'filled', doc: 'Use HTTPS for requests to the IPFS node.' }),
    log_file: option(path, {
      default: '',
      doc: 'Access log file. Empty: requests are written to the log of the peer.'
    }),
    read_timeout: option(duration, {
      default: 0,
      ...notBelow0('ipfsproxy.read_timeout is invalid'),
      doc: 'Timeout for reading a request. 0: none.'
    }),
    read_header_timeout: option(duration, {
      default: 5000,
      ...notBelow0('ipfsproxy.read_header_timeout is invalid'),
      doc: 'Timeout for reading the request headers.'
    }),
    write_timeout: option(duration, {
      default: 0,
      ...notBelow0('ipfsproxy.write_timeout is invalid'),
      doc: 'Timeout for writing a response. 0: none.'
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
      range: `${MIN_HEADER_BYTES} or above`,
      doc: 'Maximum size of the request headers in bytes.'
    }),
    extract_headers_extra: option(list, {
      default: [],
      written: 'filled',
      doc: 'Further response headers to copy from the IPFS node.'
    }),
    extract_headers_path: option(text, {
      default: '/api/v0/version',
      written: 'changed',
      doc: 'Path requested from the IPFS node to read its response headers.'
    }),
    extract_headers_ttl: option(duration, {
      default: 300_000,
      written: 'changed',
      ...notBelow0('ipfsproxy.extract_headers_ttl is invalid'),
      doc: 'How long these headers are cached. 0: forever.'
    }),
    allowed_hosts: allowedHosts
  }
})
