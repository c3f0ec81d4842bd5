import { policyArg, readPolicyName } from '../../arguments/policy.ts'
import { CtlCommand } from '../../command.ts'

export class PolicyRmCommand extends CtlCommand {
  static override summary = 'Remove a placement policy'
  static override description = `
Removes a policy. The command fails if the policy is the default, or if a pin,
a user or another policy uses it.
`
  static override args = { name: policyArg }

  async run(): Promise<number> {
    const name = readPolicyName(this.input(PolicyRmCommand).args.name)
    return this.ask(async (client) => {
      await client.policies.remove(name)
      this.context.stderr.write(`Removed the policy "${name}".\n`)
    })
  }
}
