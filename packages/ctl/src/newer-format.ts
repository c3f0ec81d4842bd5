import { describeNewerFormat } from '@ipfs-cluster/api/version'
import { ExitError } from '@ipfs-cluster/cli-kit'

/** A newer version has written a file or content. Never treat this as corruption: do not skip or replace the data. */
export class NewerFormatError extends ExitError {
  /** @param supported - the highest format number that this version reads */
  constructor(subject: string, found: number, supported: number) {
    // The advice is not a hint, because warnings and WebDAV responses include only the message.
    super(`error : ${describeNewerFormat(subject, found, supported)}. Upgrade ipfs-cluster-ctl.`)
  }
}
