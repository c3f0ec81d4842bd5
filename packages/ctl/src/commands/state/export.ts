import { ERRORS } from '@ipfs-cluster/api'
import { string } from '@ipfs-cluster/cli-kit'
import { ApiError } from '@ipfs-cluster/client'
import { CtlCommand } from '../../command.ts'
import { EXIT } from '../../exit-status.ts'
import { writeAtomically } from '../../write-file.ts'

export class StateExportCommand extends CtlCommand {
  static override summary = 'Export the pinset of a running peer'
  static override description = `
Writes a snapshot of the pinset to standard output or to a file, with a pin in JSON on each
line. The format is that of "ipfs-cluster-service state export", which needs a stopped peer.
An incomplete file is removed.

Damaged pins are left out and listed on standard error, and the exit status is 2. The file
can still be imported.
`
  static override flags = { file: string({ char: 'f', summary: 'write to this file' }) }

  async run(): Promise<number> {
    const { flags } = this.input(StateExportCommand)
    return this.ask(async (client, output) => {
      let status = 0
      const pins = withoutUnreadable(client.stateExport(), ({ message }) => {
        const hint = ERRORS.ERR_PIN_UNREADABLE.next
        this.context.stderr.write(`error : some pins were left out: ${message}\nhint: ${hint}\n`)
        status = EXIT.refused
      })
      if (flags.file !== '') await writeAtomically(flags.file, pins)
      else {
        const decoder = new TextDecoder()
        for await (const bytes of pins) output.raw(decoder.decode(bytes, { stream: true }))
        output.raw(decoder.decode())
      }
      return status
    })
  }
}

/** Chunks of an export. An error after them lists the pins that the peer could not read. */
async function* withoutUnreadable(
  chunks: AsyncIterable<Uint8Array>,
  onLeftOut: (error: ApiError) => void
): AsyncGenerator<Uint8Array, void, void> {
  let hasStarted = false
  try {
    for await (const chunk of chunks) {
      hasStarted = true
      yield chunk
    }
  } catch (error) {
    if (!hasStarted || !(error instanceof ApiError)) throw error
    onLeftOut(error)
  }
}
