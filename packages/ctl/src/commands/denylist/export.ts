import { arg, bool } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../../command.ts'
import { writeAtomically } from '../../write-file.ts'

export class DenylistExportCommand extends CtlCommand {
  static override summary = 'Export the denylist as a .deny file'
  static override description = `
Writes the denied CIDs in the format that Kubo and followers read (IPIP-383).
The file does not contain the reasons. Copy it to /etc/ipfs/denylists, then
restart Kubo. Embedded IPFS nodes need no restart.
`
  static override flags = {
    hashed: bool({ summary: 'write double hashes, which do not reveal the CIDs' })
  }
  static override args = { file: arg({ description: 'file to replace atomically, instead of standard output' }) }

  async run(): Promise<number> {
    const { args, flags } = this.input(DenylistExportCommand)
    const { file = '-' } = args
    return this.ask(async ({ denylist }, output) => {
      const content = denylist.export({ hashed: flags.hashed })
      await (file === '-' ? output.rawStream(content) : writeAtomically(file, content))
    })
  }
}
