import { explainFactors } from '@ipfs-cluster/api'
import type { GivenFactors } from '@ipfs-cluster/api'

/** Values of the replication flags. A command without those flags has none. */
type FactorValues = Readonly<Partial<Record<'replication' | 'replication-min' | 'replication-max', number>>>

/** Returns the hint for an error that the replication flags of a command line have caused. */
export type FactorHint = (error: Parameters<typeof explainFactors>[0]) => string | undefined

/** As in the Go release, `--replication` overrides the other two flags. */
export function givenFactors(values: FactorValues): GivenFactors {
  return {
    replicationFactorMin: values.replication || values['replication-min'],
    replicationFactorMax: values.replication || values['replication-max']
  }
}

/** @param words - the command line, so that the hint spells each flag as the user has */
export function factorHint(values: FactorValues, words: readonly string[]): FactorHint {
  const has = (flag: string): boolean =>
    words.some((word) => word.replace(/^--?/, '').split('=')[0] === flag && word.startsWith('-'))
  const isLong = has('replication-min') || has('replication-max')
  const spell = (bound: 'min' | 'max'): string => {
    if (values.replication) return has('replication') ? '--replication' : '-r'
    return isLong && !has(`r${bound}`) ? `--replication-${bound}` : `--r${bound}`
  }
  return (error) => explainFactors(error, givenFactors(values), { min: spell('min'), max: spell('max') })
}
