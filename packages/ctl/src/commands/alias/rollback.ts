import { escapeControls } from '@ipfs-cluster/api'
import { arg } from '@ipfs-cluster/cli-kit'
import { aliasArg, readAliasName, switchFlags } from '../../alias/arguments.ts'
import { aliasPrinter } from '../../output/alias.ts'
import { waitForAlias } from '../../alias/wait.ts'
import { CtlCommand } from '../../command.ts'

export class AliasRollbackCommand extends CtlCommand {
  static override summary = 'Return an alias to an earlier version'
  static override description = `
Adds a version with the content of the previous one. A second rollback
therefore undoes the first. To go back further, pass a version from "alias show".
To keep a pending version from becoming current, pass the current version.

The alias switches at once if the content still has its minimum number of
replicas. It stops following a name.
`
  static override args = { alias: aliasArg, version: arg({ description: 'version to return to, such as 7' }) }
  static override flags = switchFlags

  async run(): Promise<number> {
    const { args, flags } = this.input(AliasRollbackCommand)
    const name = readAliasName(args.alias)
    return this.ask(async (client, output) => {
      const alias = await client.aliases.rollback(name, { to: args.version })
      if (alias.warning !== undefined) this.context.stderr.write(`warning: ${escapeControls(alias.warning)}\n`)
      const wait = { timeout: flags['wait-timeout'], stderr: this.context.stderr }
      output.print(aliasPrinter, flags.wait ? await waitForAlias(client, name, alias.requested, wait) : alias)
    })
  }
}
