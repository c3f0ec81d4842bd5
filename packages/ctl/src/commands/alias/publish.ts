import { readFile, writeFile } from 'node:fs/promises'
import { cidToText, explainSystemError } from '@ipfs-cluster/api'
import type { IpnsHandover } from '@ipfs-cluster/api'
import { bool, ExitError, shellWord, string } from '@ipfs-cluster/cli-kit'
import { aliasArg, readAliasName } from '../../alias/arguments.ts'
import { ipnsPrinter } from '../../output/alias.ts'
import { refuseTogether } from '../../arguments/flags.ts'
import { CtlCommand } from '../../command.ts'

export class AliasPublishCommand extends CtlCommand {
  static override summary = 'Publish an alias under an IPNS name (experimental)'
  static override description = `
Prints an IPNS name that follows the current version of the alias. The cluster
stores its key, and any peer can renew its record. "alias show" prints whether
the record is published. A private cluster resolves the name only on its own
gateways. Administrators can export the key, and their backups contain it.

To keep a name from Kubo, pass its Ed25519 key from "ipfs key export" to
--import, and stop publishing it there. To return the name to Kubo, run
--cancel, and then the commands that it prints. Without their sequence number,
the network ignores the records of Kubo.

After --cancel, other networks keep the last record until it expires. The
alias keeps its key, until you import another one.
`
  static override args = { alias: aliasArg }
  static override flags = {
    import: string({ summary: 'use the key in this file instead of a new one' }),
    export: string({ summary: 'only write the private key to this new file, for "ipfs key import"' }),
    cancel: bool({ summary: 'stop publishing the alias' })
  }

  async run(): Promise<number> {
    const { args, flags, given } = this.input(AliasPublishCommand)
    const name = readAliasName(args.alias)
    refuseTogether(given, 'cancel', ['import', 'export'])
    refuseTogether(given, 'export', ['import'])
    if (given.has('export')) return this.#export(name, flags.export)
    if (flags.cancel) return this.#cancel(name)
    const key = given.has('import')
      ? await readFile(flags.import, 'base64').catch(failure('reading', flags.import))
      : undefined
    return this.ask(async (client, output) => {
      const alias = await client.aliases.publish(name, { key })
      if (alias.cid === undefined)
        this.context.stderr.write('warning: the name resolves only once the alias has a current version\n')
      output.print(ipnsPrinter, alias)
    })
  }

  #cancel(name: string): Promise<number> {
    return this.ask(async (client, output) => {
      const { handover, ...alias } = await client.aliases.unpublish(name)
      output.print(ipnsPrinter, alias)
      if (handover !== undefined) this.context.stderr.write(stepsAfterCancel(name, handover))
    })
  }

  #export(name: string, file: string): Promise<number> {
    if (file === '-') throw new ExitError('error : the key is binary and secret. Pass a file to --export')
    return this.ask(async (client) => {
      const exported = await client.aliases.exportKey(name)
      // An existing file can be the only copy of another key, so it is never overwritten.
      await writeFile(file, exported.key, { encoding: 'base64', mode: 0o600, flag: 'wx' }).catch(
        failure('writing', file)
      )
      const heading = 'To move the name to Kubo, run these commands before the alias changes again:'
      const first = `ipfs-cluster-ctl alias publish --cancel ${name}`
      this.context.stderr.write(stepsForKubo({ heading, first, alias: name, file }, exported))
    })
  }
}

function stepsAfterCancel(alias: string, handover: IpnsHandover): string {
  const file = `${alias}.key`
  const heading = 'To continue the name with Kubo, run these commands. If Kubo has the key, run only the last one:'
  const first = `ipfs-cluster-ctl alias publish --export ${shellWord(file)} ${alias}`
  return stepsForKubo({ heading, first, alias, file }, handover)
}

interface Move {
  readonly heading: string
  /** The command that precedes those of Kubo. */
  readonly first: string
  readonly alias: string
  readonly file: string
}

/**
 * Returns the commands that move an IPNS name to Kubo. They pass the sequence number, because Kubo would continue from
 * its own, and its records would lose against the record of the cluster. They skip the check of the content, which Kubo
 * cannot fetch from a private cluster.
 */
function stepsForKubo({ heading, first, alias, file }: Move, { nextSequence, cid }: IpnsHandover): string {
  if (cid === undefined) return ''
  return `${heading}
  ${first}
  ipfs key import ${alias} ${shellWord(file)}
  ipfs name publish --key=${alias} --sequence=${nextSequence} --resolve=false /ipfs/${cidToText(cid)}
`
}

function failure(action: string, file: string): (error: unknown) => never {
  return (error) => {
    throw ExitError.during(`${action} key file`, explainSystemError(error, 'open', file))
  }
}
