import { escapeControls } from '@ipfs-cluster/api'
import type { BackupFooter } from '@ipfs-cluster/api'
import { arg, ExitError, LiveLine } from '@ipfs-cluster/cli-kit'
import { ApiError } from '@ipfs-cluster/client'
import { BackupVerifier, readFooter } from '../../backup-file.ts'
import { CtlCommand } from '../../command.ts'
import { requireExtended } from '../../connection/extended.ts'
import { EXIT } from '../../exit-status.ts'
import { countOf, humanSize } from '../../output/text/humanize.ts'
import { writeAtomically } from '../../write-file.ts'

export class BackupCreateCommand extends CtlCommand {
  static override summary = 'Back up the pinset, users, aliases and policies'
  static override description = `
Writes a backup to a file that only you can read. The backup lists the content,
but does not contain it. It includes token hashes and the secrets of webhooks.

The file is replaced only after the new backup is complete and verified. The
command refuses a peer that has not synced or has lost data, and never replaces
a backup by an empty one. If the new backup may be incomplete, the command
writes it, prints the reasons, and exits with status 2.
`
  static override args = { file: arg({ required: true, description: 'file to write, or - for standard output' }) }

  async run(): Promise<number> {
    const { file = '' } = this.input(BackupCreateCommand).args
    if (file === '') throw new ExitError('error : specify the file to write, or - for standard output')
    const { stderr } = this.context
    return this.ask(async (client, output) => {
      await requireExtended(client, 'create backups')
      const [line, verifier] = [new LiveLine(stderr), new BackupVerifier('the response of the peer')]
      const { promise: verified, resolve } = Promise.withResolvers<BackupFooter>()
      async function* bytes(): AsyncGenerator<Uint8Array> {
        try {
          for await (const chunk of client.backup()) {
            verifier.add(chunk)
            line.show(() => `Backing up: ${humanSize(BigInt(verifier.size))}`)
            yield chunk
          }
        } catch (error) {
          // Errors of the peer are usually printed to standard output, which can be the backup here.
          if (!(error instanceof ApiError)) throw error
          throw new ExitError(`error : ${escapeControls(error.message)}`, EXIT.refused, { cause: error })
        } finally {
          line.clear()
        }
        const footer = verifier.end()
        if (file !== '-') checkReplacement(file, await readFooter(file), footer)
        resolve(footer)
      }
      await (file === '-' ? output.rawStream(bytes()) : writeAtomically(file, bytes(), { mode: 0o600 }))
      const { pins, records, warnings } = await verified
      for (const warning of warnings) stderr.write(`warning: ${escapeControls(warning)}\n`)
      // Cron mails any output.
      if (stderr.isTTY === true) stderr.write(`Backed up ${countOf(pins)} and ${countOf(records, 'record')}.\n`)
      return warnings.length > 0 ? EXIT.refused : 0
    })
  }
}

/** A peer that has lost its whole directory looks like a new cluster, so only the previous backup shows the loss. */
function checkReplacement(file: string, before: BackupFooter | undefined, after: BackupFooter): void {
  const lost = (['pins', 'records'] as const).find((kind) => after[kind] === 0 && (before?.[kind] ?? 0) > 0)
  if (lost === undefined) return
  throw new ExitError(
    `error : the peer has no ${lost}, but ${file} has ${before?.[lost]}. The file was kept`,
    EXIT.refused,
    {
      hints: ['If the peer has lost its data, restore that backup. Otherwise, move the file away.']
    }
  )
}
