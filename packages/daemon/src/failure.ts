import { ClusterError } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import { ConfigError } from '@ipfs-cluster/config'
import { describeHolder, portHolder } from './port-holder.ts'

/** Runs a step. If the step fails, throws an ExitError with the step, the reason and advice. */
export async function during<T>(step: string, work: () => Promise<T> | T): Promise<T> {
  try {
    return await work()
  } catch (err) {
    throw failure(step, err)
  }
}

/** The error that ends the program because a step failed. */
export function failure(step: string, err: unknown): ExitError {
  if (err instanceof ExitError) return err
  return ExitError.during(stepToName(step, err), err, hintsFor(err))
}

/** The step to name in an error. Empty for a newer format, where a step such as locking would suggest a wrong cause. */
export function stepToName(step: string, err: unknown): string {
  return err instanceof ClusterError && err.code === 'ERR_NEWER_FORMAT' ? '' : step
}

/** The lines of {@link adviceFor}. */
export function hintsFor(err: unknown): string[] {
  return adviceFor(err).match(/.+/g) ?? []
}

/** Returns the advice for an error; empty if there is none. */
export function adviceFor(err: unknown): string {
  if (err instanceof ConfigError) return err.hint
  if (!(err instanceof ClusterError)) return ''
  const holder = err.code === 'ERR_LISTEN' ? portHolder(portIn(err.message)) : undefined
  return holder === undefined ? err.next : `${describeHolder(holder)} is using the port. ${err.next}`
}

/** The port of an address in either form: `127.0.0.1:9094` or `/ip4/127.0.0.1/tcp/9094`. */
function portIn(message: string): number {
  return Number(/(?:\/tcp\/|:)(\d+)(?=[:/,]|$)/.exec(message)?.[1] ?? 0)
}
