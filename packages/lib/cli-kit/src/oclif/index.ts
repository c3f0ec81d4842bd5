/**
 * @packageDocumentation
 *
 * Programs as packages of oclif, for its tools such as `oclif manifest` and `oclif readme`.
 *
 * @example
 * // src/oclif.ts, which `oclif` in package.json names
 * export { ProgramHelp } from '@ipfs-cluster/cli-kit/oclif'
 * export const COMMANDS = await commandClasses(program)
 */
import { Plugin } from '@oclif/core/config'
import type { FlagMap } from '../flags.ts'
import { isGroup, walk } from '../program.ts'
import type { CommandClass, Program } from '../program.ts'
import { oclifUsage } from './config.ts'

export { ProgramHelp } from './help.ts'

/** The commands of a program by their IDs in oclif, such as `pin:add`. */
export async function commandClasses<G extends FlagMap>(
  program: Pick<Program<G>, 'commands'>
): Promise<Record<string, CommandClass<G>>> {
  const classes: Record<string, CommandClass<G>> = {}
  for (const [id, node] of walk(program.commands)) {
    if (isGroup(node)) continue
    const Command = await node.load()
    classes[id.replaceAll(' ', ':')] = class extends Command {
      static override readonly usage = oclifUsage(id, Command.usage)
    }
  }
  return classes
}

/**
 * Creates the content of `oclif.manifest.json`, like `oclif manifest`.
 *
 * @param root - directory of a package whose commands are built
 * @throws Error if a command cannot be loaded
 */
export async function oclifManifest(root: string): Promise<object> {
  const plugin = new Plugin({ root, ignoreManifest: true, errorOnManifestCreate: true, respectNoCacheDefault: true })
  await plugin.load()
  return plugin.manifest
}
