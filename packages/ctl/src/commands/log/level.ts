import { arg } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../../command.ts'
import { requireExtended } from '../../connection/extended.ts'
import { logLevelPrinter } from '../../output/log.ts'

export class LogLevelCommand extends CtlCommand {
  static override summary = 'Show or change the log levels of a peer'
  static override description = `
Shows the log level of each component, or sets a new level until the peer
restarts. The levels are debug, info, warn and error. Use the component name
"all" to change every component. For example:

  ipfs-cluster-ctl log level crdt debug
`
  static override usage = '[component] [level]'
  static override args = {
    component: arg({ description: 'component of the peer, or all' }),
    level: arg({ description: 'new log level' })
  }

  async run(): Promise<number> {
    const { args } = this.input(LogLevelCommand)
    const { component = '', level = '' } = args
    return this.ask(async (client, output) => {
      await requireExtended(client, 'change its log levels')
      const levels = level === '' ? await client.logLevels() : await client.setLogLevels({ [component]: level })
      const isShown = (name: string): boolean => ['', 'all', name].includes(component)
      output.print(logLevelPrinter, Object.fromEntries(Object.entries(levels).filter(([name]) => isShown(name))))
    })
  }
}
