import type { PinOptions } from '@ipfs-cluster/api'
import { readExpiry, readMetadata } from '../arguments/parse.ts'

/** Values of the flags for pin options. */
export interface PinFlagValues {
  readonly replication: number
  readonly 'replication-min': number
  readonly 'replication-max': number
  readonly name: string
  readonly 'expire-in': string
  readonly metadata: readonly string[]
}

/** Pin options that are set on the command line. */
export function givenOptions(values: PinFlagValues, given: ReadonlySet<string>): Partial<PinOptions> {
  const both = values.replication
  const givesBoth = given.has('replication')
  return {
    ...((givesBoth || given.has('replication-min')) && { replicationFactorMin: both || values['replication-min'] }),
    ...((givesBoth || given.has('replication-max')) && { replicationFactorMax: both || values['replication-max'] }),
    ...(given.has('name') && { name: values.name }),
    ...(given.has('expire-in') && { expireAt: readExpiry(values['expire-in']) }),
    ...(given.has('metadata') && { metadata: readMetadata(values.metadata) })
  }
}

/** True if a command has several items: as arguments, in a file, or on standard input. */
export function areMany(argv: readonly string[], file: string): boolean {
  return file !== '' || argv.length > 1 || argv[0] === '-'
}
