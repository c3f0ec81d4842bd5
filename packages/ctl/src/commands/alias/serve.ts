import { once } from 'node:events'
import { escapeBytes, escapeControls } from '@ipfs-cluster/api'
import { bool, ExitError } from '@ipfs-cluster/cli-kit'
import { aliasVersionArg, readAliasVersion } from '../../alias/arguments.ts'
import { readerFlags } from '../../arguments/content.ts'
import { CtlCommand } from '../../command.ts'
import type { Printer } from '../../output/printer.ts'
import type { Login } from '../../webdav/index.ts'

const STOP_SIGNALS = ['SIGINT', 'SIGTERM']

/** The example keeps the password out of the arguments of a process, which other users can read. */
const loginPrinter: Printer<Login> = {
  json: ({ url, user, password }) => ({ url, user, password }),
  text: ({ url, user, password }) => `URL:      ${url}
User:     ${user}
Password: ${password}

Open the URL in a browser or a file manager, or run in another terminal:

  export RCLONE_WEBDAV_URL=${url} RCLONE_WEBDAV_USER=${user}
  export RCLONE_WEBDAV_PASS=$(echo ${password} | rclone obscure -)
  rclone lsf :webdav:

Press Ctrl-C to stop.
`
}

export class AliasServeCommand extends CtlCommand {
  static override summary = 'Open an alias in a browser, a file manager or rclone'
  static override description = `
Serves the files of a version over read-only WebDAV on 127.0.0.1, until you
press Ctrl-C. Each run prints a new port and a new password. By default, it
serves the version that is current when it starts.

With --all-versions, each version is a directory with its date in UTC and its
ID. The name of an incomplete version ends with "_incomplete". Pending and
failed versions are omitted.

The command decrypts, verifies and refuses content as "get" does. For a damaged
file, it aborts the response and prints a warning. An entry without a stored
time gets that of its version.

WebDAV has no symbolic links, modes or owners. To restore those, use "get".
`
  static override args = { alias: aliasVersionArg }
  static override flags = {
    'all-versions': bool({ summary: 'serve each version as a dated directory' }),
    ...readerFlags
  }

  async run(): Promise<number> {
    const { args, flags } = this.input(AliasServeCommand)
    const { name, version } = readAliasVersion(args.alias)
    if (flags['all-versions'] && version !== undefined)
      throw new ExitError('error : --all-versions conflicts with @VERSION. Omit one of them.')
    const { AllVersions, openVersion, ReadCache, serve } = await import('../../webdav/index.ts')
    return this.ask(async (client, output, hosts) => {
      const io = this.context
      const onWarning = (text: string): void => void io.stderr.write(`warning: ${escapeControls(escapeBytes(text))}\n`)
      const stop = new AbortController()
      const { signal } = stop
      const source = { ...flags, client, io, hosts, name, cache: new ReadCache(), signal, onWarning }
      const tree = await (flags['all-versions'] ? AllVersions.open(source) : openVersion(source, version))
      using server = await serve(tree, onWarning)
      const onStop = (): void => stop.abort()
      for (const each of STOP_SIGNALS) process.once(each, onStop)
      output.print(loginPrinter, server)
      output.flush()
      await once(signal, 'abort')
      for (const each of STOP_SIGNALS) process.off(each, onStop)
    })
  }
}
