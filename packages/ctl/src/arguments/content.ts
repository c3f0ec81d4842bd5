import { arg, bool } from '@ipfs-cluster/cli-kit'
import type { GoFlag } from '@ipfs-cluster/cli-kit'

export const pathArg = arg({
  required: true,
  description: 'CID, @ALIAS, @ALIAS@VERSION or /ipns/NAME, with an optional path below it'
})

/** The flag `--force` of a command that reads an alias. @param other - its other effect, as the start of the summary */
export function plaintextFlag(other = ''): GoFlag<boolean> {
  return bool({ summary: `${other}accept plaintext from an alias that was encrypted` })
}
