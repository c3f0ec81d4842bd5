import { escapeControls } from '@ipfs-cluster/api'
import type { BackupFooter } from '@ipfs-cluster/api'
import { arg, ExitError, isWatched, LiveLine } from '@ipfs-cluster/cli-kit'
import { BackupVerifier, readFooter } from '../../backup-file.ts'
import { CtlCommand } from '../../command.ts'
import { requireExtended } from '../../connection/extended.ts'
import { EXIT } from '../../exit-status.ts'
import { countOf, humanSize } from '../../output/text/humanize.ts'
import { writeAtomically } from '../../write-file.ts'

export class BackupExportCommand extends CtlCommand {
  static override summary = 'Back up the pinset, users, aliases and policies'
  static override description = `
Writes a backup to a file that only you can read. The backup lists the content,
but does not contain it. To back up files, use "add --archive --encrypt". The
backup includes token hashes, the secrets of webhooks and, unless your token is
read-only, the IPNS keys of aliases.

The file is replaced only after the new backup is complete and verified. The
command refuses a peer that has not synced or has lost data, and keeps a file
that has more pins than such a peer. It exits with status 2 in these cases, and
if it warns that the new backup may be incomplete.
`
  static override args = { file: arg({ required: true, description: 'file to write, or - for standard output' }) }

  async run(): Promise<number> {
    const { file = '' } = this.input(BackupExportCommand).args
    if (file === '') throw new ExitError('error : specify the file to write, or - for standard output')
    const { stderr } = this.context
    return this.ask(async (client, output) => {
      await requireExtended(client, 'create backups')
      const line = new LiveLine(stderr)
      const verifier = new BackupVerifier('the response of the peer')
      const { promise: verified, resolve } = Promise.withResolvers<BackupFooter>()
      async function* bytes(): AsyncGenerator<Uint8Array> {
        try {
          for await (const chunk of client.backup()) {
            verifier.add(chunk)
            line.show(() => `Backing up: ${humanSize(BigInt(verifier.size))}`)
            yield chunk
          }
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
      // The summary goes only to a terminal, because cron mails any output.
      if (isWatched(stderr)) stderr.write(`Backed up ${countOf(pins)} and ${countOf(records, 'record')}.\n`)
      return warnings.length > 0 ? EXIT.refused : 0
    })
  }
}

/**
 * Refuses to replace a backup with a suspiciously small one. After a total or an accepted loss, a peer looks like a new
 * cluster, so only the previous backup shows the loss. A pinset may shrink, but not to nothing, not together with a new
 * datastore, and not by half on another peer.
 */
function checkReplacement(file: string, before: BackupFooter | undefined, after: BackupFooter): void {
  if (before === undefined) return
  const isSamePeer = before.source.split(' ')[0] === after.source.split(' ')[0]
  // `share` is the fraction of the previous pins and records that the new backup must contain.
  const shareForNewSource = isSamePeer ? 1 : 0.5
  const share = before.source === after.source ? 0 : shareForNewSource
  const lost = (['pins', 'records'] as const).find(
    (kind) => before[kind] > 0 && after[kind] < Math.max(1, kind === 'pins' ? share * before[kind] : 0)
  )
  if (lost === undefined) return
  const problem = `the peer has ${after[lost] || 'no'} ${lost}, but ${file} has ${before[lost]}`
  throw new ExitError(`error : ${problem}. The file was kept`, EXIT.refused, {
    hints: ['If the peer has lost its data, restore that backup. Otherwise, move the file away.']
  })
}
