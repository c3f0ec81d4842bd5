import { GoCommand } from '@ipfs-cluster/cli-kit'
import { createKeys } from '../../get/keys.ts'
import type { Globals } from '../../globals.ts'
import { printPublicKeys } from '../../output/keys.ts'

export class KeyAddCommand extends GoCommand<Globals> {
  static override summary = 'Create an encryption key'
  static override description = `
Creates a private key for "add --encrypt" and "get", and prints its public
key. The command does not contact a peer, and never overwrites a key file.

The default key file is ipfs-cluster-ctl/key.txt in $XDG_CONFIG_HOME or
~/.config. It is an age identity file without a passphrase. Back it up,
because the cluster cannot recover a lost key.
`

  async run(): Promise<void> {
    const { path, publicKeys } = await createKeys(this.context, this.context.globals['key-file'])
    printPublicKeys(this.context, publicKeys)
    this.context.stderr.write(`Saved the private key in ${path}. Back it up: a lost key cannot be recovered.\n`)
  }
}
