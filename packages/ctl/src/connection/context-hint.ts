import { shellWord } from '@ipfs-cluster/cli-kit'
import type { CommandContext } from '@ipfs-cluster/cli-kit'
import { originOf, TransportError } from '@ipfs-cluster/client'
import { DEFAULT_HOST } from '../globals.ts'
import type { Globals } from '../globals.ts'
import { SavedContexts } from './contexts.ts'
import type { Settings } from './session.ts'

/** Returns the `context` command that fixes a failed connection to the peer, as a hint, if there is one. */
export async function contextHint(
  error: unknown,
  settings: Settings,
  context: CommandContext<Globals>
): Promise<string | undefined> {
  if (!(error instanceof TransportError)) return undefined
  // Some commands also connect to other servers, to which a context does not apply.
  if (!settings.hosts.some((host) => 'scheme' in host && error.message.includes(`"${originOf(host)}/`)))
    return undefined
  if (settings.context !== undefined) {
    if (!error.message.endsWith('certificate signed by unknown authority')) return undefined
    return (
      'The context lacks the certificate of this host. Put the current certificates of all its hosts, or of their CA, ' +
      `in one file, and run "ipfs-cluster-ctl context set ${shellWord(settings.context)} --ca-file FILE".`
    )
  }
  const isDefault = !context.given.has('host') && context.globals.host === DEFAULT_HOST
  if (!isDefault || !error.message.endsWith('connection refused')) return undefined
  // An unreadable file of contexts must not hide the error of the request.
  const saved = await new SavedContexts(context).all().catch(() => undefined)
  const commands = [...(saved?.keys() ?? [])].map((name) => `"ipfs-cluster-ctl context use ${shellWord(name)}"`)
  if (commands.length === 0) return undefined
  return `No context is selected. Run ${commands.join(' or ')}, or start the daemon on this machine.`
}
