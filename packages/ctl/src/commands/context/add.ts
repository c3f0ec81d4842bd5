import { ExitError, GoCommand, string } from '@ipfs-cluster/cli-kit'
import type { Globals } from '../../globals.ts'
import { contextArg, readContextName } from '../../arguments/context.ts'
import { SavedContexts } from '../../connection/contexts.ts'
import type { SavedContext } from '../../connection/contexts.ts'
import { parseSettings } from '../../connection/session.ts'
import { explainSystemError } from '@ipfs-cluster/api'
import { fileOrStdin, readUserText } from '@ipfs-cluster/runtime'

export class ContextAddCommand extends GoCommand<Globals> {
  static override summary = 'Save how to reach a cluster'
  static override description = `
Saves --host, --token and the certificates of --ca-file under a name, in a
file that only you can read. To read the token from standard input, pass
"--token -". For example:

  ipfs-cluster-ctl context add prod --host https://node1:9094 --token -

If the host is a URL, its scheme applies, whatever the credentials. Select the
context with --context, CLUSTER_CONTEXT or "context use".
`
  static override usage = '<name>'
  static override args = { name: contextArg }
  static override flags = { 'ca-file': string({ summary: 'file with the certificate of the peer or of its CA' }) }

  async run(): Promise<void> {
    const { args, flags, given } = this.input(ContextAddCommand)
    const { globals, given: options } = this.context
    const name = readContextName(args.name)
    if (options.has('basic-auth')) throw new ExitError('error : a context stores a token, not a password. Use --token')
    const contexts = new SavedContexts(this.context)
    const old = await this.existing(contexts, name)
    const host = options.has('host') ? globals.host : old?.host
    if (host === undefined) throw new ExitError('error : a new context requires --host')
    // The token in the environment is ignored, because it may belong to another cluster.
    const token = options.has('token') ? await this.#token() : old?.token
    parseSettings({ ...globals, host, token: token ?? '' })
    const ca = given.has('ca-file') ? await readCertificates(flags['ca-file']) : old?.ca
    // Spreading the old context preserves fields that later versions have added.
    await contexts.set(name, { ...old, host, token, ca })
  }

  /** Returns the saved settings that omitted options keep. */
  protected async existing(contexts: SavedContexts, name: string): Promise<SavedContext | undefined> {
    if (!(await contexts.all()).has(name)) return undefined
    throw new ExitError(`error : the context "${name}" already exists. To change it, run "context set ${name}"`)
  }

  async #token(): Promise<string> {
    const { globals } = this.context
    const token = (globals.token === '-' ? await readUserText(fileOrStdin('-', this.context)) : globals.token).trim()
    if (token === '') throw new ExitError('error : the token on standard input is empty. Pass one, or omit --token')
    return token
  }
}

/** Reads the certificates in a PEM file, and drops everything else, such as a private key. */
async function readCertificates(file: string): Promise<string> {
  const pem = await readUserText(file).catch((error: unknown) => {
    throw ExitError.during('', explainSystemError(error, 'open', file))
  })
  const certificates = pem.match(/-+BEGIN CERTIFICATE-+[^-]+-+END CERTIFICATE-+/g)
  if (certificates === null) throw new ExitError(`error : ${file} contains no certificate in the PEM format`)
  return certificates.join('\n')
}
