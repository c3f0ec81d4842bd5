import type { Command } from '@oclif/core'
import { Help } from '@oclif/core/help'
import type { Topic } from '@oclif/core/interfaces'
import { toConfiguredId } from '@oclif/core/util/ids'
import { commandHelp, groupHelp } from '../help.ts'

/** Help in the layout of the Go release for oclif's tools, such as `oclif readme`. */
export class ProgramHelp extends Help {
  override formatTopic({ name, description = '' }: Topic): string {
    return groupHelp(this.#pathOf(name), description, [])
  }

  override formatCommand(command: Command.Loadable): string {
    const { id, usage } = command
    const argumentUsage = typeof usage === 'string' ? usage.slice(id.length + 1) : undefined
    return commandHelp(this.#pathOf(id), { ...command, usage: argumentUsage })
  }

  /** Returns the command as the user types it. IDs in a manifest use colons. */
  #pathOf(id: string): string {
    return `${this.config.bin} ${toConfiguredId(id, this.config)}`
  }
}
