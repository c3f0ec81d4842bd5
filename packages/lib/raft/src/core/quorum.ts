import type { Configuration, ServerId } from './types.ts'

/** True if these servers are a majority of the voters. */
export function isQuorum(configuration: Configuration, has: (server: ServerId) => boolean): boolean {
  const { voters } = configuration
  return voters.length > 0 && voters.filter(has).length > voters.length / 2
}

/** Highest index that a majority of the voters has reached. */
export function quorumIndex(configuration: Configuration, indexOf: (server: ServerId) => number): number {
  const indexes = configuration.voters.map(indexOf).sort((a, b) => b - a)
  return indexes[Math.floor(indexes.length / 2)] ?? 0
}

/** All servers that receive the log. */
export function membersOf({ voters, learners }: Configuration): ServerId[] {
  return [...voters, ...learners]
}
