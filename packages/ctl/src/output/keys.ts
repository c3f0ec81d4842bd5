import type { CommandContext } from '@ipfs-cluster/cli-kit'
import type { Globals } from '../globals.ts'
import { formatJson } from './form.ts'

/** Prints one public key per line, or a JSON array. */
export function printPublicKeys({ stdout, globals }: CommandContext<Globals>, keys: readonly string[]): void {
  stdout.write(globals.encoding === 'json' ? formatJson([...keys]) : `${keys.join('\n')}\n`)
}
