import { CtlCommand } from '../../command.ts'
import { policyInfoPrinter } from '../../output/policy.ts'

export class PolicyLsCommand extends CtlCommand {
  static override summary = 'List the placement policies'
  static override description = `
Lists each policy with the number of its eligible peers, pins and violations.
DUE counts the pins that are old enough for the next policy. The counts of pins
are unknown until the peer has scanned the pinset.
`

  async run(): Promise<number> {
    this.input(PolicyLsCommand)
    return this.ask(async (client, output) => output.printEach(policyInfoPrinter, await client.policies.list()))
  }
}
