import type { VersionedPolicy } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import { hasCode } from '@ipfs-cluster/client'
import type { ClusterClient } from '@ipfs-cluster/client'
import { requireExtended } from '../../connection/extended.ts'
import { EXIT } from '../../exit-status.ts'
import { PolicyAddCommand } from './add.ts'

export class PolicySetCommand extends PolicyAddCommand {
  static override summary = 'Change a placement policy'
  static override description = `
Changes only the settings that you specify, and prints the changes. To remove a
rule, pass an empty value, as in --spread "". To stop using the policy as the
default, pass --default=false.

The policy applies to new allocations without a restart. To move existing pins,
run "rebalance". Transitions (--after) and conversions between replicas and
erasure coding start automatically.
`

  protected override async existing(client: ClusterClient, name: string): Promise<VersionedPolicy> {
    await requireExtended(client, 'apply a placement policy')
    return client.policies.get(name).catch((error: unknown) => {
      if (!hasCode(error, 'ERR_UNKNOWN_POLICY')) throw error
      throw new ExitError(
        `error : there is no policy "${name}". List them with "policy ls", or create it with "policy add ${name}"`,
        EXIT.refused
      )
    })
  }
}
