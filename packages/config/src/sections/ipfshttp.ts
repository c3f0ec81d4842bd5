import { authorizationOf } from '@ipfs-cluster/api'
import { address, bool, duration, int, text } from '../schema/kinds.ts'
import { option, section } from '../schema/option.ts'
import { notBelow0 } from './checks.ts'

export const ipfshttpSection = section({
  key: 'ipfshttp',
  env: 'CLUSTER_IPFSHTTP',
  goStruct: 'jsonConfig',
  doc: 'Configures the connection to the IPFS node that stores content for this peer.',
  options: {
    node_multiaddress: option(address, {
      default: '/ip4/127.0.0.1/tcp/5001',
      absent: 'zero',
      failure: (reason) => `error parsing ipfs_node_multiaddress: ${reason}`,
      doc: 'Address of the RPC API of the IPFS node.'
    }),
    auth_secret: option(text, {
      default: '',
      written: 'filled',
      hidden: true,
      shownIfEmpty: '(none: set this key or CLUSTER_IPFSHTTP_AUTHSECRET)',
      check: (value) =>
        value === '' || authorizationOf(value) !== undefined ? undefined : 'ipfshttp.auth_secret is invalid',
      range: 'in the form bearer:TOKEN or basic:USER:PASSWORD',
      doc:
        'Credentials for the RPC API of the IPFS node, if it requires authentication. Use an `AuthSecret` from ' +
        "Kubo's `API.Authorizations` that allows `/api/v0`. The embedded node requires these credentials from all clients."
    }),
    connect_swarms_delay: option(duration, {
      default: 30_000,
      ...notBelow0('ipfshttp.connect_swarms_delay is invalid'),
      doc:
        'How long the peer waits after startup before it connects its IPFS node to the other IPFS nodes in the ' +
        'cluster. Use 0 to disable these connections. Followers and peers with an embedded IPFS node connect ' +
        'immediately. Unless this is 0, the peer also keeps the nodes of up to 256 trusted peers that are online on ' +
        "Kubo's peering list, so that Kubo asks them for blocks without a DHT. Your own entries and Kubo's " +
        'configuration file stay unchanged.'
    }),
    ipfs_request_timeout: option(duration, {
      default: 300_000,
      ...notBelow0('ipfshttp.ipfs_request_timeout invalid'),
      doc: 'Timeout for requests to the IPFS node. For uploads and listings, it limits the time without progress.'
    }),
    pin_timeout: option(duration, {
      default: 120_000,
      ...notBelow0('ipfshttp.pin_timeout invalid'),
      doc: 'A pin operation fails if it makes no progress for this long. An update that takes longer continues as a new pin.'
    }),
    unpin_timeout: option(duration, {
      default: 10_800_000,
      ...notBelow0('ipfshttp.unpin_timeout invalid'),
      doc: 'Timeout for an unpin operation.'
    }),
    repogc_timeout: option(duration, {
      default: 86_400_000,
      ...notBelow0('ipfshttp.repogc_timeout invalid'),
      doc: 'Timeout for garbage collection on the IPFS node.'
    }),
    informer_trigger_interval: option(int, {
      default: 0,
      absent: 'zero',
      ...notBelow0('ipfshttp.informer_trigger_interval'),
      doc:
        'The peer regularly publishes metrics for allocation, such as its free space. This option triggers an ' +
        'extra update after the given number of pin and unpin operations. Use 0 to disable the extra updates.'
    }),
    unpin_disable: option(bool, {
      default: false,
      absent: 'zero',
      written: 'filled',
      doc: 'If true, the peer never removes pins from its IPFS node.'
    })
  }
})
