import { ExitError } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../../command.ts'
import { requireExtended } from '../../connection/extended.ts'
import { readKeys } from '../../get/keys.ts'
import { printPublicKeys } from '../../output/keys.ts'

export class KeyPublishCommand extends CtlCommand {
  static override summary = 'Publish your public keys to the other users of the cluster'
  static override description = `
Stores the public keys of your key file in your user record, and prints them.
They replace any keys that you published before. Other users can then encrypt
content for you with "add --encrypt --to USER".
`

  async run(): Promise<number> {
    const { publicKeys } = await readKeys(this.context, this.context.globals['key-file'])
    return this.ask(async (client) => {
      await requireExtended(client, 'store public keys')
      const { token } = await client.access.whoami()
      if (token === undefined) {
        throw new ExitError('error : cannot publish keys, because you are not logged in with the token of a user', 1, {
          hints: ['Use a token, or send the output of "ipfs-cluster-ctl key show" to the other users.']
        })
      }
      await client.access.setPublicKeys(token.user, publicKeys)
      printPublicKeys(this.context, publicKeys)
    })
  }
}
