import { arg, bool } from '@ipfs-cluster/cli-kit'

export const pathArg = arg({
  required: true,
  description: 'CID, @ALIAS, @ALIAS@VERSION or /ipns/NAME, with an optional path below it'
})

/** The flags of each command that reads an alias. */
export const readerFlags = {
  encrypt: bool({ summary: 'refuse plaintext, whatever the peer reports. Use it on a new machine' }),
  'allow-unauthenticated': bool({
    summary:
      'accept another key, another history or plaintext, as for an import or a recovery key. The peer can forge those'
  })
}
