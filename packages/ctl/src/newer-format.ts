import { describeNewerFormat } from '@ipfs-cluster/api/version'
import { ExitError } from '@ipfs-cluster/cli-kit'

/** A newer version has written a file or content. Never handle this like damage: do not skip or replace the data. */
export class NewerFormatError extends ExitError {
  /** @param supported - the highest format number that this version reads */
  constructor(subject: string, found: number, supported: number) {
    // Not a hint, because warnings and WebDAV responses have only the message.
    super(`error : ${describeNewerFormat(subject, found, supported)}. Upgrade ipfs-cluster-ctl.`)
  }
}
