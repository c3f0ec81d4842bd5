/**
 * Stands in for the time slicing of `@ipfs-cluster/runtime`, whose state all simulated peers would share. Computation
 * takes no virtual time, so a slice never runs out.
 */
export async function timeSliced<T>(step: () => T): Promise<T> {
  return step()
}

export async function yieldIfDue(): Promise<void> {}

export function withTimeShare<T>(handle: () => T): T {
  return handle()
}

export function yieldToConnections(): void {}
