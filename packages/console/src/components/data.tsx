import { ClusterError } from '@ipfs-cluster/api'
import type { ComponentChildren, JSX } from 'preact'
import { messageOf } from '../logic/message.ts'
import { ageOf } from '../state/ages.ts'
import type { Loaded } from '../state/use-loaded.ts'
import { Untrusted } from './untrusted.tsx'

interface DataProps<T> {
  readonly of: Loaded<T>
  readonly children: (value: T) => ComponentChildren
}

/** Shows data once it has loaded. If a reload fails, shows the error and the age of the data. */
export function Data<T>({ of: { value, error, at }, children }: DataProps<T>): JSX.Element {
  // `Contact` reports an unreachable peer once for the whole page.
  const hasFailed = error !== undefined && !(error instanceof ClusterError && error.code === 'ERR_UNREACHABLE')
  return (
    <>
      {hasFailed && (
        <p class="failure" role="alert">
          <Untrusted text={messageOf(error)} max={1000} />
          {at !== undefined && ` Last update: ${ageOf(at)}.`}
        </p>
      )}
      {value === undefined ? !hasFailed && <p class="loading">Loading…</p> : children(value)}
    </>
  )
}
