import { ApiError } from '@ipfs-cluster/client'
import { policyArg, readPolicyName } from '../../arguments/policy.ts'
import { CtlCommand } from '../../command.ts'
import { policyPrinter } from '../../output/policy.ts'

export class PolicyShowCommand extends CtlCommand {
  static override summary = 'Show the settings of a placement policy'
  static override description = `
Prints the settings of a policy. With "--enc json", you can edit the output and
pass it to "policy set --file".
`
  static override args = { name: policyArg }

  async run(): Promise<number> {
    const name = readPolicyName(this.input(PolicyShowCommand).args.name)
    return this.ask(async (client, output) => {
      const { policy } = await client.policies.get(name)
      const all = await client.policies.list().catch((error: unknown) => {
        // The role `user` can read its policies, but cannot list them.
        if (error instanceof ApiError && error.status === 403) return []
        throw error
      })
      const isDefault = all.some((each) => each.isDefault && each.policy.name === name)
      output.print(policyPrinter, { policy, isDefault })
    })
  }
}
