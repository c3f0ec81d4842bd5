import type { JSX } from 'preact'
import { Untrusted } from '../../components/untrusted.tsx'
import { utcTime } from '../../logic/aliases.ts'
import type { NamedVersion } from '../../logic/aliases.ts'
import { linkTo } from '../../state/route.ts'

/** Names the aliases that include a pin as a version, and shows whether they currently serve it. */
export function AliasUses({ versions }: { versions: readonly NamedVersion[] }): JSX.Element {
  return (
    <>
      {versions.map(({ alias, version: { cid, version, created } }) => (
        <p key={alias.name} class="outcome">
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
