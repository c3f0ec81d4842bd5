import type { CID } from 'multiformats/cid'
import type { JSX } from 'preact'
import { Data } from '../../components/data.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { utcTime, versionsWith } from '../../logic/aliases.ts'
import type { NamedVersion } from '../../logic/aliases.ts'
import { can, client } from '../../state/api.ts'
import { linkTo } from '../../state/route.ts'
import { useLoaded } from '../../state/use-loaded.ts'

/** Names the aliases that include a pin as a version, and shows whether they currently serve it. */
export function AliasUses({ versions }: { versions: readonly NamedVersion[] }): JSX.Element {
  return (
    <>
      {versions.map(({ alias, version: { cid, version, created } }) => (
        <p key={`${alias.name}@${version}`} class="outcome">
          The alias{' '}
          <a href={linkTo('aliases', alias.name, { version })}>
            <Untrusted text={alias.name} />
          </a>{' '}
          {alias.cid?.equals(cid) === true ? (
            <b>{alias.encrypt ? 'has this content as its current version.' : 'serves this content to its visitors.'}</b>
          ) : (
            `keeps this content as its version of ${utcTime(created)}.`
          )}
        </p>
      ))}
    </>
  )
}

/** Loads and names the aliases that a removal of content would affect. */
export function AffectedAliases({ cids }: { cids: readonly CID[] }): JSX.Element {
  const loaded = useLoaded(
    async (signal) => (can('aliases:read') ? client.value.aliases.list({ signal }) : []),
    [client.value]
  )
  return (
    <Data of={loaded}>
      {(aliases) => <AliasUses versions={cids.flatMap((cid) => versionsWith(aliases, (each) => each.equals(cid)))} />}
    </Data>
  )
}
