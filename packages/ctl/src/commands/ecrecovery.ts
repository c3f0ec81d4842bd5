import type { ArgMap, FlagMap, Parsed } from '@ipfs-cluster/cli-kit'
import { EcRepairCommand } from './ec/repair.ts'

/** Alias of `ec repair --all`, from a fork with erasure coding. */
export class EcRecoveryCommand extends EcRepairCommand {
  static override hidden = true
  static override usage = ''

  protected override input<F extends FlagMap, A extends ArgMap>(declared: { flags: F; args: A }): Parsed<F, A> {
    const parsed = super.input(declared)
    return { ...parsed, flags: { ...parsed.flags, all: true } }
  }
}
