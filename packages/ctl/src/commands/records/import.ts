import { open } from 'node:fs/promises'
import { arg, ExitError } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../../command.ts'
import { importedPrinter } from '../../output/access.ts'
import { explainSystemError } from '../../system-error.ts'

export class RecordsImportCommand extends CtlCommand {
  static override summary = 'Restore the users, tokens and pin requests'
  static override description = `
Adds the records from "records export" to a running cluster. Restore the
pinset first. Existing records keep their values, so you can repeat an import
that has failed.

If all peers have lost their records, the import also restores the users and
tokens that you removed after the export. Remove them again.
`
  static override args = { file: arg({ required: true, description: 'exported file, or - for standard input' }) }

  async run(): Promise<number> {
    const { file = '' } = this.input(RecordsImportCommand).args
    if (file === '') throw new ExitError('error : specify the file to import, or - for standard input')
    const failToOpen = (error: unknown): never => {
      throw ExitError.during('', explainSystemError(error, 'open', file))
    }
    await using handle = file === '-' ? undefined : await open(file).catch(failToOpen)
    const bytes = (handle?.createReadStream() ?? this.context.stdin) as AsyncIterable<Uint8Array>
    return await this.ask(async ({ access }, output) =>
      output.print(importedPrinter, await access.importRecords(bytes))
    )
  }
}
