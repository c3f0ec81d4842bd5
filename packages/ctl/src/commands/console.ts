import { spawn } from 'node:child_process'
import { bool, ExitError } from '@ipfs-cluster/cli-kit'
import { authority, parseEndpoint } from '@ipfs-cluster/client'
import type { ClusterClient } from '@ipfs-cluster/client'
import { CtlCommand } from '../command.ts'
import { requireExtended } from '../connection/extended.ts'
import { readSettings } from '../connection/session.ts'
import type { Host } from '../connection/session.ts'

/** Programs that open a URL in the browser of the user, by platform. */
const OPENERS: Readonly<Partial<Record<NodeJS.Platform, string>>> = { darwin: 'open', win32: 'explorer' }

export class ConsoleCommand extends CtlCommand {
  static override summary = 'Open the web console'
  static override description = `
Prints the URL of the web console and opens it in your browser. The peer
serves the console on its REST API port, by default at
http://127.0.0.1:9094/console/.
`
  static override flags = { 'print-only': bool({ summary: 'print the URL without opening a browser' }) }

  async run(): Promise<number> {
    const { flags } = this.input(ConsoleCommand)
    const { hosts, isLocalSocket } = await readSettings(this.context)
    const named = isLocalSocket ? undefined : consoleUrl(hosts)
    return this.ask(async (client, output) => {
      await requireExtended(client, 'show a web console')
      const url = named ?? consoleUrl(await listenersOf(client))
      output.raw(`${url}\n`)
      if (!flags['print-only']) openInBrowser(url)
    })
  }
}

/** The addresses of the REST API of a peer on this machine. */
async function listenersOf(client: ClusterClient): Promise<Host[]> {
  const settings = await client.config()
  const valueOf = (name: string): string => settings.find(({ key }) => key === `api.restapi.${name}`)?.value ?? ''
  const tls = /[^"]/.test(valueOf('ssl_cert_file'))
  const addresses = valueOf('http_listen_multiaddress').match(/\/[^"]+/g) ?? []
  return addresses.map((address) => parseEndpoint(address.replace('0.0.0.0', '127.0.0.1'), { tls }))
}

/** @throws ExitError if no browser can reach the hosts */
function consoleUrl(hosts: readonly Host[]): string {
  for (const host of hosts) {
    if (!('address' in host) && host.unixPath === undefined) return `${host.scheme}://${authority(host)}/console/`
  }
  throw new ExitError(
    'error : a browser cannot connect to a Unix socket or libp2p address. Set --host to the HTTP address of the peer.'
  )
}

/**
 * Tries to open a URL. Errors are ignored: without a browser, such as over SSH, the user can copy the printed address.
 */
function openInBrowser(url: string): void {
  const opener = spawn(OPENERS[process.platform] ?? 'xdg-open', [url], { stdio: 'ignore', detached: true })
  opener.on('error', () => {})
  opener.unref()
}
