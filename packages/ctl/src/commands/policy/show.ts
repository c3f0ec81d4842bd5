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
    return this.ask(async (client, output) => output.print(policyPrinter, await client.policies.get(name)))
  }
}
