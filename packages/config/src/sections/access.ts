import { bool, duration, path } from '../schema/kinds.ts'
import { option, section } from '../schema/option.ts'
import type { ConfigOf } from '../schema/option.ts'
import { oidcIssuers } from './oidc.ts'
import { defaultsOf } from '../schema/read.ts'

export type AccessConfig = ConfigOf<typeof accessSection>

const SPREADS =
  'The setting spreads to the other peers, which store it in `facts.json`. Removing it does not undo that.'

export const accessSection = section({
  key: 'access',
  env: 'CLUSTER_ACCESS',
  goStruct: 'jsonConfig',
  byHand: true,
  doc:
    'Configures a peer that has users. The peer writes an audit log only if this section is present. The Go ' +
    'release ignores this section.',
  options: {
    audit_log: option(path, {
      default: '',
      doc: 'Audit log file. If empty, audit events are written to the main log of the peer.'
    }),
    unpin_after: option(duration, {
      default: 3_600_000,
      check: (value) => (value < 1000 ? 'access.unpin_after is invalid' : undefined),
      range: 'at least "1s"',
      doc:
        'How long a CID stays pinned after its last pin request is removed. The delay gives requests from other ' +
        'peers time to arrive.'
    }),
    require_credentials: option(bool, {
      default: false,
      written: 'changed',
      doc: `If true, the APIs of all trusted peers require credentials. ${SPREADS}`
    }),
    require_invitation: option(bool, {
      default: false,
      written: 'changed',
      doc: `If true, the cluster secret alone grants no trust, and removing a peer revokes it. ${SPREADS}`
    }),
    require_private_nodes: option(bool, {
      default: false,
      written: 'changed',
      doc: `If true, a peer whose embedded IPFS node is public gets no content. ${SPREADS}`
    }),
    oidc: option(oidcIssuers, {
      default: [],
      written: 'filled',
      check: (issuers) =>
        new Set(issuers.map(({ issuer }) => issuer)).size < issuers.length
          ? 'access.oidc lists an issuer twice. Merge the entries'
          : undefined,
      doc:
        'OpenID Connect issuers that can log in to this peer, with rules that map claims to users. The guide ' +
        '"Log in with OpenID Connect" lists the keys.'
    })
  }
})

/** The section `access` with its defaults. */
export function defaultAccess(): AccessConfig {
  return defaultsOf(accessSection)
}
