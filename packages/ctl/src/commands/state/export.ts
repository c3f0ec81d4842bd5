import { ERRORS, escapeControls } from '@ipfs-cluster/api'
import { string } from '@ipfs-cluster/cli-kit'
import { ApiError } from '@ipfs-cluster/client'
import { CtlCommand } from '../../command.ts'
import { EXIT } from '../../exit-status.ts'
import { writeAtomically } from '../../write-file.ts'

export class StateExportCommand extends CtlCommand {
  static override summary = 'Export the pinset of a running peer'
  static override description = `
Writes a snapshot of the pinset to standard output or a file, with one JSON
object per line. To restore the snapshot, use
"ipfs-cluster-service state import". If the export fails, the incomplete file
is removed.

If some stored pins are corrupt, the command skips them, lists them on
standard error, and exits with status 2. You can still import the resulting
file.
`
  static override flags = { file: string({ char: 'f', summary: 'write to this file' }) }

  async run(): Promise<number> {
    const { flags } = this.input(StateExportCommand)
    return this.ask(async (client, output) => {
      let status = 0
      const pins = withoutUnreadable(client.stateExport(), ({ message }) => {
        const hint = ERRORS.ERR_PIN_UNREADABLE.next
        this.context.stderr.write(`error : the export skipped some pins: ${escapeControls(message)}\nhint: ${hint}\n`)
        status = EXIT.refused
      })
      if (flags.file !== '') await writeAtomically(flags.file, pins)
      else await output.rawStream(pins)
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
