import type { ComponentChildren, JSX } from 'preact'
import { ClusterError } from '@ipfs-cluster/api'
import { messageOf } from '../texts/message.ts'
import { ageOf } from '../state/ages.ts'
import type { Loaded } from '../state/use-loaded.ts'
import { texts } from '../texts/index.ts'
import { Untrusted } from './untrusted.tsx'

interface DataProps<T> {
  readonly of: Loaded<T>
  readonly children: (value: T) => ComponentChildren
}

/** Shows data once it is there. If it cannot be renewed, says why, and how old it is. */
export function Data<T>({ of: { value, error, at }, children }: DataProps<T>): JSX.Element {
  const t = texts.value
  // `Contact` tells of a peer that does not respond, once for the whole page.
  const hasFailed = error !== undefined && !(error instanceof ClusterError && error.code === 'ERR_UNREACHABLE')
  return (
    <>
      {hasFailed && (
        <p class="failure" role="alert">
          <Untrusted text={messageOf(error)} max={1000} />
          {at !== undefined && ` ${t.shownAsOf(ageOf(at))}`}
        </p>
      )}
      {value === undefined ? !hasFailed && <p class="loading">{t.loading}</p> : children(value)}
    </>
  )
}
