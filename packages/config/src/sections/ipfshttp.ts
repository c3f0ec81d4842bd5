import { authorizationOf } from '@ipfs-cluster/api'
import { address, bool, duration, int, text } from '../schema/kinds.ts'
import { option, section } from '../schema/option.ts'
import type { ConfigOf } from '../schema/option.ts'
import { notBelow0 } from './checks.ts'

export type IpfsHttpConfig = ConfigOf<typeof ipfshttpSection>

export const ipfshttpSection = section({
  key: 'ipfshttp',
  env: 'CLUSTER_IPFSHTTP',
  goStruct: 'jsonConfig',
  doc: 'The IPFS node whose pins this peer manages.',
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
      range: 'bearer:TOKEN or basic:USER:PASSWORD',
      doc: "Credentials for the IPFS node: an `AuthSecret` in Kubo's `API.Authorizations` that allows `/api/v0`. Empty: none."
    }),
    connect_swarms_delay: option(duration, {
      default: 30_000,
      ...notBelow0('ipfshttp.connect_swarms_delay is invalid'),
      doc:
        'Delay after the start before the IPFS node is connected to those of the other peers. 0: never. A follower, and ' +
        'a peer with an embedded IPFS node, connect at once.'
    }),
    ipfs_request_timeout: option(duration, {
      default: 300_000,
      ...notBelow0('ipfshttp.ipfs_request_timeout invalid'),
      doc: 'Timeout for requests to the IPFS node.'
    }),
    pin_timeout: option(duration, {
      default: 120_000,
      ...notBelow0('ipfshttp.pin_timeout invalid'),
      doc: 'Time without progress after which a pin fails.'
    }),
    unpin_timeout: option(duration, {
      default: 10_800_000,
      ...notBelow0('ipfshttp.unpin_timeout invalid'),
      doc: 'Timeout for an unpin.'
    }),
    repogc_timeout: option(duration, {
      default: 86_400_000,
      ...notBelow0('ipfshttp.repogc_timeout invalid'),
      doc: 'Timeout for a garbage collection.'
    }),
    informer_trigger_interval: option(int, {
      default: 0,
      absent: 'zero',
      ...notBelow0('ipfshttp.informer_trigger_interval'),
      doc: 'Number of pins and unpins after which metrics are published at once. 0: only at their interval.'
    }),
    unpin_disable: option(bool, {
      default: false,
      absent: 'zero',
      written: 'filled',
      doc: 'Never remove pins from the IPFS node.'
    })
  }
})
