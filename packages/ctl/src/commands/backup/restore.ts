import { open, stat } from 'node:fs/promises'
import type { FileHandle } from 'node:fs/promises'
import { escapeControls, explainSystemError, RestoreResult } from '@ipfs-cluster/api'
import { arg, bool, ExitError, LiveLine, strings } from '@ipfs-cluster/cli-kit'
import { streamUserText } from '@ipfs-cluster/runtime'
import type { UserTextOptions } from '@ipfs-cluster/runtime'
import { readCid } from '../../arguments/parse.ts'
import { BackupVerifier } from '../../backup-file.ts'
import { CtlCommand } from '../../command.ts'
import { requireExtended } from '../../connection/extended.ts'
import { EXIT } from '../../exit-status.ts'
import type { Columns, Printer } from '../../output/printer.ts'

const CHUNK = 256 * 1024

const COLUMNS: Columns = { RESULT: 'fixed', ENTRY: 'id', REASON: 'note' }

const printer: Printer<RestoreResult> = {
  json: RestoreResult.toJSON,
  view: ({ outcome, subject, reason }) => [{ columns: COLUMNS, rows: [[outcome, subject, reason]] }]
}

export class BackupRestoreCommand extends CtlCommand {
  static override summary = 'Restore missing pins, users, aliases and policies'
  static override description = `
Verifies a file from "backup export", and adds the entries that the running
cluster lacks, including those that were removed on purpose. It never removes
content, shortens an expiry, switches an alias that exists, or undoes a token
revocation, a user removal or a denial. You can repeat a restore.

The saved versions of an alias are merged into its history, and its retention
is raised to the saved rules. Versions beyond that retention stay for a day.

The command lists the entries that it skips or changes, and with --dry-run all
that are missing. If an entry fails, it continues and exits with status 2.
`
  static override args = { file: arg({ required: true, description: 'file from "backup export"' }) }
  static override flags = {
    'dry-run': bool({ summary: 'list the missing entries, and change nothing' }),
    cid: strings({ summary: 'restore only this CID, with its owners. Can be repeated' }),
    user: strings({ summary: 'restore only this user, with their tokens, pins and aliases. Can be repeated' }),
    expired: bool({ summary: 'also restore pins that have expired, without their expiry' }),
    webhooks: bool({ summary: 'also restore webhooks' })
  }

  async run(): Promise<number> {
    const { args, flags } = this.input(BackupRestoreCommand)
    const { file = '' } = args
    const { 'dry-run': dryRun, user: users, expired, webhooks } = flags
    const cids = flags.cid.map((text) => readCid(text, 'parsing cid'))
    const options = { ...(cids.length > 0 && { cids }), ...(users.length > 0 && { users }), expired, webhooks, dryRun }
    const { stderr } = this.context
    const line = new LiveLine(stderr)
    // One handle serves both passes, because the next backup can replace the file meanwhile.
    await using handle = await openBackup(file)
    const { size } = await handle.stat()
    async function* chunksOf(label: string): AsyncGenerator<Uint8Array> {
      for (let position = 0; ;) {
        const { buffer, bytesRead } = await handle.read(Buffer.allocUnsafe(CHUNK), 0, CHUNK, position)
        if (bytesRead === 0) return
        position += bytesRead
        line.show(() => `${label}: ${Math.floor((100 * position) / size)}%`)
        yield buffer.subarray(0, bytesRead)
      }
    }
    // The checksum covers the text, so a backup that a shell has saved as UTF-16 or with CRLF is still intact.
    async function* read(label: string, options?: UserTextOptions): AsyncGenerator<Uint8Array> {
      // An editor can also add blank lines at the end, so white space is held back until more text follows.
      let space = ''
      for await (const text of streamUserText({ name: file, chunks: chunksOf(label) }, options)) {
        const content = text.trimEnd()
        if (content !== '') yield Buffer.from(space + content)
        space = (content === '' ? space : '') + text.slice(content.length)
      }
      if (space !== '') yield Buffer.from('\n')
    }
    const warn = (text: string): void => void stderr.write(`warning: ${escapeControls(text)}\n`)

    const verifier = new BackupVerifier(file)
    for await (const bytes of read('Verifying', { onInvalid: (error) => verifier.reject(error) })) verifier.add(bytes)
    line.clear()
    for (const warning of verifier.end(true).warnings) warn(`when the backup was created: ${warning}`)

    return await this.ask(async (client, output) => {
      await requireExtended(client, 'restore backups')
      const counts: Record<string, number> = { restored: 0, present: 0, skipped: 0, failed: 0 }
      const warnings: string[] = []
      try {
        for await (const result of client.restore(read(dryRun ? 'Comparing' : 'Restoring'), options)) {
          const { outcome, reason } = result
          if (outcome === 'warning') warnings.push(reason)
          else counts[outcome] = (counts[outcome] ?? 0) + 1
          if (outcome === 'warning' || (reason === '' && !(dryRun && outcome === 'restored'))) continue
          line.clear()
          output.print(printer, result)
        }
      } catch (error) {
        if (counts.restored !== 0 && !dryRun) warnings.push('the restore is incomplete. Run the command again')
        throw error
      } finally {
        line.clear()
        output.end()
        warnings.forEach(warn)
      }
      const { restored, present, skipped, failed } = counts
      const verb = dryRun ? 'Would restore' : 'Restored'
      stderr.write(`${verb}: ${restored}. Already present: ${present}. Skipped: ${skipped}. Failed: ${failed}.\n`)
      return failed === 0 ? 0 : EXIT.refused
    })
  }
}

async function openBackup(file: string): Promise<FileHandle> {
  const fail = (error: unknown): never => {
    throw ExitError.during('', explainSystemError(error, 'open', file))
  }
  if (!(await stat(file).catch(fail)).isFile())
    throw new ExitError(
      `error : ${file} is not a regular file. A backup is verified before it is restored, so save it first`
    )
  return open(file).catch(fail)
}
