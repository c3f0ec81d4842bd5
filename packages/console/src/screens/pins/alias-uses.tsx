import type { Pin } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { Untrusted } from '../../components/untrusted.tsx'
import { can, client } from '../../state/api.ts'
import { linkTo } from '../../state/route.ts'
import { useLoaded } from '../../state/use-loaded.ts'

/** Names the aliases that have a pin as a version, and tells whether they serve it now. */
export function AliasUses({ pin: { cid } }: { pin: Pick<Pin, 'cid'> }): JSX.Element {
  const { value: aliases = [] } = useLoaded(
    async (signal) => (can('aliases:read') ? client.value.aliases.list({ signal }) : []),
    [client.value],
    { isRenewed: false }
  )
  return (
    <>
      {aliases
        .filter(({ versions }) => versions.some((version) => version.cid.equals(cid) && version.state !== 'failed'))
        .map((alias) => (
          <p key={alias.name} class="outcome">
            The alias{' '}
            <a href={linkTo('aliases', alias.name)}>
              <Untrusted text={alias.name} />
            </a>{' '}
            {alias.cid?.equals(cid) === true ? (
              <b>serves this content to its visitors.</b>
            ) : (
              'keeps this content as one of its versions.'
            )}
          </p>
        ))}
    </>
  )
}
