/**
 * Stands in for the time slicing of `@ipfs-cluster/runtime`, whose state all simulated peers would share. Computation
 * takes no virtual time, so a slice never runs out.
 */
export async function timeSliced<T>(step: () => T): Promise<T> {
  return step()
}

export async function yieldIfDue(): Promise<void> {}

export const CALLER_HEADER = 'x-cluster-caller'

export function withTimeShare<T>(_caller: string, handle: () => T): T {
  return handle()
}

export async function continueAs(): Promise<void> {}

export function inBackground<T>(run: () => T): T {
  return run()
}

export function currentCaller(): undefined {}

export function yieldToConnections(): void {}
