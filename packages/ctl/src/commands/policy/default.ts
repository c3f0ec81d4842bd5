import { arg, bool, ExitError } from '@ipfs-cluster/cli-kit'
import { readPolicyName } from '../../arguments/policy.ts'
import { CtlCommand } from '../../command.ts'
import { defaultPolicyPrinter } from '../../output/policy.ts'

export class PolicyDefaultCommand extends CtlCommand {
  static override summary = 'Show or set the default placement policy'
  static override description = `
Sets the policy for requests that specify neither a policy nor replication
options. Existing pins do not change. Without a name, the command prints the
current default.
`
  static override flags = { unset: bool({ summary: 'use the replication factors in service.json again' }) }
  static override args = { name: arg({ description: 'name of a policy' }) }

  async run(): Promise<number> {
    const { args, flags } = this.input(PolicyDefaultCommand)
    if (flags.unset && args.name !== undefined) throw new ExitError('error : specify either a policy or --unset')
    return this.ask(async ({ policies }, output) => {
      if (flags.unset) await policies.setDefault('')
      else if (args.name !== undefined) await policies.setDefault(readPolicyName(args.name))
      output.print(
        defaultPolicyPrinter,
        (await policies.list()).find(({ isDefault }) => isDefault)
      )
    })
  }
}
