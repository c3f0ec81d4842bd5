import { GoCommand } from '@ipfs-cluster/cli-kit'
import { readKeys } from '../../get/keys.ts'
import type { Globals } from '../../globals.ts'
import { printPublicKeys } from '../../output/keys.ts'

export class KeyShowCommand extends GoCommand<Globals> {
  static override summary = 'Print your public keys'
  static override description = `
Prints the public key of each private key in your key file. To encrypt content
for you, other users pass a public key to "add --encrypt --to".
`

  async run(): Promise<void> {
    const { publicKeys } = await readKeys(this.context, this.context.globals['key-file'])
    printPublicKeys(this.context, publicKeys)
  }
}
