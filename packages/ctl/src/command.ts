import { escapeControls } from '@ipfs-cluster/api'
import { ExitError, GoCommand, sharesTerminal } from '@ipfs-cluster/cli-kit'
import type { ClusterClient } from '@ipfs-cluster/client'
import { replicationFlags } from './arguments/flags.ts'
import { contextHint } from './connection/context-hint.ts'
import { addressOf } from './connection/logins.ts'
import { openClient, readSettings } from './connection/session.ts'
import { EXIT } from './exit-status.ts'
import type { Globals } from './globals.ts'
import { reportFailure } from './output/failure.ts'
import { openOutput } from './output/output.ts'
import type { Output } from './output/output.ts'
import { factorHint } from './factor-hint.ts'
import type { FactorHint } from './factor-hint.ts'
import { presented } from './snapshot-errors.ts'

/** A command that sends requests to a peer. */
export abstract class CtlCommand extends GoCommand<Globals> {
  /** True if the Go release defines the default output. Otherwise the default is a table. */
  protected get hasGoOutput(): boolean {
    return !this.isAddition
  }

  /** True if the command supports the format `csv`. */
  protected get hasCsvOutput(): boolean {
    return false
  }

  /** Explains errors with the replication flags, if the command has any. */
  protected get factorHint(): FactorHint {
    return factorHint(this.input({ flags: replicationFlags, args: {} }).flags, this.argv)
  }

  /**
   * Repeats on standard error the reason for a failure that the results show, because a script may discard the results.
   * Prints nothing if both streams are the same terminal.
   *
   * @returns the exit status
   */
  protected fail(reason: string, status: number = EXIT.refused): number {
    // `runProgram` prints a substitute for an empty reason.
    if (reason !== '' && !sharesTerminal(this.context)) this.context.stderr.write(`error : ${escapeControls(reason)}\n`)
    return status
  }

  /**
   * Runs the command with a client of the peer and the requested output. Prints the error of a failed request after the
   * output so far, and returns its exit status.
   *
   * @param work - resolves with the exit status; undefined means 0. `hosts` are the addresses that the user has
   * selected
   */
  protected async ask(
    work: (client: ClusterClient, output: Output, hosts: readonly string[]) => Promise<number | void>
  ): Promise<number> {
    const settings = await readSettings(this.context)
    if (settings.encoding === 'csv' && !this.hasCsvOutput)
      throw new ExitError('error : unsupported encoding', 1, { hints: ['Only "pin ls" prints CSV.'] })
    const { stdout, stderr } = this.context
    const encoding = settings.encoding === 'text' && !this.hasGoOutput ? 'table' : settings.encoding
    const output = await openOutput(this.context, encoding)
    try {
      const status = await work(await openClient(settings, this.context), output, settings.hosts.map(addressOf))
      output.end()
      stderr.write(String(output.reasons))
      return status ?? 0
    } catch (error) {
      output.end()
      stderr.write(String(output.reasons))
      const { globals } = this.context
      const hasPassword = globals['basic-auth'] !== '' && globals.token === ''
      const connectionHint = await contextHint(error, settings, this.context)
      const report = reportFailure(error, {
        encoding,
        isGoSyntax: !this.usesAddition,
        hasPassword,
        connectionHint,
        factorHint: this.factorHint
      })
      if (report === undefined) throw presented(error, this.context)
      if (report.stdout !== '' && !sharesTerminal(this.context)) stdout.write(report.stdout)
      if (report.stderr !== '') stderr.write(report.stderr)
      return report.status
    }
  }
}
