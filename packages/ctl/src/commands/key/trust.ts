import { arg, ExitError, GoCommand } from '@ipfs-cluster/cli-kit'
import type { Globals } from '../../globals.ts'
import { userRecords } from '../../record-store.ts'
import { presented } from '../../snapshot-errors.ts'

export class KeyTrustCommand extends GoCommand<Globals> {
  static override summary = 'Set the public keys that you trust for a user'
  static override description = `
"add --encrypt --to USER" saves the public keys of a user on first use. After
that, it fails if the cluster returns any other key for that user. This
command replaces the saved keys. Get the keys directly from the user, because
an administrator can change the keys in the cluster.

The keys are saved in ipfs-cluster-ctl/trusted-keys.json in $XDG_CONFIG_HOME
or ~/.config. They apply to that user name in every cluster.
`
  static override usage = '<user> <key>...'
  static override strict = false
  static override args = {
    user: arg({ required: true, description: 'user name' }),
    key: arg({ required: true, description: 'public key, as printed by "key show"' })
  }

  async run(): Promise<void> {
    const [user, ...keys] = this.input(KeyTrustCommand).argv
    if (user === undefined || keys.length === 0)
      throw new ExitError('error : specify a user and at least one public key')
    const { trustKeys } = await import('@ipfs-cluster/snapshots/encryption')
    await trustKeys(userRecords(this.context, []), user, keys).catch((error: unknown) => {
      throw presented(error)
    })
  }
}
