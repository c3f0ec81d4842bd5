import { bool, ExitError } from '@ipfs-cluster/cli-kit'
import { authority, hasCode, parseEndpoint } from '@ipfs-cluster/client'
import type { ClusterClient, Endpoint } from '@ipfs-cluster/client'
import { openInBrowser, openPrivately } from '../browser.ts'
import { CtlCommand } from '../command.ts'
import { requireExtended } from '../connection/extended.ts'
import { openClient, readSettings } from '../connection/session.ts'
import type { Host } from '../connection/session.ts'
import { explain } from '../snapshot-errors.ts'
import { userFile } from '../user-defaults.ts'

export class ConsoleCommand extends CtlCommand {
  static override summary = 'Open the web console'
  static override description = `
Prints the URL of the web console and opens it in your browser. The peer
serves the console on its REST API port, by default at
http://127.0.0.1:9094/console/.

If the peer requires credentials, the browser is logged in with those of this
command, for up to 12 hours. For a browser on another machine, the command
also prints a link to standard error that logs in once, within five minutes.
`
  static override flags = { 'print-only': bool({ summary: 'print the URL without opening a browser' }) }

  async run(): Promise<number> {
    const { flags } = this.input(ConsoleCommand)
    const settings = await readSettings(this.context)
    const isSocket = settings.hosts.every((host) => !('address' in host) && host.unixPath !== undefined)
    const named = isSocket ? undefined : firstHttpHost(settings.hosts)
    return this.ask(async (client, output) => {
      await requireExtended(client, 'show a web console')
      // A user may not read the settings, but the account that can open the socket may.
      const host =
        named ?? firstHttpHost(await listenersOf(await openClient({ ...settings, auth: undefined }, this.context)))
      const url = new URL(`${host.scheme}://${authority(host)}/console/`)
      // A ticket is valid only on the peer that has issued it, so this request must not fail over.
      const ticket = await ticketFrom(named ? await openClient({ ...settings, hosts: [named] }, this.context) : client)
      output.raw(`${url.href}\n`)
      if (ticket !== undefined) await this.#logIn(new URL(`#ticket=${ticket}`, url), !flags['print-only'])
      else if (!flags['print-only']) openInBrowser(url)
    })
  }

  async #logIn(link: URL, opensBrowser: boolean): Promise<void> {
    const page = opensBrowser ? userFile(this.context, 'console-login.html') : undefined
    const purpose = page === undefined ? 'To log in' : 'If no browser shows the console'
    this.context.stderr.write(`${purpose}, open this link within five minutes. It works once:\n${link.href}\n`)
    if (page === undefined) return
    // The link is printed, so a home directory that is not writable fails nothing.
    await openPrivately(link, page).catch((error: unknown) => {
      this.context.stderr.write(`warning: cannot open a browser: ${explain(error)}\n`)
    })
  }
}

/** @returns undefined if the API is open, or if the peer is too old to issue tickets */
async function ticketFrom({ access }: ClusterClient): Promise<string | undefined> {
  return access.issueTicket().catch((error: unknown) => {
    if (hasCode(error, 'ERR_UNAUTHORIZED', 'ERR_NO_ROUTE')) return undefined
    throw error
  })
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
function firstHttpHost(hosts: readonly Host[]): Endpoint {
  for (const host of hosts) {
    if (!('address' in host) && host.unixPath === undefined) return host
  }
  throw new ExitError(
    'error : a browser cannot connect to a Unix socket or libp2p address. Set --host to the HTTP address of the peer.'
  )
}
